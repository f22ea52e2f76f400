/** The errors with which a call to a gateway may reject. */
import type { Effect, Result } from "./types.ts";

/** The ledger refused the command: it is in the log and changed nothing. */
export class Refused extends Error {
  readonly result: Result;

  constructor(result: Result) {
    super(result.text);
    this.name = "Refused";
    this.result = result;
  }
}

/** There is no result yet, and the command may still take effect. Send it again with the same `key` to go on waiting. */
export class StillPending extends Error {
  readonly key: string | undefined;
  /** The command's address for `result`, if the gateway has sent it. */
  readonly client: number | undefined;
  readonly request: number | undefined;

  constructor(key: string | undefined, client: number | undefined, request: number | undefined, cause?: unknown) {
    const last = cause instanceof Error ? ` (${cause.message})` : "";
    super(`there is no result yet; the command may still take effect${last}`, { cause });
    this.name = "StillPending";
    this.key = key;
    this.client = client;
    this.request = request;
  }
}

/** The gateway refused the request. `code` keeps its meaning in later versions; the gateway's `/openapi.json` lists all codes. */
export class GatewayError extends Error {
  readonly status: number;
  readonly code: string;
  /** For a command: whether it took effect, by this request or an earlier one with its key. */
  readonly effect: Effect;
  /** Seconds after which the gateway suggests to try again. */
  readonly retryAfter: number | undefined;
  /** The whole answer, such as `position` with a malformed command. */
  readonly problem: Readonly<Record<string, unknown>>;

  constructor(status: number, problem: Readonly<Record<string, unknown>>, retryAfter: number | undefined) {
    super(String(problem.detail ?? problem.title ?? `the gateway answered ${status}`));
    this.name = "GatewayError";
    this.status = status;
    this.code = String(problem.code ?? "");
    this.effect = problem.effect === "done" || problem.effect === "never" ? problem.effect : "unknown";
    this.retryAfter = retryAfter;
    this.problem = problem;
  }
}
