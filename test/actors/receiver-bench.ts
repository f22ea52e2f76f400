/** A receiver with a real verifier, whose verdicts arrive when the test asks for them. */

import type { Post } from "../../actors/mailbox.ts";
import type { Question } from "../../actors/reader.ts";
import type { Entrance, LaneName } from "../../actors/receiver/admission.ts";
import { type Config, type Mail, receive, type State, start } from "../../actors/receiver.ts";
import { textOfRange } from "../../hopper/run/codec/byte-strings.ts";
import type { SignatureBatch } from "../../pools/signature-batch.ts";
import { open } from "../../wire/envelope.ts";
import type { LogIndex, NodeId } from "../../wire/types.ts";
import { createInlineVerifier } from "../pools/inline-verifier.ts";
import { engine, isClients, members } from "../wire/cluster.ts";

/** Floods repeat a few signatures thousands of times, and the reference takes a millisecond for each wrong one. */
const verdicts = new Map<string, boolean>();
const rememberedBytesMax = 1024;

function verify(signature: Uint8Array, message: Uint8Array, key: Uint8Array): boolean {
  if (message.length > rememberedBytesMax) return engine.verify(signature, message, key);
  const check = [signature, key, message]
    .map((bytes) => `${bytes.length} ${textOfRange(bytes, 0, bytes.length)}`)
    .join();
  const verdict = verdicts.get(check) ?? engine.verify(signature, message, key);
  verdicts.set(check, verdict);
  return verdict;
}

const verifier = createInlineVerifier({ ...engine, verify });

export type Started = { readonly task: number; readonly batch: SignatureBatch; readonly lane: LaneName };

export type Bench = {
  readonly state: State;
  /** Started verifications without a verdict. */
  readonly open: Started[];
  readonly replies: { readonly connection: number; readonly frame: Uint8Array }[];
  readonly holds: string[];
  readonly closes: string[];
  /** Connections whose owner has become known. */
  readonly known: string[];
  /** Requests for committed entries. */
  readonly questions: Question[];
  /** Its calls of `io.later`. */
  readonly laters: string[];
  /** Everything that was posted. */
  readonly posts: Post[];
  readonly mail: (mail: Mail) => void;
  /** Delivers a frame, by default on a connection of its signer. */
  readonly frame: (entrance: Entrance, frame: Uint8Array, connection?: number) => void;
  /** Delivers the verdict of the open verification at this position; default: the oldest. */
  readonly answer: (place?: number) => void;
  /** Delivers verdicts until no verification is open. */
  readonly answerAll: () => void;
};

/** Each peer has its own connection; clients share one. */
function connectionOf(frame: Uint8Array): number {
  const result = open(frame, members.cluster);
  return result.ok && !isClients(result.value.body) ? 100 + result.value.signer : 1;
}

export function receiverBench(
  commandsWaitingMax = 100_000,
  commitIndex = 0,
  checksHereMax = 0,
  more: Partial<Config> = {},
): Bench {
  const open: Started[] = [];
  const replies: Bench["replies"] = [];
  const holds: string[] = [];
  const closes: string[] = [];
  const known: string[] = [];
  const questions: Question[] = [];
  const laters: string[] = [];
  const posts: Post[] = [];
  const config = {
    members,
    self: 0 as NodeId,
    memory: "own",
    commitIndex: commitIndex as LogIndex,
    commandsWaitingMax,
    workOf: () => 0,
    checksHereMax,
    ...more,
  } as const;
  const state = start(config, {
    checkHere: ({ signature, message, key }) => verify(signature, message, key),
    verify: (task, batch, lane) => open.push({ task, batch, lane }),
    reply: (connection, frame) => replies.push({ connection, frame }),
    later: () => laters.push("later"),
    hold: (connection, held) => holds.push(`${connection} ${held ? "held" : "released"}`),
    known: (connection, member) => known.push(`${connection}: ${member}`),
    askReader: (question) => questions.push(question),
    close: (connection, reason) => closes.push(`${connection}: ${reason}`),
  });

  function mail(piece: Mail): void {
    posts.push(...receive(state, piece));
  }

  function answer(place = 0): void {
    const [started] = open.splice(place, 1);
    if (started === undefined) throw new Error("nothing to verify");
    mail({ kind: "verdict", task: started.task, verdict: verifier.verifySync(started.batch) });
  }

  return {
    state,
    open,
    replies,
    holds,
    closes,
    known,
    questions,
    laters,
    posts,
    mail,
    frame: (entrance, frame, connection = connectionOf(frame)) => mail({ kind: "frame", entrance, connection, frame }),
    answer,
    answerAll: () => {
      while (open.length > 0) answer();
    },
  };
}
