/**
 * Asks the actors of a node for their status, and does not wait for busy ones: a node whose applier runs a long command still reports
 * its term and its log. For a late actor its last answer is used.
 */
import type { ActorName } from "../../actors/mailbox.ts";
import { stuckMs } from "../http/limits.ts";
import type { ActorStatus, Controls } from "../threads/boot.ts";
import { actorNames } from "../threads/layout.ts";
import type { PeerStatus } from "./node-status.ts";

export type ActorAnswers = {
  readonly actors: Readonly<Record<ActorName, ActorStatus>>;
  readonly peers: readonly PeerStatus[];
  /** Actors that did not answer in time. */
  readonly busy: readonly ActorName[];
  /** Those of them that have not answered for `stuckMs`. */
  readonly stuck: readonly ActorName[];
};

/** Waits at most `waitMs`; without it, for all answers. Rejects while the node is stopping. */
type AskActors = (waitMs?: number) => Promise<ActorAnswers>;

const nothingYet: ActorStatus = { edges: {}, counters: {}, facts: {} };

export function askingOf(controls: Controls): AskActors {
  const statuses = actorNames.map((name) => [name, patient(() => controls[name].status(), nothingYet)] as const);
  const links = patient<readonly PeerStatus[]>(() => controls.sender.links(), []);
  return async (waitMs) => {
    const [peers, ...answers] = await Promise.all([
      links(waitMs),
      ...statuses.map(async ([name, ask]) => ({ name, ...(await ask(waitMs)) })),
    ]);
    const actors = Object.fromEntries(answers.map(({ name, answer }) => [name, answer])) as ActorAnswers["actors"];
    const busy = answers.filter(({ late }) => late).map(({ name }) => name);
    const stuck = answers.filter(({ silentMs = 0 }) => silentMs >= stuckMs).map(({ name }) => name);
    return { actors, peers: peers.answer, busy, stuck };
  };
}

type Reply<T> = { readonly answer: T; readonly late: boolean; readonly silentMs?: number };
type Patient<T> = (waitMs?: number) => Promise<Reply<T>>;

/** Asks one question at a time; later callers share its answer, so that questions do not pile up at a busy actor. */
function patient<T>(ask: () => Promise<T>, first: T): Patient<T> {
  let last = first;
  let underWay: Promise<T> | undefined;
  let askedAt = 0;
  const answered = async (): Promise<T> => {
    askedAt = performance.now();
    try {
      last = await ask();
      return last;
    } finally {
      underWay = undefined;
    }
  };
  return async (waitMs) => {
    underWay ??= answered();
    const answer = underWay.then((value) => ({ answer: value, late: false }));
    if (waitMs === undefined) return answer;
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<Reply<T>>((resolve) => {
      // Measured before the wait, in which the whole process may stand still.
      const silentMs = performance.now() - askedAt;
      timer = setTimeout(() => resolve({ answer: last, late: true, silentMs }), waitMs);
    });
    try {
      return await Promise.race([answer, late]);
    } finally {
      clearTimeout(timer);
    }
  };
}
