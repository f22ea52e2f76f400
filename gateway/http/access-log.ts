/** The lines of the access log. They have no path, query, body or token: each of those can hold a user's data or a secret. */
import type { IncomingHttpHeaders } from "node:http";

export type Access = {
  /** Null if the request had no valid token. */
  readonly caller: string | null;
  /** Of the connection's other end, which may be a proxy. */
  readonly address: string | undefined;
  readonly method: string;
  /** Its pattern, such as `/v1/accounts/{name}`; empty if no route fits. */
  readonly route: string;
  readonly status: number;
  readonly ms: number;
  /** Why its token was refused. */
  readonly refusal?: string;
  readonly traceparent?: string;
  /** The log index of its command, or the lowest one of a batch. */
  readonly index?: number;
  /** Of a batch, as in `5-9,12`. */
  readonly indexes?: string;
  /** This line repeats an earlier one, whose commands had no result yet. */
  readonly late?: true;
};

/** Only a header of the standard's form (W3C Trace Context) is logged, so that no other text gets into the log. */
export function traceOf({ traceparent }: IncomingHttpHeaders): Pick<Access, "traceparent"> {
  const [valid] =
    /^(?!ff|00.{54})[\da-f]{2}-(?!0{32})[\da-f]{32}-(?!0{16})[\da-f]{16}-[\da-f]{2}(?=$|-)/.exec(String(traceparent)) ??
    [];
  return valid === undefined ? {} : { traceparent: valid };
}

export function indexesOf(all: readonly (number | undefined)[]): Pick<Access, "index" | "indexes"> {
  const sorted = all.filter((one) => one !== undefined).sort((a, b) => a - b);
  const [index] = sorted;
  if (index === undefined || sorted.length === 1) return index === undefined ? {} : { index };
  const parts = sorted.map((one, i) => {
    if (sorted[i - 1] !== one - 1) return `,${one}`;
    return sorted[i + 1] === one + 1 ? "" : `-${one}`;
  });
  return { index, indexes: parts.join("").slice(1) };
}
