/** The postings that an import or an undo is going to send, and their effect on the accounts and on the sender's quota. */
import { showBytes } from "../../cluster/status/show-bytes.ts";
import { commandLine } from "../../config/juno-command.ts";
import { encodeJson } from "../../hopper/json/encode-json.ts";
import type { NewPosting } from "../../sdk/books.ts";
import { readAmount, showAmount } from "../../sdk/decimals.ts";
import type { Balances, Book } from "../../sdk/types.ts";
import { exitCodes } from "../exit-codes.ts";
import { Stop } from "../stop.ts";
import { showTable } from "../text-table.ts";
import { ownKey, type Session } from "./session.ts";

export type Plan = {
  readonly book: Book;
  readonly before: ReadonlyMap<string, bigint>;
  readonly changes: Map<string, bigint>;
  readonly keeperBytes: number;
  postings: number;
  /** An estimate of the growth of the state, which a test compares with the ledger's count. */
  bytes: number;
};

/** How much the rows of `std/books` count against a quota, apart from their names and principals. */
const fixedBytes = { posting: 61, leg: 13, account: 58 } as const;

export function emptyPlan({ book, balances }: Balances): Plan {
  const keeper = encodeJson(book.keeper, { of: "Principal" }, [], "keeper", []);
  if (!keeper.ok) throw new Stop(`the gateway's answer is wrong: ${keeper.reason}`, exitCodes.failed);
  const before = new Map(balances.map(({ account, balance }) => [account, readAmount(balance, book.decimals) ?? 0n]));
  return { book, before, changes: new Map(), keeperBytes: keeper.value.length, postings: 0, bytes: 0 };
}

export function addToPlan(plan: Plan, { ref, legs }: Pick<NewPosting, "ref" | "legs">): void {
  const { book, before, changes, keeperBytes } = plan;
  const rowBytes = (name: string): number => keeperBytes + Buffer.byteLength(book.name + name);
  plan.postings++;
  plan.bytes += fixedBytes.posting + rowBytes(ref);
  for (const { account, amount } of legs) {
    const units = readAmount(amount, book.decimals) ?? 0n;
    if (!before.has(account) && !changes.has(account))
      plan.bytes += fixedBytes.account + keeperBytes + 2 * rowBytes(account);
    changes.set(account, (changes.get(account) ?? 0n) + units);
    plan.bytes += fixedBytes.leg;
  }
}

export function changesTable({ book, before, changes }: Plan): string {
  const rows = [...changes]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([account, change]) => {
      const old = before.get(account) ?? 0n;
      return [
        account,
        before.has(account) ? "" : "new",
        ...[old, change, old + change].map((units) => showAmount(units, book.decimals)),
      ];
    });
  return rows.length === 0 ? "" : `${showTable([["account", "", "before", "change", "after"], ...rows], 3)}\n`;
}

/** Throws `Stop` if the postings do not fit into the quota of the client that would send them. */
export async function requireRoom(session: Session, { bytes }: Plan): Promise<void> {
  const key = ownKey(session);
  const client = session.members.find(({ role, principal }) => role === "client" && principal === key);
  if (client === undefined || bytes === 0) return;
  const { usedBytes, quotaBytes } = await session.gateway.json<{ usedBytes?: number; quotaBytes?: number }>(
    `/v1/clients/${client.id}`,
  );
  if (usedBytes === undefined || quotaBytes === undefined || usedBytes + bytes <= quotaBytes) return;
  const left = `${client.name} has ${showBytes(Math.max(0, quotaBytes - usedBytes))} of its quota left`;
  const raising = commandLine("quota", `${Math.ceil((usedBytes + 2 * bytes) / 2 ** 20)}MiB`, client.name);
  throw new Stop(
    `Nothing was sent: the postings need about ${showBytes(bytes)}, and ${left}. An admin runs: ${raising}`,
    exitCodes.failed,
  );
}
