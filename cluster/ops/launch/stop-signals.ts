/** Turns the operating system's stop signals into abort signals. */

type StopSignals = {
  /** Aborts at the first signal: stop in order. */
  readonly stop: AbortSignal;
  /** Aborts at the second signal: end at once. */
  readonly kill: AbortSignal;
  /** Removes the handlers. */
  readonly dispose: () => void;
};

/** Marks the environment of nodes that the launcher has started. */
export const launchedMark: Readonly<Record<string, string>> = { JUNO_LAUNCHED: "1" };

/**
 * Listens to SIGINT, SIGTERM and SIGHUP. A process that the launcher has started also stops when its standard input ends: then the
 * launcher is dead, and nothing else would stop the node.
 */
export function listenToStopSignals(): StopSignals {
  const stop = new AbortController();
  const kill = new AbortController();
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
  const onSignal = (signal: NodeJS.Signals) => (stop.signal.aborted ? kill : stop).abort(signal);
  const onOrphaned = () => stop.abort("the launcher is gone");
  for (const signal of signals) process.on(signal, onSignal);
  const launched = Object.entries(launchedMark).every(([name, value]) => process.env[name] === value);
  if (launched) {
    process.stdin.once("end", onOrphaned).once("error", onOrphaned).resume();
    // Watching the input must not keep a finished process alive.
    if ("unref" in process.stdin) process.stdin.unref();
  }
  return {
    stop: stop.signal,
    kill: kill.signal,
    dispose: () => {
      for (const signal of signals) process.removeListener(signal, onSignal);
      if (launched) process.stdin.removeListener("end", onOrphaned).removeListener("error", onOrphaned).pause();
    },
  };
}
