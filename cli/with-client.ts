/** Opens a client for one verb, cancels its work at the timeout or at Ctrl-C, and closes it in any case. */
import type { JunoClient } from "../client/client.ts";
import { ConflictingChanges } from "../client/job.ts";
import { openClient, type WhichClient } from "../client/open-client.ts";
import { type Context, fail } from "./context.ts";
import { exitCodes } from "./exit-codes.ts";
import { noticeWhileWaiting } from "./waiting-notice.ts";

export type ClientFlags = WhichClient & {
  /** Seconds for the whole verb; 0 waits forever. */
  readonly timeout: number;
};

/** If the client's files have a mistake, reports it and does not call `act`. */
export async function withClient(
  context: Context,
  flags: ClientFlags,
  act: (client: JunoClient, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const opened = await openClient(flags, context.process.env);
  if (!opened.ok) {
    fail(context, exitCodes.usage, opened.reason);
    return;
  }
  await using client = opened.value.client;
  try {
    await withinTimeout(context, flags, client, (signal) => act(client, signal));
  } catch (error) {
    if (!(error instanceof ConflictingChanges)) throw error;
    fail(context, exitCodes.verification, error.message);
  }
}

/** How long each verb has waited for the cluster. The time that a person takes to answer a question does not count. */
const waitedMs = new WeakMap<Context, number>();

/** The signal aborts at Ctrl-C, or when all waits of this verb together reach its timeout. */
export async function withinTimeout<T>(
  context: Context,
  flags: ClientFlags,
  client: JunoClient,
  act: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const [startedAt, before] = [performance.now(), waitedMs.get(context) ?? 0];
  const timeout = new AbortController();
  const leftMs = Math.max(0, flags.timeout * 1000 - before);
  const timer = flags.timeout > 0 ? setTimeout(() => timeout.abort(new Error("timed out")), leftMs) : undefined;
  const interrupt = () => timeout.abort(new Error("interrupted"));
  process.once("SIGINT", interrupt);
  const quiet = noticeWhileWaiting(client, (line) => context.process.stderr.write(`${line}\n`));
  try {
    return await act(timeout.signal);
  } finally {
    quiet();
    clearTimeout(timer);
    process.removeListener("SIGINT", interrupt);
    waitedMs.set(context, before + performance.now() - startedAt);
  }
}
