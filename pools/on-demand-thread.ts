/** A thread that starts with a call, and ends when none has come for a while. Its owner makes one call at a time. */
import type { Remote } from "comlink";
import type { CalledThread } from "./called-thread.ts";

export type OnDemandThread<Calls> = {
  readonly start: () => CalledThread<Calls>;
  readonly idleMs: number;
  thread?: CalledThread<Calls> | undefined;
  idleTimer?: NodeJS.Timeout;
};

/** If the thread fails, so does the call, and the next call starts another. */
export async function callOnDemand<Calls, Result>(
  owner: OnDemandThread<Calls>,
  work: (remote: Remote<Calls>) => Promise<Result>,
): Promise<Result> {
  clearTimeout(owner.idleTimer);
  if (owner.thread === undefined || owner.thread.failed.aborted) owner.thread = owner.start();
  try {
    return await owner.thread.call(work);
  } finally {
    owner.idleTimer = setTimeout(() => endThread(owner), owner.idleMs).unref();
  }
}

export async function endThread<Calls>(owner: OnDemandThread<Calls>): Promise<void> {
  const { thread } = owner;
  clearTimeout(owner.idleTimer);
  owner.thread = undefined;
  await thread?.end();
}
