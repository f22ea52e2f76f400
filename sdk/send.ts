/**
 * Repeats a request until it is certain what became of its command, whatever happens to connections, proxies and the gateway.
 *
 * Rule  once a request may have arrived without an answer, only a final answer of the gateway or `StillPending` ends the sending
 */
import { bytesToHex } from "@noble/hashes/utils.js";
import type { ModuleInterface } from "../hopper/json/interface.ts";
import { GatewayError, StillPending } from "./errors.ts";
import type { Gateway } from "./http.ts";
import { pause } from "./pause.ts";
import type { Pending, Result } from "./types.ts";

export type SendOptions = {
  /** Ends the waiting, with `StillPending`. Default: after a minute. */
  readonly signal?: AbortSignal;
  /** Names the command: sent again with the same key, it still takes effect once. Default: a random one. */
  readonly key?: string | undefined;
  /** Adds `receipt` to the result, for `checkReceipt`. Not for batches. */
  readonly receipt?: boolean;
  /** The results come without rows and events, which is faster. With a `signer` they are whole, since their signatures are checked. */
  readonly short?: boolean;
  /** A signer needs your own copy, for the called module and those that `expect` names. */
  readonly interface?: ModuleInterface | readonly ModuleInterface[];
};

/** One call of `send` or `batch`. */
export type Sending = {
  readonly key: string;
  /** The key was made here, so no earlier call can have sent the command. */
  readonly isNew: boolean;
  readonly signal: AbortSignal;
  readonly receipt: boolean;
  readonly short: boolean;
  /** A request of this call may have led to a command. */
  isInDoubt: boolean;
  address: Partial<Pending>;
};

/** Seconds that a gateway may hold a request; then it is repeated. */
const waitSeconds = 30;
const patienceMs = 60_000;
const pauseMs = 500;
/** A gateway waits up to four seconds, times its `timeoutScale`, for its copy of the ledger before it answers `behind`. */
const behindMs = 5_000;

export function beginSending(options: SendOptions = {}): Sending {
  const { signal = AbortSignal.timeout(patienceMs), key, receipt = false, short = false } = options;
  // Every object would become the same header, and only the first of equal commands would be sent.
  if (typeof key === "function" || (typeof key === "object" && key !== null))
    throw new TypeError("key: expected a text");
  if (key !== undefined && /[^\t -~\x80-\xff]/.test(key))
    throw new TypeError("key: a header cannot carry these characters; use ASCII");
  return { key: key ?? randomKey(), isNew: key === undefined, signal, receipt, short, isInDoubt: false, address: {} };
}

export function stillPending({ key, address }: Sending, cause: unknown): StillPending {
  return new StillPending(key, address.client, address.request ?? undefined, cause);
}

/** Repeats the request with the same key until no result is pending. */
export function sendOnce<T extends object>(
  gateway: Gateway,
  path: string,
  body: unknown,
  sending: Sending,
): Promise<T> {
  const { key, receipt, short } = sending;
  const options = { method: "POST", headers: { "Idempotency-Key": key }, body } as const;
  return persist(sending, async (signal) => {
    const response = await gateway.request(
      `${path}?wait=${waitSeconds}${receipt ? "&receipt=1" : ""}${short ? "&short=1" : ""}`,
      { ...options, signal },
    );
    const answer = (await response.json()) as T;
    gateway.onAnswer?.(answer);
    if (response.status !== 202) return answer;
    sending.address = answer;
    return undefined;
  });
}

/** Repeats `attempt` while it gives undefined, finds the gateway behind, or fails in a way that leaves the command's effect open. */
export async function persist<T>(
  sending: Sending,
  attempt: (signal: AbortSignal) => Promise<T | undefined>,
): Promise<T> {
  const { signal } = sending;
  let cause: unknown;
  /** The last answer, while all answers have said that nothing was sent. */
  let behind: GatewayError | undefined;
  let lastAttemptMs = 0;
  while (!signal.aborted) {
    // Cutting off this attempt would turn the certain `never` into a doubt. The last one shows how slow the gateway is.
    const limit = behind === undefined ? undefined : abortLater(signal, behindMs + lastAttemptMs);
    const begunAt = performance.now();
    try {
      const answer = await attempt(limit?.signal ?? signal);
      if (answer !== undefined) return answer;
      behind = undefined;
    } catch (error) {
      lastAttemptMs = performance.now() - begunAt;
      const refusal = error instanceof GatewayError ? error : undefined;
      behind = refusal?.code === "behind" && refusal.effect === "never" && !sending.isInDoubt ? refusal : undefined;
      const final = refusal && behind === undefined ? finalErrorOf(sending, refusal) : undefined;
      if (final !== undefined) throw final;
      if (!signal.aborted) cause = error;
      await pause(pauseMs, signal);
    } finally {
      limit?.release();
    }
    if (behind === undefined) sending.isInDoubt = true;
  }
  throw behind ?? stillPending(sending, cause);
}

/** A signal that aborts `ms` milliseconds after the given one, unless it is released first. */
function abortLater(signal: AbortSignal, ms: number): { readonly signal: AbortSignal; readonly release: () => void } {
  const later = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined;
  const start = (): void => {
    timer = setTimeout(() => later.abort(signal.reason), ms);
  };
  signal.addEventListener("abort", start, { once: true });
  const release = (): void => {
    signal.removeEventListener("abort", start);
    clearTimeout(timer);
  };
  return { signal: later.signal, release };
}

/** Undefined if another try may help. */
function finalErrorOf(sending: Sending, error: GatewayError): Error | undefined {
  const { status, code, effect, problem, retryAfter } = error;
  const isTransient = status >= 500 || status === 429 || status === 408;
  if (effect === "done" || code === "refused" || code === "key-reused") return error;
  // An earlier request may still be on its way, and find the gateway in a better state.
  if (effect === "never") return sending.isInDoubt && isTransient ? undefined : error;
  if (code === "read-only" || code === "gone") return stillPending(sending, error);
  if (isTransient) return undefined;
  if (sending.isInDoubt) return stillPending(sending, error);
  // This request was turned away unread, as for a wrong token.
  return sending.isNew ? new GatewayError(status, { ...problem, effect: "never" }, retryAfter) : error;
}

/** The result that a refusal of the ledger has; throws every other error. */
export function refusedResult(error: unknown): Result {
  if (error instanceof GatewayError && error.code === "refused") return error.problem.result as Result;
  throw error;
}

/** `crypto.randomUUID` is missing on pages that came over plain HTTP from another machine. */
export function randomKey(): string {
  return bytesToHex(crypto.getRandomValues(new Uint8Array(16)));
}
