/** The faults of a lying leader: starts each lie, proves that it happened, and reports how the others reacted. */

import { plural } from "../../wire/plural.ts";
import { at } from "../data/at.ts";
import { longestWaitMs, runOpenLoop } from "../load/open-loop.ts";
import { countText, timeText } from "../report/story-words.ts";
import { connectSpareClient } from "../testbed/spare-client.ts";
import { requireEachOnce } from "./audit-logs.ts";
import { smallCommand } from "./client-faults.ts";
import { type FaultReport, notHappened, type RunningFault, type Scene } from "./fault.ts";
import { forgedText, type Lie } from "./lying-leader.ts";
import { keepersOf, noEvidenceLine } from "./stored-evidence.ts";

const askProgramMs = 100;
/** Too few commands to change the load. */
const victimLoad = { rate: 10, seconds: 1 };
/** With the default timeouts. */
const victimDrainSeconds = 60;

export async function equivocate(scene: Scene): Promise<RunningFault> {
  const { isSettled, stop } = await startLying("equivocate", scene);
  const end: RunningFault["end"] = async () => {
    const { index, reaction, ...times } = await stop();
    const lines = [
      `The leader ${scene.leader.name} signed two different batches for log index ${countText(index)}.`,
      "Each half of the followers got one of them, and then the other.",
      reaction,
      `Evidence: ${keepersOf("equivocation", scene)} stored both batches with the signatures of ${scene.leader.name}.`,
    ];
    return { ...times, lines };
  };
  return { isSettled, end };
}

export async function forge(scene: Scene): Promise<RunningFault> {
  const { isSettled, stop } = await startLying("forge", scene);
  const { name } = at(scene.cluster.layout.clients, scene.spare);
  const checkLog: FaultReport["checkLog"] = (spares) => {
    if (at(spares, 0).commands > 0) throw new Error("the audit found the forged command in the log");
    return ["The forged command is in no honest log."];
  };
  const end: RunningFault["end"] = async () => {
    const { index, reaction, ...times } = await stop();
    const lines = [
      `The leader ${scene.leader.name} put "${forgedText}" at log index ${countText(index)} in the name of ${name}, which never signed it.`,
      reaction,
      `Evidence: ${keepersOf("invalid append", scene)} stored that batch with the signature of ${scene.leader.name}.`,
    ];
    return { ...times, lines, checkLog };
  };
  return { isSettled, end };
}

export async function censor(scene: Scene): Promise<RunningFault> {
  const { cluster, leader, loadEnd, cleaning } = scene;
  const { signal } = cluster;
  const { name } = at(cluster.layout.clients, scene.spare);
  const client = cleaning.use(await connectSpareClient(scene));
  // The client's first command also connects it and finds the leader, which is no part of the wait.
  await client.send(smallCommand, { signal });
  const { isSettled, stop } = await startLying("censor", scene);
  const lastsUntil = (): number => (loadEnd.aborted ? 0 : performance.now() + 500);
  const send = async (): Promise<void> => void (await client.send(smallCommand));
  const drainSeconds = scene.patience * victimDrainSeconds;
  const sending = runOpenLoop({ send }, { ...victimLoad, drainSeconds, lastsUntil, signal });
  // `end` reports a failure.
  sending.catch(() => undefined);
  const end: RunningFault["end"] = async () => {
    const victim = await sending;
    if (victim.answers.length < victim.sent)
      throw new Error(`${plural(victim.sent - victim.answers.length, "command")} of the censored client got no answer`);
    const { reaction, beganAt, moments } = await stop();
    if (victim.startedAt + at(victim.answers, 0).answeredMs < beganAt + moments.replaced)
      throw notHappened(`${name} got an answer while ${leader.name} was leading`);
    const lines = [
      `The leader ${leader.name} ignored all commands of ${name}, and served the other clients.`,
      reaction,
      `All ${countText(victim.sent)} commands of ${name} were answered. Its longest wait was ${timeText(longestWaitMs(victim))}.`,
      noEvidenceLine(scene, "no signature can prove that a leader has received a command"),
    ];
    const checkLog: FaultReport["checkLog"] = (spares) => {
      requireEachOnce(1 + victim.sent, at(spares, 0).commands);
      return [];
    };
    return { beganAt, moments, lines, victim, checkLog };
  };
  return { isSettled, end };
}

type Caught = {
  readonly beganAt: number;
  readonly moments: { readonly noticed: number; readonly replaced: number };
  readonly index: number;
  /** Says who asked for a new leader, and when. */
  readonly reaction: string;
};

type Lying = { readonly isSettled: () => boolean; readonly stop: () => Promise<Caught> };

async function startLying(kind: Lie["kind"], { program, leader, spare, before, cleaning }: Scene): Promise<Lying> {
  await program((calls) => calls.startLying({ kind, leader: leader.id, term: leader.term, victim: spare }));
  const readRecord = () => program((calls) => calls.lieRecord());
  let isSettled = false;
  const ask = async (): Promise<void> => {
    // If the program has failed, `stop` reports that.
    isSettled ||= await readRecord().then(
      (record) => record?.replacedAt !== undefined,
      () => true,
    );
  };
  cleaning.use(setInterval(ask, askProgramMs));
  const stop = async (): Promise<Caught> => {
    const record = await readRecord();
    await program((calls) => calls.stop());
    if (record?.first === undefined)
      throw notHappened(`${leader.name} had no commands to lie about while it was leading`);
    const { first, objections, replacedAt } = record;
    if (replacedAt === undefined) throw new Error(`${leader.name} lied, but was not replaced while the load lasted`);
    if (objections.size === 0) throw notHappened(`${leader.name} was already being replaced when it began to lie`);
    const times = [...objections].map(([id, time]) => `${at(before, id).name} after ${timeText(time - first.at)}`);
    return {
      beganAt: first.at - performance.timeOrigin,
      moments: { noticed: Math.min(...objections.values()) - first.at, replaced: replacedAt - first.at },
      index: first.index ?? 0,
      reaction: `The followers noticed it, and asked for a new leader: ${times.join(", ")}.`,
    };
  };
  return { isSettled: () => isSettled, stop };
}
