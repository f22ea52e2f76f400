/** Replays a log in one of the ways in which honest hosts differ. */
import type { Evaluator } from "../../../hopper/run/machine.ts";
import { unansweredText } from "../../../state-machine/state-machine.ts";
import { apply, ask, restore, startHost } from "./host.ts";
import type { Log } from "./random-log.ts";

export type Habits = {
  readonly asks?: true;
  /** It continues from its snapshot at every index. */
  readonly restores?: true;
  readonly evaluator?: Evaluator;
  readonly openRowsMax?: number;
};

/** For each entry its outcome, the time and the hash of the state; and the answers, if it asks. */
export type Replayed = { readonly entries: readonly string[]; readonly answers: readonly string[] };

export function replay({ setup, steps }: Log, { asks, restores, ...options }: Habits): Replayed {
  const host = startHost({ ...setup, ...options });
  const answers: string[] = [];
  const entries = steps.map(({ entry, question }) => {
    const [timeBefore, { rules }] = [host.machine.now(), host.setup];
    const outcome = apply(host, entry);
    if (restores) restore(host);
    if (asks) answers.push(ask(host, ...question));
    if (answers.at(-1) === unansweredText) throw new Error(`this query throws: ${question.join(" ")}`);
    if (rules >= 3 && host.machine.now() < timeBefore) throw new Error(`the time goes back at index ${host.index}`);
    return JSON.stringify([outcome, host.machine.now(), Buffer.from(host.machine.stateHash()).toString("hex")]);
  });
  return { entries, answers };
}
