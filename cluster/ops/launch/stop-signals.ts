/**
 * How a process is asked to stop, and how it learns of that. Windows has no signal that one process can send and another can handle,
 * so there a launcher writes to the standard input of its processes.
 */
import type { ChildProcess } from "node:child_process";
import { addAbortListener } from "node:events";
import type { Logger } from "pino";

/** False on Windows, where every signal ends its target at once. */
export const canSignal: boolean = process.platform !== "win32";

/** The reasons with which a stop signal aborts. A warning marks those that nobody may have intended. */
const reasons = {
  SIGINT: { level: "info", text: "received SIGINT" },
  SIGTERM: { level: "info", text: "received SIGTERM" },
  SIGBREAK: { level: "info", text: "received Ctrl-Break" },
  SIGHUP: {
    level: "warn",
    text: "received SIGHUP, as when a terminal closes; nohup does not prevent this, so use a service manager or up --detach",
  },
  asked: { level: "info", text: "asked by the program that started this process" },
  "the launcher is gone": { level: "warn", text: "the program that started this process is gone" },
} as const;
type Reason = keyof typeof reasons;

/** Windows reports Ctrl-C as SIGINT, Ctrl-Break as SIGBREAK, and a closed console as SIGHUP. */
const signals: readonly (Reason & NodeJS.Signals)[] = ["SIGINT", "SIGTERM", "SIGHUP", "SIGBREAK"];

type StopSignals = {
  /** Aborts at the first signal: stop in order. */
  readonly stop: AbortSignal;
  /** Aborts at the second signal: end at once. */
  readonly kill: AbortSignal;
  /** Counts as a signal. */
  readonly ask: () => void;
  /** Removes the handlers. */
  readonly dispose: () => void;
};

/** Marks the environment of nodes that the launcher has started. */
export const launchedMark: Readonly<Record<string, string>> = { JUNO_LAUNCHED: "1" };

const stopRequest = "stop\n";

/** Tells a process that has `launchedMark` to stop in order. */
export function askToStop(child: ChildProcess): void {
  if (canSignal || child.stdin === null) child.kill("SIGTERM");
  // The process may have ended already.
  else child.stdin.on("error", () => undefined).end(stopRequest);
}

/**
 * Listens to the signals that stop a process. One that the launcher has started also stops when its standard input ends: unless the
 * launcher has asked for that, it is dead, and nothing else would stop the node.
 */
export function listenToStopSignals(): StopSignals {
  const stop = new AbortController();
  const kill = new AbortController();
  const onSignal = (reason: Reason) => (stop.signal.aborted ? kill : stop).abort(reason);
  const onInput = (data: Buffer) => {
    if (String(data) === stopRequest) stop.abort("asked" satisfies Reason);
  };
  const onOrphaned = () => stop.abort("the launcher is gone" satisfies Reason);
  for (const signal of signals) process.on(signal, onSignal);
  const launched = Object.entries(launchedMark).every(([name, value]) => process.env[name] === value);
  if (launched) {
    process.stdin.on("data", onInput).once("end", onOrphaned).once("error", onOrphaned).resume();
    // Watching the input must not keep a finished process alive.
    if ("unref" in process.stdin) process.stdin.unref();
  }
  return {
    stop: stop.signal,
    kill: kill.signal,
    ask: () => onSignal("asked"),
    dispose: () => {
      for (const signal of signals) process.removeListener(signal, onSignal);
      if (launched) process.stdin.off("data", onInput).off("end", onOrphaned).off("error", onOrphaned).pause();
    },
  };
}

/** A closed pipe or a full disk behind the output of a service only loses lines. */
export function outliveOutput(): void {
  for (const output of [process.stdout, process.stderr]) output.on("error", () => undefined);
}

/** Logs one line when `stop` aborts with a reason from `listenToStopSignals`. */
export function logStop(stop: AbortSignal, logger: Logger): void {
  addAbortListener(stop, () => {
    const [, reason] = Object.entries(reasons).find(([name]) => name === stop.reason) ?? [];
    if (reason !== undefined) logger[reason.level](`stopping: ${reason.text}`);
  });
}
