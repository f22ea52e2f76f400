/**
 * From rules 4 on, each client has a quota of bytes that it may add to the state.
 *
 * Rows do not record who has added them. Instead each table has an account with the bytes of each client. Bytes that a command frees go
 * back to its sender first, and then to the others in that account. So the use of all clients together covers all that they have added,
 * and no client is charged more for a table than its size.
 */
import { clusterRole } from "./consortium.ts";
import { fault } from "./fault.ts";
import { isEmptyQuorum } from "./has-signed.ts";
import type { Failure, Machine } from "./machine.ts";
import { policyOf } from "./policies.ts";
import type { Home } from "./tables/home.ts";
import { Table } from "./tables/table.ts";
import { type Data, principal } from "./value.ts";

/** Enough for five million accounts of std/money, or for a relay with nine million signed commands that have not expired. */
export const quotaBytesDefault: number = 512 * 1024 * 1024;

/** By account: how many bytes a command adds; below 0 if it frees some. An account is a table's id, or another part of the state. */
export type Growth = ReadonlyMap<string, number>;

export type Usage = {
  /** The part of the state: bytes by account and client. The maps below follow from it and from the policies. */
  readonly table: Table;
  readonly accounts: Map<string, Map<number, number>>;
  /** By client, over all accounts. */
  readonly used: Map<number, number>;
  /** A cache of `quotaOf`. */
  readonly quotas: Map<number, number>;
  /** The client that has sent the running command; undefined if nobody pays, as under older rules. */
  payer: number | undefined;
  /** Bytes that the running command has added to its payer's use before it ran. */
  unchecked: number;
  /** Whether the running command may exceed the quota. */
  isExempt: boolean;
};

export type ClientUse = { readonly client: number; readonly usedBytes: number; readonly quotaBytes: number };

export function createUsage(home: Home): Usage {
  const key = { of: "tuple", items: [{ of: "Text" }, { of: "Nat" }] } as const;
  const table = new Table("chain/usage", { name: "usage", key, value: { of: "Nat" }, withFunctions: false }, [], home);
  const command = { payer: undefined, unchecked: 0, isExempt: false };
  return { table, accounts: new Map(), used: new Map(), quotas: new Map(), ...command };
}

/** To be called after the table was restored. */
export function loadUsage(usage: Usage): void {
  for (const { key, value } of usage.table.sortedRows()) {
    const [, account, client] = key as Data;
    remember(usage, account as string, client as number, value as number);
  }
}

/** To be called before each command, and without a payer before all other changes. */
export function setPayer({ usage, rules }: Machine, payer: number | undefined): void {
  usage.payer = rules.number >= 4 ? payer : undefined;
  usage.unchecked = 0;
  usage.isExempt = false;
}

/** Quotas are policies of the admins' roles, so they are set and signed like these. Without a client it is the role for all others. */
export function quotaRole(sha256: Machine["sha256"], client?: number): Data {
  return clusterRole(sha256, client === undefined ? "quota" : `quota ${client}`);
}

/** A policy that holds a number, and that nobody signs for. */
export function quotaPolicy(bytes: number): Data {
  return [principal.atLeast, bytes, { items: [] }];
}

/** The inverse of `quotaPolicy`; undefined for any other principal. */
export function bytesOfQuota(policy: Data | undefined): number | undefined {
  return policy !== undefined && isEmptyQuorum(policy) ? Number(policy[1]) : undefined;
}

/** The client's own quota, or else that of all clients. */
export function quotaOf({ own, sha256, usage }: Machine, client?: number): number {
  const set = (one?: number): number | undefined => bytesOfQuota(policyOf(own.policies, quotaRole(sha256, one)));
  if (client === undefined) return set() ?? quotaBytesDefault;
  const known = usage.quotas.get(client);
  if (known !== undefined) return known;
  const bytes = set(client) ?? set() ?? quotaBytesDefault;
  // Queries may ask for any number.
  if (client === usage.payer || usage.used.has(client)) usage.quotas.set(client, bytes);
  return bytes;
}

export function useOf(machine: Machine, client: number): ClientUse {
  return { client, usedBytes: machine.usage.used.get(client) ?? 0, quotaBytes: quotaOf(machine, client) };
}

/** The clients that are closest to their quotas, the closest first. */
export function fullestClients(machine: Machine, most: number): ClientUse[] {
  const share = ({ usedBytes, quotaBytes }: ClientUse): number => usedBytes / Math.max(1, quotaBytes);
  const all = [...machine.usage.used].flatMap(([client, bytes]) => (bytes === 0 ? [] : useOf(machine, client)));
  return all.sort((a, b) => share(b) - share(a) || a.client - b.client).slice(0, most);
}

/** Whether the running command would leave its payer above its quota, and with more than before, if it added so many further bytes. */
export function exceedsQuota(machine: Machine, bytes = 0): boolean {
  const { payer, unchecked, isExempt, used } = machine.usage;
  if (payer === undefined || isExempt || unchecked + bytes <= 0) return false;
  return (used.get(payer) ?? 0) + bytes > quotaOf(machine, payer);
}

export const quotaExceeded = "QuotaExceeded";

export function isQuotaFailure({ kind, name }: Failure): boolean {
  return kind === "TooLarge" && name === quotaExceeded;
}

/** Charges the payer, or faults and changes nothing. Nothing may fail after it. */
export function charge(machine: Machine, growth: Growth): void {
  const { usage } = machine;
  const { payer } = usage;
  if (payer === undefined) return;
  let net = 0;
  for (const [account, bytes] of growth) net += Math.max(bytes, -(usage.accounts.get(account)?.get(payer) ?? 0));
  if (exceedsQuota(machine, net)) fault("TooLarge", quotaExceeded);
  for (const [account, bytes] of growth) record(usage, account, bytes);
}

/** Charges the payer before its command runs. The next `charge` counts these bytes against the quota too. */
export function chargeAhead(usage: Usage, account: string, bytes: number): void {
  const { payer, used } = usage;
  if (payer === undefined) return;
  const before = used.get(payer) ?? 0;
  record(usage, account, bytes);
  usage.unchecked += (used.get(payer) ?? 0) - before;
}

/** The bytes of all clients in an account. */
export function bytesIn({ accounts }: Usage, account: string): number {
  return [...(accounts.get(account)?.values() ?? [])].reduce((sum, bytes) => sum + bytes, 0);
}

/** Adds bytes to the payer's use, or gives them back. */
export function record(usage: Usage, account: string, bytes: number): void {
  const { payer } = usage;
  const clients = usage.accounts.get(account);
  const own = payer === undefined ? 0 : Math.max(bytes, -(clients?.get(payer) ?? 0));
  if (payer !== undefined && own !== 0) add(usage, account, payer, own);
  let left = own - bytes;
  if (left <= 0 || clients === undefined) return;
  // The smallest first: otherwise a client that fills a table would get back what others have added and deleted.
  for (const [client, held] of [...clients].sort(([a, x], [b, y]) => x - y || a - b)) {
    add(usage, account, client, -Math.min(left, held));
    left -= held;
    if (left <= 0) return;
  }
}

function add(usage: Usage, account: string, client: number, bytes: number): void {
  const held = remember(usage, account, client, bytes);
  const row = usage.table.place([0, account, client]);
  if (held === 0) usage.table.remove(row);
  else usage.table.write(row, held);
}

/** Returns what the client has in the account now. */
function remember({ accounts, used }: Usage, account: string, client: number, bytes: number): number {
  const clients = accounts.get(account) ?? new Map<number, number>();
  const held = (clients.get(client) ?? 0) + bytes;
  if (held === 0) clients.delete(client);
  else clients.set(client, held);
  if (clients.size === 0) accounts.delete(account);
  else accounts.set(account, clients);
  used.set(client, (used.get(client) ?? 0) + bytes);
  return held;
}
