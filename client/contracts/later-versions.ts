/**
 * Finds out whether a module has been upgraded since a caller got its copy. Calls that are open together share their questions.
 *
 *     const begunAt = watch.askedCount;
 *     if ((await newestPosition(watch, { path: "shop", position }, begunAt)) > position) fetchAgain();
 *
 * Rule  a call uses only the answer to a question that was sent after the call began
 * Rule  at most one question for a path is under way, so slow validators get no more of them
 */
import type { AskModules } from "./published-modules.ts";

/** A published version; `position` is its place in the order of all publications. */
export type Version = { readonly path: string; readonly position: number };

type Question = {
  /** Counts from 1. */
  readonly number: number;
  readonly newest: Promise<number>;
  isOpen: boolean;
};

export type VersionWatch = {
  readonly ask: AskModules;
  /** A call reads this when it begins. */
  askedCount: number;
  /** The last question for each path. */
  readonly questions: Map<string, Question>;
};

export function createVersionWatch(ask: AskModules): VersionWatch {
  return { ask, askedCount: 0, questions: new Map() };
}

/**
 * A position above that of `known` if the path has a later version. This sees every upgrade that was answered before `askedCount` was
 * `begunAt`. Rejects as `ask` does.
 */
export async function newestPosition(watch: VersionWatch, known: Version, begunAt: number): Promise<number> {
  for (;;) {
    const last = watch.questions.get(known.path);
    if (last !== undefined && last.number > begunAt) return await last.newest;
    if (last?.isOpen !== true) return await askNow(watch, known);
    // Its failure belongs to the calls that share it.
    await last.newest.catch(() => undefined);
  }
}

/** The answer has no source unless there is a later version. */
function askNow(watch: VersionWatch, { path, position }: Version): Promise<number> {
  const newest = watch
    .ask({ path, start: position + 1, isCurrent: true })
    .then((listed) => listed.modules.at(-1)?.position ?? position)
    .finally(() => {
      question.isOpen = false;
    });
  const question: Question = { number: ++watch.askedCount, newest, isOpen: true };
  watch.questions.set(path, question);
  return newest;
}
