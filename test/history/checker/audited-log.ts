/** Reads the committed log from the nodes' files, and trusts only the genesis. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { decode } from "../../../hopper/run/codec/decode.ts";
import type { Data, List } from "../../../hopper/run/value.ts";
import { auditFiles } from "../../../ledger/audit/audit-files.ts";
import { loadEngine } from "../../../pools/engine.ts";
import { decodeContractCommand } from "../../../state-machine/contract-command.ts";
import { changersFrom, validatorClientsFrom } from "../../../wire/commanders.ts";
import type { Genesis } from "../../../wire/types.ts";
import { type Entry, effective } from "../../chaos/read-ledger.ts";
import type { Payment } from "../bank.ts";

/** A call of `std/books.post`. */
export type Posting = {
  readonly ref: string;
  readonly day: string;
  readonly memo: string;
  readonly legs: readonly (readonly [account: string, amount: number])[];
};

export type Command =
  | { readonly kind: "pay"; readonly payment: Payment }
  /** `other` is a validator's report, a change of the members, or a command of the books. A `repeat` has a used request number, and no effect. */
  | { readonly kind: "publish" | "open" | "other" | "repeat" };

/** `report` is a validator's clock, with the last entry that it had applied. */
type Remarks = { readonly report?: { readonly time: number; readonly applied: number }; readonly isChange?: boolean };

export type LogEntry = Omit<Entry, "payload"> & Command & Remarks & { readonly posting?: Posting };

/** Each node's store with its archives. A node that got a snapshot lacks some entries, which the next folder then adds. */
export async function auditedLog(genesis: Genesis, dataFolders: readonly string[], last: number): Promise<LogEntry[]> {
  const { verify } = await loadEngine("sodium");
  const entries = new Map<number, Entry>();
  const onCommitted = (entry: Entry): void => {
    if (entry.index <= last) entries.set(entry.index, { ...entry, payload: Uint8Array.from(entry.payload) });
  };
  for (const folder of dataFolders) {
    const names = readdirSync(folder).filter((name) => /^ledger(-\d+-\d+)?\.sqlite$/.test(name));
    const report = auditFiles({ files: names.map((name) => join(folder, name)), genesis, verify, onCommitted });
    if (!report.ok) throw new Error(`the audit of ${report.file} failed: ${report.reason}`);
    if (entries.size < last) continue;
    const log = [...entries.values()].sort((a, b) => a.index - b.index);
    const first = new Set(effective(log));
    return log.map((entry) => {
      const { payload, ...place } = entry;
      return { ...place, ...(first.has(entry) ? commandOf(payload) : { kind: "repeat" }), ...remarksOf(entry) };
    });
  }
  throw new Error(`all nodes together have only ${entries.size} of ${last} entries`);
}

function remarksOf({ client, payload }: Entry): Remarks {
  if (client < validatorClientsFrom) return { isChange: client >= changersFrom };
  const command = decodeContractCommand(payload);
  return command?.kind === "clock" ? { report: { time: command.time, applied: command.applied?.index ?? 0 } } : {};
}

function postingOf(args: readonly string[]): Posting {
  const fields = [{ of: "Text" }, { of: "Int" }] as const;
  const leg = { name: "Leg", constructors: [{ name: "Leg", fields, labels: ["account", "amount"] }], amount: null };
  const shapes = [
    { of: "Text" },
    { of: "Time" },
    { of: "Text" },
    { of: "list", item: { of: "named", index: 0 } },
  ] as const;
  const [ref, day, memo, legs] = shapes.map((shape, i) => {
    const read = decode(args[i + 1] ?? "", shape, [leg]);
    if (!read.ok) throw new Error("the log has a posting with unreadable arguments");
    return read.value;
  });
  return {
    ref: String(ref),
    day: new Date(Number(day)).toISOString().slice(0, 10),
    memo: String(memo),
    legs: ((legs as List).items as Data[]).map(([, account, amount]) => [String(account), Number(amount)]),
  };
}

function commandOf(payload: Uint8Array): Command & { readonly posting?: Posting } {
  const command = decodeContractCommand(payload);
  if (command?.kind === "publish") return { kind: command.path === "bank" ? "publish" : "other" };
  if (command?.kind !== "call") return { kind: "other" };
  if (command.module !== "bank")
    return { kind: "other", ...(command.command === "post" && { posting: postingOf(command.args) }) };
  if (command.command === "open") return { kind: "open" };
  const [memo, from, to, amount] = command.args.map((bytes, i) => {
    const read = decode(bytes, { of: i === 0 ? "Text" : "Nat" }, []);
    if (!read.ok) throw new Error("the log has a payment with unreadable arguments");
    return read.value;
  });
  return { kind: "pay", payment: { memo: String(memo), from: Number(from), to: Number(to), amount: Number(amount) } };
}
