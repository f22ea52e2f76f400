/**
 * The lines of the log level `trace`: one for each piece of mail that an actor has handled. A line has only names of
 * actors, kinds of mail and times, so it cannot reveal a command or a key.
 */
import type { MessagePort } from "node:worker_threads";
import type { ActorName } from "../../actors/mailbox.ts";
import type { MailTrace } from "../../actors/runtime/shell.ts";
import type { Note } from "./boot.ts";

export type MailLine = {
  /** When the actor began, in milliseconds since the start of the process. Lines of different threads may be logged out of order. */
  readonly at: number;
  readonly actor: ActorName;
  readonly kind: string;
  readonly ms: number;
  /** The resulting mail, as in `log:write`. */
  readonly posts: readonly string[];
  /** This actor's lines that were dropped before this one. */
  readonly lost?: number;
};

/** In shared memory: its one number counts the lines that wait for the main thread. */
export type TraceBacklog = Int32Array;

/** A flood can make lines faster than the log accepts them. Further ones are dropped, or they would fill the memory. */
export const traceBacklogMax = 20_000;

/** Timers and the runtime send these all the time. They get a line only if they lead to mail. */
const routineKinds: ReadonlySet<string> = new Set(["tick", "later", "drained"]);

export function createTraceBacklog(): TraceBacklog {
  return new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
}

export function traceMail(actor: ActorName, notes: MessagePort, backlog: TraceBacklog): MailTrace {
  let lost = 0;
  return (kind, startedAt, ms, posts) => {
    if (posts.length === 0 && routineKinds.has(kind)) return;
    if (Atomics.load(backlog, 0) >= traceBacklogMax) {
      lost++;
      return;
    }
    const facts: MailLine = {
      at: toMicroseconds(startedAt),
      actor,
      kind,
      ms: toMicroseconds(ms),
      posts: posts.map(({ to, mail }) => `${to}:${mail.kind}`),
      ...(lost > 0 && { lost }),
    };
    lost = 0;
    Atomics.add(backlog, 0, 1);
    notes.postMessage({ level: "trace", text: "mail", facts } satisfies Note);
  };
}

/** To be called on the main thread for each note that arrives. */
export function countArrival(backlog: TraceBacklog | undefined, { level }: Note): void {
  if (backlog !== undefined && level === "trace") Atomics.sub(backlog, 0, 1);
}

function toMicroseconds(ms: number): number {
  return Math.round(ms * 1000) / 1000;
}
