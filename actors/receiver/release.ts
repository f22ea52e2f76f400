/** Passes on the messages of verified batches, in the order of their lanes, and refuses the invalid ones. */

import type { BatchVerdict } from "../../pools/signature-batch.ts";
import { modeOfHello } from "../../wire/answer-tree.ts";
import { helloIdOfKeepAlives } from "../../wire/keep-alive.ts";
import { lengthOfHello } from "../../wire/short-answers.ts";
import type { ClientId } from "../../wire/types.ts";
import { type Post, tally } from "../mailbox.ts";
import type { Question } from "../reader.ts";
import { addConnection, setAnswerLength } from "./client-connections.ts";
import { returnRoomOfRefused } from "./command-lane.ts";
import { refuse } from "./frames.ts";
import { recordVerdict, type Verified } from "./lanes.ts";
import { addOpen, hasRoomFor } from "./open-queries.ts";
import type { State } from "./receiver-state.ts";
import { passTimeGate } from "./time-gate.ts";
import { chargeFailures, forged, type Unpacked, unpack } from "./verification.ts";

/** Records a verdict, and returns the mail of all batches that may be passed on now. */
export function releaseVerified(state: State, number: number, verdict: BatchVerdict): readonly Post[] {
  return Object.values(state.lanes).flatMap((lane) =>
    recordVerdict(lane, number, verdict).flatMap((verified) => release(state, verified)),
  );
}

function release(state: State, { task, verdict }: Verified): readonly Post[] {
  const { posts, hellos, questions, rejects } = unpack(task, verdict, state.members);
  chargeFailures(state.accounts, task, verdict);
  tally(state.counters, "signatures checked", verdict.valid.length);
  for (const { client, node, connection } of hellos) {
    const mode = modeOfHello(node, state.config.self);
    const length = lengthOfHello(node, state.config.self);
    if (mode !== undefined) addConnection(state.clients, client, connection, mode);
    else if (length !== undefined) setAnswerLength(state.clients, client, connection, length);
    else if (node === helloIdOfKeepAlives(state.config.self)) state.io.keepAlive?.(connection);
    // A hello to another node is a replay, by someone who wants this client's answers.
    else tally(state.rejects, "hello to another node");
  }
  posts.push(...passQuestions(state, questions));
  for (const { reason, connection, count } of rejects) {
    if (reason === forged) refuse(state, connection, reason, count);
    else tally(state.rejects, reason, count);
  }
  if (task.packed[0]?.admitted.lane === "commands") returnRoomOfRefused(state.lanes.commands, task, verdict);
  return posts.flatMap((post) => {
    const { mail } = post;
    if (mail.kind === "commands") return passTimeGate(state, mail.entries);
    return mail.kind !== "query" || mayPass(state, mail.query.client) ? post : [];
  });
}

/** Passes requests to the reader. If some of them wait for entries, returns one mail to consensus for all of them. */
function passQuestions(state: State, questions: Unpacked["questions"]): readonly Post[] {
  let index = 0;
  for (const { node, ...question } of questions) {
    if (node === helloIdOfKeepAlives(state.config.self)) {
      state.io.keepAlive?.(question.connection);
      continue;
    }
    // Otherwise another node could use up what this client may read here, by replaying its requests.
    if (node !== state.config.self) {
      tally(state.rejects, `${question.about} request to another node`);
      continue;
    }
    askReader(state, question);
    const { lastIndex = Infinity } = state.members.followers.get(question.client) ?? {};
    if (question.wait > 0 && question.fromIndex <= lastIndex) index = Math.max(index, question.fromIndex);
  }
  return index === 0 ? [] : [{ to: "consensus", mail: { kind: "awaited", index } }];
}

/** Former members get nothing that is newer than their removal. */
function askReader({ members, io }: State, question: Question): void {
  const { lastIndex } = members.followers.get(question.client) ?? {};
  if (lastIndex === undefined) io.askReader(question);
  else if (question.about !== "snapshot") io.askReader({ ...question, lastIndex });
}

/** Counts a query that goes to the applier; false if there is no room, and it is dropped. */
function mayPass(state: State, client: ClientId): boolean {
  const room = hasRoomFor(state.queries, client);
  if (room) addOpen(state.queries, client);
  else tally(state.counters, "queries dropped");
  return room;
}
