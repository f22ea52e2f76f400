/** The JSON that a gateway sends. All numbers are below 2^53. Source: docs/clients/http.md. */

/** One row that a command changed; null if the row did not exist before or does not after. */
export type Change = { readonly key: string; readonly before: string | null; readonly after: string | null };

/** A command's result. */
export type Result = {
  readonly client: number;
  readonly request: number;
  /** The command's log index. */
  readonly index: number;
  /** False if the ledger refused the command, which then changed nothing. */
  readonly ok: boolean;
  /** For people. */
  readonly text: string;
  readonly changes: readonly Change[];
  /** The validators that agree. */
  readonly nodes: readonly number[];
};

/** A command without a result; `request` is null until the command is signed. */
export type Pending = { readonly client: number; readonly request: number | null; readonly pending: true };

/** A committed log entry with its result. */
export type Entry = {
  readonly index: number;
  readonly term: number;
  readonly client: number;
  readonly request: number;
  /** The command as text. */
  readonly command: string;
  /** Absent with `repeat`: the entry repeats an earlier request and had no effect. */
  readonly ok?: boolean;
  readonly text?: string;
  readonly changes?: readonly Change[];
  readonly repeat?: true;
};

export type Account = { readonly name: string; readonly balance: string };

export type QueryResult = { readonly index: number; readonly ok: boolean; readonly text: string };
