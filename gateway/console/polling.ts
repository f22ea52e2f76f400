/**
 * Polls the gateway, and keeps the last answer while it does not answer.
 *
 * Rule  while any view keeps an answer whose last read has failed or is overdue, `useFailedRead` reports it, and the page marks its figures as old
 */
import { useCallback, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { GatewayError } from "../../sdk/index.ts";

export type Polled<T> = {
  /** Never the answer to an earlier `ask`, which would stand under another address. */
  readonly value: T | undefined;
  /** Why the last question had no answer; undefined after the next one that has. */
  readonly error: unknown;
  /** Polls at once. */
  readonly refresh: () => void;
};

/** After these, every further question would fail as well. */
const finalStatuses = [400, 401, 404, 410];
const retryMs = 2_000;
/** A frozen gateway keeps its connections open. A working one may wait four seconds for its copy of the ledger. */
const overdueMs = 5_000;
const overdue = new Error(`The gateway has not answered within ${overdueMs / 1000} seconds.`);

const rereads = new EventTarget();

/** Makes every part of the page ask the gateway again. */
export function readAgain(): void {
  rereads.dispatchEvent(new Event("read"));
}

/** The errors of the reads whose earlier answers are still on the page. */
const failedReads = new Set<{ readonly error: unknown }>();
const failureEvents = new EventTarget();

/** The reason why some figures on the page are old; undefined if the last read of each has succeeded. */
export function useFailedRead(): unknown {
  const [error, setError] = useState<unknown>();
  useLayoutEffect(() => {
    const update = (): void => setError([...failedReads][0]?.error);
    failureEvents.addEventListener("change", update);
    return () => failureEvents.removeEventListener("change", update);
  }, []);
  return error;
}

function addFailedRead(error: unknown): () => void {
  const read = { error };
  failedReads.add(read);
  failureEvents.dispatchEvent(new Event("change"));
  return () => {
    failedReads.delete(read);
    failureEvents.dispatchEvent(new Event("change"));
  };
}

type State<T> = { readonly ask?: unknown; readonly value?: T; readonly error?: unknown; readonly isOverdue?: boolean };

/** Asks again after `everyMs`, until an answer `isFinal`. */
export function usePolling<T>(ask: () => Promise<T>, everyMs: number, isFinal?: (value: T) => boolean): Polled<T> {
  const [state, setState] = useState<State<T>>({});
  const run = useRef<() => void>(() => {});
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let round = 0;
    const next = async (): Promise<void> => {
      clearTimeout(timer);
      const mine = ++round;
      let pauseMs = everyMs;
      // The read goes on, and a late answer removes the mark.
      const deadline = AbortSignal.timeout(overdueMs);
      deadline.onabort = () => {
        if (mine === round) setState((old) => ({ ...old, isOverdue: true }));
      };
      try {
        const value = await ask();
        if (mine === round) setState({ ask, value });
        if (isFinal?.(value)) return;
      } catch (error) {
        if (mine === round) setState((old) => ({ ...(old.ask === ask && old), ask, error }));
        if (error instanceof GatewayError && finalStatuses.includes(error.status)) return;
        pauseMs = Math.min(everyMs, retryMs);
      } finally {
        deadline.onabort = null;
      }
      if (mine === round) timer = setTimeout(next, pauseMs);
    };
    run.current = next;
    void next();
    rereads.addEventListener("read", next);
    return () => {
      rereads.removeEventListener("read", next);
      round = Number.NaN;
      clearTimeout(timer);
    };
  }, [ask, everyMs]);
  const { value, error, isOverdue }: State<T> = state.ask === ask ? state : {};
  const failure = error ?? (isOverdue ? overdue : undefined);
  const isOld = value !== undefined && failure !== undefined;
  useLayoutEffect(() => (isOld ? addFailedRead(failure) : undefined), [isOld, failure]);
  return { value, error, refresh: useCallback(() => run.current(), []) };
}

/** Asks until it has an answer, and again when one of `inputs` changes. */
export function useLoaded<T>(ask: () => Promise<T>, inputs: readonly unknown[]): Polled<T> {
  return usePolling(useCallback(ask, inputs), retryMs, () => true);
}
