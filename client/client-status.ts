/** A client's report about its connections and commands. */
import { otherCluster } from "../wire/envelope.ts";
import { newestOf } from "./core/state.ts";
import type { Session } from "./session.ts";

type ValidatorStatus = {
  readonly id: number;
  readonly connected: boolean;
  /** Why the last connection or attempt ended. */
  readonly lastFailure: string | undefined;
  readonly queuedBytes: number;
  /** Results for requests that were already settled or cancelled. This is normal: f+1 other validators were faster. */
  readonly late: number;
  /** Results that differ from the agreed ones: this validator lies or is broken. */
  readonly disagreed: number;
};

export type ClientStatus = {
  readonly validators: readonly ValidatorStatus[];
  /** The validator that gets commands first; undefined while too few are connected. */
  readonly preferred: number | undefined;
  /** Requests sent and not settled. */
  readonly inFlight: number;
  /** Jobs with payloads that were not sent yet. */
  readonly waiting: number;
  /** Commands that were sent again. */
  readonly repeated: number;
  /** Commands that worker threads have signed. */
  readonly signedOnThreads?: number;
  /** Rounds of repeats since the last agreement: above 0, the cluster does not answer. */
  readonly silentRounds: number;
  /** Why the cluster accepts no commands now; "" if it does. */
  readonly readOnly: string;
  /** Refused frames by reason. */
  readonly rejected: Readonly<Record<string, number>>;
};

export function statusOf({ links, core, config }: Session): ClientStatus {
  const { matching, retry, preference, pump, repeated } = core;
  return {
    validators: [...links.stats()].map(([id, { connected, lastFailure, queuedBytes }]) => ({
      id,
      connected,
      lastFailure: core.notices.has(id) ? otherCluster : lastFailure,
      queuedBytes,
      late: matching.late.get(id) ?? 0,
      disagreed: matching.disagreed.get(id) ?? 0,
    })),
    preferred: preference.chosen,
    inFlight: matching.pending.requests.size,
    waiting: pump.queue.size,
    repeated,
    signedOnThreads: config.signer?.signedOnThreads() ?? 0,
    silentRounds: retry.silentRounds,
    readOnly: newestOf(core).configuration.readOnly,
    rejected: Object.fromEntries(matching.rejected),
  };
}
