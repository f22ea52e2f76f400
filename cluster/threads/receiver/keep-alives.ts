/**
 * Decides when a client's connection gets a keep-alive. Without one, a spare or slow node looks like a dead link to the client, which then
 * opens a second connection to check it.
 */

export type KeepAlives = {
  /** A frame is followed by an answer or a keep-alive within this time. */
  readonly withinMs: number;
  readonly send: (connection: number) => void;
  /** The connections that have asked, and for how many sweeps a frame has had no answer; undefined if all have one. */
  readonly waits: Map<number, { sweeps: number | undefined }>;
  timer: NodeJS.Timeout | undefined;
};

/** One timer serves all connections. A frame waits for its second sweep, so that prompt answers need no keep-alive. */
const sweepsMax = 2;

export function createKeepAlives(withinMs: number, send: KeepAlives["send"]): KeepAlives {
  return { withinMs, send, waits: new Map(), timer: undefined };
}

/** The HELLO that asks is the first frame without an answer. */
export function beginKeepAlives(keepAlives: KeepAlives, connection: number): void {
  if (!keepAlives.waits.has(connection)) keepAlives.waits.set(connection, { sweeps: undefined });
  markRead(keepAlives, connection);
}

export function endKeepAlives({ waits }: KeepAlives, connection: number): void {
  waits.delete(connection);
}

export function markRead(keepAlives: KeepAlives, connection: number): void {
  const wait = keepAlives.waits.get(connection);
  if (wait === undefined) return;
  wait.sweeps ??= 0;
  scheduleSweep(keepAlives);
}

export function markWritten({ waits }: KeepAlives, connection: number): void {
  const wait = waits.get(connection);
  if (wait !== undefined) wait.sweeps = undefined;
}

function scheduleSweep(keepAlives: KeepAlives): void {
  keepAlives.timer ??= setTimeout(sweep, keepAlives.withinMs / sweepsMax, keepAlives).unref();
}

function sweep(keepAlives: KeepAlives): void {
  keepAlives.timer = undefined;
  for (const [connection, wait] of keepAlives.waits) {
    if (wait.sweeps === undefined) continue;
    if (++wait.sweeps < sweepsMax) scheduleSweep(keepAlives);
    else {
      wait.sweeps = undefined;
      keepAlives.send(connection);
    }
  }
}
