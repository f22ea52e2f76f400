/** How the commands of a job end for its caller: with receipts, or with errors that say whether they took effect. */
import type { Warned } from "../sdk/check-options.ts";
import { reasonStart } from "../wire/refusal.ts";
import type { LogIndex, NodeId, RequestId } from "../wire/types.ts";
import type { SignedCommand } from "./core/command.ts";
import type { Agreement } from "./core/matching.ts";
import type { Result } from "./ledger.ts";

/** The result of a request, as f+1 validators agree on it. */
export type AgreedResult = Warned & {
  readonly request: RequestId;
  /** The log entry at which the request took effect. */
  readonly index: LogIndex;
  /** The state machine's answer, as it encodes it. */
  readonly outcome: Uint8Array;
  /** Present if the outcome was asked for without rows and events. */
  readonly short?: true | undefined;
  /** The validators that agreed, in the order of their answers. */
  readonly nodes: readonly NodeId[];
  /** Milliseconds from the first send to the agreement. */
  readonly latencyMs: number;
};

/** The waiting has ended, but commands that were sent may still take effect; `requests` names them. */
export class StillPending extends Error {
  readonly requests: readonly RequestId[];
  /** From `sendAll`: for each command its result, or its own error. */
  declare readonly results?: readonly (Result | Error)[];

  /** With `isBegun`, other commands of the same call may have their results. */
  constructor(requests: readonly RequestId[], cause: unknown, isBegun = false) {
    const none = isBegun ? "not all commands took effect, and no more will" : "cancelled before anything was sent";
    const which = requests.length === 1 ? `request ${requests[0]}` : `${requests.length} requests`;
    super(requests.length === 0 ? none : `${which} may still take effect`, { cause });
    this.name = "StillPending";
    this.requests = requests;
  }
}

/**
 * The command took effect long ago or never will. Its answers were lost, and other processes have used this client's
 * key so much since then that validators no longer know.
 */
export class TooOldToTell extends StillPending {
  constructor(request: RequestId) {
    super([request], undefined);
    this.message =
      `request ${request} may have taken effect: its answer was lost, and other programs with this client's key have sent too ` +
      "many commands since then to find out. Check the ledger before you send it again, and give each program its own client";
    this.name = "TooOldToTell";
  }
}

/**
 * The cluster is in read-only mode, in which only its configuration can change. The command took no effect, but it still can: validators
 * have its signed bytes.
 */
export class ReadOnly extends StillPending {
  /** What the admins gave as the reason. */
  readonly reason: string;

  constructor(requests: readonly RequestId[], reason: string) {
    super(requests, undefined);
    this.message = `the cluster is read-only and accepts no commands now: ${reason}`;
    this.name = "ReadOnly";
    this.reason = reason;
  }
}

export const replacedText =
  "another cluster answers at the validators' addresses: this one was recovered or created again. Get the new genesis.json and this client's new folder";

/** The client's genesis is not that of the nodes. Its `requests` may have taken effect in the old cluster. */
export class ClusterReplaced extends StillPending {
  constructor(requests: readonly RequestId[]) {
    super(requests, new Error(replacedText));
    this.message = replacedText;
    this.name = "ClusterReplaced";
  }
}

/** Nothing that validators say can be believed any more: they confirm two different members. What was sent may still take effect. */
export class ConflictingChanges extends Error {
  override name = "ConflictingChanges";
}

/** The command took no effect: other processes with this client's key used each of its numbers first. */
export class RequestTaken extends Error {
  readonly request: RequestId;

  constructor(request: RequestId) {
    super(
      `other programs with this client's key keep using its request numbers, such as ${request}: give each program its own client`,
    );
    this.name = "RequestTaken";
    this.request = request;
  }
}

export type { SignedCommand };

/** See `SendOptions.onSigned`. */
export type OnSigned = (signed: readonly SignedCommand[]) => (() => void) | undefined;

/** The error for a command that validators have refused; undefined if it has a result. */
export function errorOf({ request, refusal, outcome }: Agreement): Error | undefined {
  if (refusal === "readOnly") return new ReadOnly([request], new TextDecoder().decode(outcome.subarray(reasonStart)));
  if (refusal === "old") return new TooOldToTell(request);
  return refusal === "void" ? new RequestTaken(request) : undefined;
}

/**
 * The error for several commands, of which `refused` have these errors. The commands with the numbers `open` have no end yet. Only a
 * single command keeps `RequestTaken`, which says that nothing took effect.
 */
export function errorOfJob(refused: readonly Error[], open: readonly RequestId[], count: number): Error {
  const unknown = [...requestsOf(refused), ...open];
  const readOnly = refused.find((error) => error instanceof ReadOnly);
  if (readOnly !== undefined) return new ReadOnly(unknown, readOnly.reason);
  const [first] = refused;
  const saysAll = first instanceof StillPending && first.requests.length === unknown.length;
  if (first !== undefined && (count === 1 || saysAll)) return first;
  return new StillPending(unknown, first, true);
}

/** The requests that may still take effect according to these errors. */
export function requestsOf(errors: readonly Error[]): RequestId[] {
  return errors.flatMap((error) => (error instanceof StillPending ? error.requests : []));
}

/** When each error last got the details of a call, by `performance.now`. */
const detailedAt = new WeakMap<Error, number>();

/** Adds the details of one call to its error. If that error has ended another call since `begunAt`, this one gets a copy. */
export function withDetails(error: Error, details: object, begunAt: number): Error {
  if (Object.isExtensible(error) && (detailedAt.get(error) ?? 0) <= begunAt) {
    detailedAt.set(error, performance.now());
    return Object.assign(error, details);
  }
  const copy = Object.assign(new Error(error.message, { cause: error }), error, { name: error.name }, details);
  // The getters of a DOMException work only on the original.
  return error instanceof DOMException ? copy : Object.setPrototypeOf(copy, Object.getPrototypeOf(error));
}
