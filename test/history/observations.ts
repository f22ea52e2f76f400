/**
 * Everything that a user of the ledger asked for or was told. To add a kind, add it to `Observation`, record it in an activity of
 * users/, and write its check: the compiler asks for it in checker/check.ts, and for a false example in checker.test.ts.
 */
import { appendFileSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Payment } from "./bank.ts";

/** A result, an entry of a feed, or the content of a receipt, as the product gave it. */
export type Outcome = {
  readonly index: number;
  readonly client?: number;
  readonly request?: number;
  readonly ok?: boolean;
  readonly repeat?: true;
  readonly time?: string;
  readonly call?: { readonly args: unknown };
  readonly value?: unknown;
  readonly fault?: { readonly name: string };
  readonly events?: readonly unknown[];
  readonly rows?: readonly unknown[];
};

export type Filter = {
  readonly client?: number;
  readonly module?: string;
  readonly event?: string;
  readonly table?: string;
  readonly key?: readonly [number];
  readonly since?: string;
};

/** A row as the SDK gave it, with the warnings of its page. */
export type TableRow = { readonly key: unknown; readonly value: unknown; readonly warnings?: readonly string[] };

export type SqlRow = Readonly<Record<string, unknown>>;

/** `via` names the way to the ledger, for people. */
export type Observation = { readonly via: string } & (
  | Send
  | { readonly kind: "result"; readonly id: string; readonly outcome: Outcome }
  | { readonly kind: "error"; readonly id: string; readonly effect: Effect; readonly text: string }
  | ({ readonly kind: "balance"; readonly account: number; readonly value: unknown } & Read)
  | ({ readonly kind: "rows"; readonly rows: readonly TableRow[] } & Omit<Read, "atLeast">)
  /** A CSV does not name its index, so `at` is there only if the user chose it. */
  | { readonly kind: "export"; readonly at?: number; readonly code: number | null; readonly csv: string }
  | Mirror
  /** The mirror's warning that it lacks the events of these entries. */
  | { readonly kind: "mirrorGap"; readonly first: number; readonly last: number }
  /** A reader begins a feed. A negative `from` counts from the end of the log. */
  | { readonly kind: "follow"; readonly feed: string; readonly from: number; readonly filter: Filter }
  | { readonly kind: "entry"; readonly feed: string; readonly outcome: Outcome }
  | { readonly kind: "gone"; readonly feed: string; readonly first: number }
  /** The checked receipt of the result at `index`, or the checked proof of that entry. */
  | { readonly kind: "receipt" | "proof"; readonly index: number; readonly outcome: Outcome }
  /** The checked receipt that a gateway has built for a past entry. */
  | { readonly kind: "pastReceipt"; readonly index: number; readonly outcome: Outcome }
  /** The result of a posting in the books; `fault` is empty if it took effect. */
  | { readonly kind: "posted"; readonly ref: string; readonly index: number; readonly fault: string }
  | Statement
  /** An answer that is wrong whatever the log says, such as a receipt that fails its check. */
  | { readonly kind: "defect"; readonly text: string }
);

export type Effect = "done" | "never" | "unknown";

/** Recorded before the payment is sent. A repeat with the same idempotency key has the same `id`. */
type Send = {
  readonly kind: "send";
  readonly id: string;
  readonly client: number;
  readonly payment: Payment;
  readonly key?: string;
};

/** `atLeast` is the index that the answer has to include. */
type Read = { readonly index: number; readonly atLeast: number };

type Statement = Read & {
  readonly kind: "statement";
  readonly lines: readonly object[];
} & Readonly<Record<"account" | "from" | "to" | "opening" | "closing", string>>;

/** The file in one transaction, with the events of the entries after `after`. */
type Mirror = {
  readonly kind: "mirror";
  readonly position: number;
  readonly after: number;
  readonly accounts: readonly SqlRow[];
  readonly paid: readonly SqlRow[];
};

export type Kind = Observation["kind"];
export type Of<K extends Kind> = Observation & { readonly kind: K };

/** `atUs` is from the monotonic clock, which all processes of a machine share. */
export type Recorded = Observation & { readonly by: string; readonly atUs: number };

export type Journal = (...observations: readonly Observation[]) => void;

/** Each process has a file of its own, and writes at once, so that kill -9 loses nothing that it has acted on. */
export function openJournal(folder: string, by: string): Journal {
  const file = join(folder, `${by}.${process.hrtime.bigint()}.ndjson`);
  return (...observations) => {
    const atUs = Number(process.hrtime.bigint() / 1_000n);
    appendFileSync(file, observations.map((one) => `${JSON.stringify({ ...one, by, atUs })}\n`).join(""));
  };
}

/** The observations of one user or of all, in the order of time. A line that a kill has cut short is left out. */
export function readJournals(folder: string, by = ""): Recorded[] {
  return readdirSync(folder)
    .filter((name) => name.startsWith(by) && name.endsWith(".ndjson"))
    .flatMap((name) => readFileSync(join(folder, name), "utf8").split("\n").slice(0, -1))
    .map((line): Recorded => JSON.parse(line))
    .sort((a, b) => a.atUs - b.atUs);
}
