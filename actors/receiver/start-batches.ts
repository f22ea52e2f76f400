/** Gives the frames in the receiver's lanes to the verifier in batches: votes first, then entries, then commands. */
import type { LogIndex } from "../../wire/types.ts";
import type { Post } from "../mailbox.ts";
import { mailOfPeer } from "../vote-mail.ts";
import type { Admitted, LaneName } from "./admission.ts";
import { areVotesCheckedHere, checkHere } from "./check-here.ts";
import { mayStartCommands, removeCommandBatch, removeReadable } from "./command-lane.ts";
import { rowCount } from "./command-rows.ts";
import { refuse } from "./frames.ts";
import { askForTime } from "./peer-entrance.ts";
import { mayStartPeers, removePeerBatch } from "./peer-lane.ts";
import type { State } from "./receiver-state.ts";
import { type Arrival, forged, pack } from "./verification.ts";

/**
 * The most signatures in one batch: votes must not wait long for one another; for entries, a larger batch is cheaper.
 */
const checksPerTaskMax = { votes: 256, appends: 1024 } as const;

/** Gives the verifier as many batches as it may get. Returns the mail of votes that were checked on this thread. */
export function startBatches(state: State): readonly Post[] {
  const posts = [...checkVotesHere(state)];
  const { votes, appends, commands } = state.lanes;
  while (mayStartPeers(votes)) verify(state, "votes", removePeerBatch(votes, checksPerTaskMax.votes));
  while (mayStartPeers(appends)) {
    const batch = removePeerBatch(appends, checksPerTaskMax.appends);
    verify(state, "appends", batch);
    posts.push(...batch.flatMap(({ admitted }) => arrivingAnswer(admitted)));
  }
  while (mayStartCommands(commands, state.config.batchCommandsMax)) {
    const batch = removeCommandBatch(commands, state.accounts);
    if (batch.length === 0) break;
    verify(state, "commands", batch);
  }
  for (const connection of removeReadable(commands)) state.io.hold(connection, false);
  if (commands.awaitsIncome || commands.held.size > 0) askForTime(state);
  return posts;
}

/**
 * Tells consensus up to which index a SYNC response with committed entries reaches, so that it can ask for the next
 * ones now.
 */
function arrivingAnswer({ opened, commands, isSpecial }: Admitted): readonly Post[] {
  if (opened?.body.$case !== "syncResponse") return [];
  const { node, prevIndex, end } = opened.body.value;
  const index = (prevIndex + rowCount(commands)) as LogIndex;
  if (end?.$case !== "commit" || end.value.index !== index || index === prevIndex) return [];
  // It may end in a change of the configuration: then the next answer could not be verified yet.
  if (isSpecial) return [];
  return [{ to: "consensus", mail: { kind: "answerArriving", node, index } }];
}

function verify(state: State, lane: LaneName, batch: readonly Arrival[]): void {
  // Votes are copied out of their batch; only commands stay in its memory, which threads may share.
  const { config, votes } = state;
  // A leader's hints spare its followers work.
  const findHints = config.findsHints === true && lane === "commands" && votes.leader === config.self;
  const checks = batch.reduce((sum, { admitted }) => sum + admitted.checks.length + rowCount(admitted.commands), 0);
  const task = pack(batch, lane === "votes" || checks <= (config.ownChecksMax ?? 0) ? "own" : config.memory, findHints);
  state.tasks++;
  state.lanes[lane].running.push({ task, number: state.tasks });
  state.io.verify(state.tasks, task.batch, lane);
}

/** Checks a few votes at once, without a batch, if none are at the verifier. */
function checkVotesHere(state: State): readonly Post[] {
  const { votes } = state.lanes;
  const none: readonly Post[] = [];
  if (!areVotesCheckedHere(votes, state.config.checksHereMax)) return none;
  return removePeerBatch(votes, state.config.checksHereMax).flatMap(({ admitted, connection }) => {
    if (admitted.members !== state.members) return none;
    if (admitted.opened !== undefined && admitted.checks.every((check) => checkHere(state, check)))
      return mailOfPeer(admitted.opened) ?? none;
    refuse(state, connection, forged);
    return none;
  });
}
