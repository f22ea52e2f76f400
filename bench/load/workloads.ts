/**
 * What benchmarks send: each workload prepares a ledger, and gives a driver that sends its commands.
 *
 *     const workload = workloadOf(flags);
 *     const driver = await startDriver(await cluster.senders(workload.keys), workload, session);
 *     await driver.send(0, 1);
 */

import { existsSync } from "node:fs";
import { basename, resolve } from "node:path";
import { Stop } from "../../cli/stop.ts";
import type { JunoClient } from "../../client/client.ts";
import { floodCommand } from "../../client/flood.ts";
import { ledgerOf } from "../../client/ledger.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import type { WorkloadQuery } from "../../client/workload.ts";
import { unlessAborted } from "../../pools/unless-aborted.ts";
import { saysOk } from "../../state-machine/outcome-bytes.ts";
import { at } from "../data/at.ts";
import { workloadNames } from "../data/axes.ts";
import { moduleFile } from "../data/installation.ts";
import { countRefusal, createRefusalCounter, type RefusalCounter } from "../data/refusals.ts";
import type { Regions } from "../data/regions.ts";
import type { Settings } from "../data/run-file.ts";
import type { SweepFlags, WorkloadFlags } from "./load-flags.ts";
import {
  type Accounts,
  balanceExpression,
  moneyPath,
  openedAtOnce,
  openerPath,
  openingCommands,
  payloadOf,
  publication,
  transferCall,
  unitCode,
} from "./money-accounts.ts";
import { loadWorkload, ownCommands, setUpOwn } from "./own-workload.ts";
import type { Random } from "./random.ts";
import type { OnPart } from "./request-kinds.ts";

export type Workload = {
  /** One of `workloadNames`, `payload`, or the name of the user's file. */
  readonly name: string;
  readonly keys: number;
  readonly accounts: number;
  /** The module that gives the commands (own-workload.ts). */
  readonly file?: string;
  /** The state machine that runs them instead of contracts. */
  readonly application?: string | undefined;
  readonly payload?: number | undefined;
  /** How many load generators share the keys, if there are several. */
  readonly generators?: number;
  /** The keys, one for each generator, stand for the demo's one client: they share its limit of commands in flight. */
  readonly isOneClient?: boolean;
  /** Where the keys are, with `--regions`. */
  readonly regions?: Regions;
};

/** The result of preparing a ledger: the hashes of all keys, and what a workload's `setup` has returned. */
export type Prepared = { readonly owners: readonly string[]; readonly data?: unknown };

/** A connected client, and the hash of its key in hex. */
export type Sender = { readonly client: JunoClient; readonly owner: string };

export type Driver = {
  readonly workload: Workload;
  readonly senders: readonly Sender[];
  /** The number of each sender's key among those of all generators; its own place unless given. */
  readonly keys?: readonly number[];
  /**
   * Sends `count` commands in one message, with the key of this number modulo the keys. Rejects if one is refused, unless
   * the driver counts `refusals`. Only a load that may mix commands and queries calls `onPart`.
   */
  readonly send: (key: number, count: number, onPart?: OnPart) => Promise<void>;
  /** Set if the workload allows refusals. */
  readonly refusals?: RefusalCounter | undefined;
  /** The next command of a key, for a caller that signs it. */
  readonly next: (key: number) => Uint8Array | Promise<Uint8Array>;
};

export type DriverOptions = {
  readonly random: Random;
  readonly signal: AbortSignal;
  /** Shows how many accounts are opened. */
  readonly bar?: ((unit: string, total: number) => (done: number) => void) | undefined;
  /** Set if the clients of two checkouts are compared. Calls then go as ready bytes. */
  readonly clientCheckout?: string;
};

export const standardAccounts = 100_000;
const standard = { keys: 256, accounts: standardAccounts };
const quick = { keys: 8, accounts: 1000 };
const demoAccounts = 2;
export const payloadFile: string = moduleFile("bench/load/payload-workload");

/** The standard load unless flags say otherwise; throws if its file is missing, or if it has too few accounts. */
export function workloadOf(flags: WorkloadFlags & Pick<SweepFlags, "payload"> & { readonly quick: boolean }): Workload {
  const { workload: name = flags.payload === undefined ? "money" : "payload" } = flags;
  const base = flags.quick ? quick : standard;
  const { application } = flags;
  if (!workloadNames.some((known) => known === name)) {
    const file = name === "payload" ? payloadFile : resolve(name);
    if (!existsSync(file)) throw new Stop(`${file}: no such file; correct --workload`);
    return {
      name: basename(name),
      file,
      application,
      keys: flags.keys ?? base.keys,
      accounts: flags.accounts ?? base.accounts,
    };
  }
  if (name === "demo") return demoOf(flags.keys ?? 1);
  const { accounts = Math.max(base.accounts, flags.keys ?? 0), keys = Math.min(base.keys, accounts) } = flags;
  if (accounts < keys) throw new Stop(`each key needs an account; use --accounts ${keys} or more`);
  return { name, keys, accounts };
}

export function demoOf(keys: number): Workload {
  return { name: "demo", keys, accounts: demoAccounts };
}

export function settingsOf({ name, keys, generators, accounts, application }: Workload): Settings {
  return {
    workload: name,
    keys,
    ...(generators && { generators }),
    accounts,
    ...(application && { application: basename(application) }),
  };
}

/** What `startDriver` leaves in a ledger. */
export function preparationOf({ name, accounts, file }: Workload): string[] {
  if (file !== undefined) return [`everything that the setup of ${file} sends`];
  if (name === "demo")
    return ["the demo's accounts Acct1 and Acct2, unless they exist, and 1,000,000,000 more in Acct1"];
  return [
    `the modules ${moneyPath} and ${openerPath}, unless they are published`,
    `${(accounts + 1).toLocaleString("en")} accounts of ${moneyPath} in the unit ${unitCode}, which the first client issues`,
  ];
}

/** Prepares the ledger for a workload, which uses the first of the senders. */
export async function startDriver(all: readonly Sender[], workload: Workload, options: DriverOptions): Promise<Driver> {
  const senders = all.slice(0, workload.keys);
  const prepared = await prepareLedger(
    at(senders, 0).client,
    senders.map(({ owner }) => owner),
    workload,
    options,
  );
  return driverOf(senders, workload, prepared, options);
}

/** `client` has the key of the first owner. */
export async function prepareLedger(
  client: JunoClient,
  owners: readonly string[],
  workload: Workload,
  options: Omit<DriverOptions, "random">,
): Promise<Prepared> {
  if (workload.file !== undefined)
    return { owners, data: await unlessAborted(setUpOwn(client, owners, workload), options.signal) };
  if (workload.name === "demo") await openDemoAccounts(client, options.signal);
  else await openMoneyAccounts(client, { owners, count: workload.accounts }, options);
  return { owners };
}

/** The senders may have only some of the owners' keys. */
export async function driverOf(
  senders: readonly Sender[],
  workload: Workload,
  prepared: Prepared,
  options: DriverOptions,
): Promise<Driver> {
  const keys = senders.map(({ owner }) => prepared.owners.indexOf(owner));
  if (workload.name === "demo")
    return {
      workload,
      senders,
      keys,
      next: () => demoPayload,
      send: (key, count) => sendDemo(at(senders, key).client, count),
    };
  if (workload.file !== undefined) {
    const commandOf = await ownCommands(at(senders, 0).client, workload, prepared, options.random);
    const { allowRefusals } = await loadWorkload(workload);
    const refusals = allowRefusals === true ? createRefusalCounter() : undefined;
    return { ...ownDriver({ senders, workload, refusals }, (key) => commandOf(at(keys, key))), keys };
  }
  const accounts = { owners: prepared.owners, count: workload.accounts };
  const sendOf = workload.name === "money" ? transfersOf : balancesOf;
  const sends = await Promise.all(senders.map(({ client }, i) => sendOf(client, at(keys, i), accounts, options)));
  const next = (key: number): Uint8Array => payloadOf(transferCall(accounts, at(keys, key), options.random));
  return { workload, senders, keys, next, send: (key, count) => at(sends, key)(count) };
}

/** Counts a refusal if the workload allows them. Otherwise returns the error that ends the run. */
export function judgeRefusal(
  { workload, refusals }: Pick<Driver, "workload" | "refusals">,
  kind: "command" | "query",
  text: string,
): Error | undefined {
  if (refusals !== undefined) return void countRefusal(refusals, text);
  const isUsersOwn = workload.file !== undefined && workload.file !== payloadFile;
  const advice = isUsersOwn
    ? `${/[.!?]$/.test(text) ? "" : "."} If that is intended, add \`export const allowRefusals = true\` to the workload`
    : "";
  return new Error(`a ${kind} was refused: ${text}${advice}`);
}

function ownDriver(
  load: Pick<Driver, "senders" | "workload" | "refusals">,
  requestOf: (key: number) => Promise<Uint8Array | WorkloadQuery>,
): Driver {
  const { senders, workload } = load;
  const ledgers = senders.map(({ client }) => ledgerOf(client));
  const ask = async (key: number, { module, query }: WorkloadQuery): Promise<void> => {
    const { ok, text } = await at(ledgers, key).query(module, query);
    const error = ok ? undefined : judgeRefusal(load, "query", text);
    if (error !== undefined) throw error;
  };
  const send: Driver["send"] = async (key, count, onPart) => {
    const requests = await Promise.all(Array.from({ length: count }, () => requestOf(key)));
    const payloads = requests.filter((request) => request instanceof Uint8Array);
    const answers = requests.filter((request) => "query" in request).map((query) => ask(key, query));
    for (const answered of answers) onPart?.("queries", 1, answered);
    if (payloads.length > 0) {
      const answered = sendPayloads(at(senders, key).client, payloads, (text) => judgeRefusal(load, "command", text));
      answers.push(answered);
      onPart?.("commands", payloads.length, answered);
    }
    await Promise.all(answers).catch((error: Error) => {
      throw new Error(`${workload.name}: ${error.message}`);
    });
  };
  const next = async (key: number): Promise<Uint8Array> => {
    const request = await requestOf(key);
    if (request instanceof Uint8Array) return request;
    throw new Error(`${workload.name}: queries cannot be signed beforehand; use --only cluster`);
  };
  return { ...load, next, send };
}

/** Creates the two accounts that the demo transfers between, with money for days of transfers. */
export async function openDemoAccounts(client: JunoClient, signal: AbortSignal): Promise<void> {
  // A cluster may have them already.
  for (const name of ["Acct1", "Acct2"]) await client.send(`CreateAccount ${name}`, { signal });
  requireOk(await client.send("AdjustAccount Acct1 1000000000%1", { signal }));
}

/** `client` has the key of the first owner. */
export async function openMoneyAccounts(
  client: JunoClient,
  accounts: Accounts,
  { signal, bar }: Omit<DriverOptions, "random">,
): Promise<void> {
  for (const path of [moneyPath, openerPath] as const) {
    const isPublished = saysOk((await client.query(`${path}\n0`, { signal })).outcome);
    if (!isPublished) requireOk(await client.send(publication(path), { signal }));
  }
  const [issue = "", ...openings] = openingCommands(accounts);
  requireOk(await client.send(issue, { signal }));
  const show = bar?.("accounts opened", accounts.count);
  let opened = 0;
  const count = async (receipt: Promise<{ readonly outcome: Uint8Array }>): Promise<void> => {
    requireOk(await receipt);
    opened = Math.min(accounts.count, opened + openedAtOnce);
    show?.(opened);
  };
  // In portions, since each has an outcome of kilobytes.
  for (let first = 0; first < openings.length; first += openingsAtOnce) {
    const some = openings.slice(first, first + openingsAtOnce);
    await Promise.all(client.sendBatch(some, { signal }).map(count));
  }
}

const openingsAtOnce = 100;

type Send = (count: number) => Promise<void>;

async function transfersOf(client: JunoClient, key: number, accounts: Accounts, options: DriverOptions): Promise<Send> {
  const calls = (count: number) => Array.from({ length: count }, () => transferCall(accounts, key, options.random));
  if (options.clientCheckout !== undefined) return (count) => sendPayloads(client, calls(count).map(payloadOf));
  const ledger = ledgerOf(client);
  const send: Send = async (count) => {
    if (count === 1) return void (await ledger.send(at(calls(1), 0)));
    const refused = (await ledger.sendAll(calls(count))).find(({ ok }) => !ok);
    if (refused !== undefined) throw new Error(`a command was refused: ${refused.text}`);
  };
  // A ledger's first call checks the module, which must not count as a command's time.
  await ledger.send(at(calls(1), 0), { signal: options.signal });
  return send;
}

async function balancesOf(client: JunoClient, _: number, accounts: Accounts, { random }: DriverOptions): Promise<Send> {
  const ledger = ledgerOf(client);
  const ask = async (): Promise<void> => {
    const { ok, text } = await ledger.query(moneyPath, balanceExpression(accounts, random.below(accounts.count)));
    if (!ok) throw new Error(`a query was refused: ${text}`);
  };
  return async (count) => void (await Promise.all(Array.from({ length: count }, ask)));
}

export const demoPayload: Uint8Array = new TextEncoder().encode(floodCommand);

function sendDemo(client: JunoClient, count: number): Promise<void> {
  return sendPayloads(client, Array<Uint8Array>(count).fill(demoPayload));
}

/** Sends commands in one message. `judge` gets the text of each refusal; the first error that it returns rejects the promise. */
export async function sendPayloads(
  client: JunoClient,
  payloads: readonly Uint8Array[],
  judge = (text: string): Error | undefined => new Error(`a command was refused: ${text}`),
): Promise<void> {
  let refusal: Error | undefined;
  await client.flood(payloads, {
    batched: payloads.length > 1,
    onReceipt: ({ outcome }) => {
      if (!saysOk(outcome)) refusal ??= judge(showOutcome(outcome).text);
    },
  });
  if (refusal !== undefined) throw refusal;
}

export function requireOk({ outcome }: { readonly outcome: Uint8Array }): void {
  if (!saysOk(outcome)) throw new Error(`a command was refused: ${showOutcome(outcome).text}`);
}
