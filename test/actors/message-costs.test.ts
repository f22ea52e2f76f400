/**
 * Every kind of message, from every kind of sender, in its most expensive forms: the sender is stopped after bounded
 * work, leaves bounded memory behind, and costs nobody else anything.
 */
import { readFileSync } from "node:fs";
import test from "ava";
import {
  accountOf,
  balanceMax,
  clientAccountId,
  costs,
  peerAccountId,
  strangersId,
  voteReserve,
} from "../../actors/receiver/accounts.ts";
import { headBytesMax } from "../../actors/receiver/gate.ts";
import { step } from "../../consensus/step.ts";
import { senderOf } from "../../wire/envelope.ts";
import { greetingOf } from "../../wire/greeting.ts";
import { frameBytesMax } from "../../wire/limits.ts";
import type { BodyCase, ClientId, LogIndex, NodeId, Term } from "../../wire/types.ts";
import { core } from "../consensus/bench.ts";
import { bodyOf } from "../wire/bodies.ts";
import { commandOf, frameOf, isClients } from "../wire/cluster.ts";
import { carriedMax, formsOf, rows } from "./costly-frames.ts";
import { type Bench, receiverBench } from "./receiver-bench.ts";

/** A stranger has no key, but may have recorded valid frames. */
const senders = ["stranger", "client", "follower", "leader"] as const;
type Sender = (typeof senders)[number];

const self = 0 as NodeId;
const client = 7 as ClientId;
const connection = 1;
/** The sender begins with so little, since the work grows with the balance. */
const balance = 1000;
const framesMax = balance / costs.frame + 2;
const checksMax = balance / costs.command + carriedMax + 8;

const helloOf = (id: number): Uint8Array => frameOf({ $case: "hello", value: { client: id as ClientId, node: self } });
const bystander = [helloOf(8), commandOf(8, 2, Uint8Array.of(1))];

/** Opens the sender's connection, and returns the accounts that may be charged for it. */
function connect(bench: Bench, sender: Sender, kind: BodyCase): readonly number[] {
  const node = (isClients(bodyOf(kind)) ? 2 : senderOf(bodyOf(kind))) as NodeId;
  if (sender === "stranger") return [strangersId, peerAccountId(node, false), clientAccountId(client, false)];
  if (sender === "client") {
    bench.frame("client", helloOf(client), connection);
    return [clientAccountId(client, true)];
  }
  bench.mail({ kind: "term", term: 5 as Term, leader: sender === "leader" ? node : undefined });
  bench.frame("peer", frameOf(greetingOf(node, self)), connection);
  return [peerAccountId(node, true)];
}

/** The bytes of all buffers that a value keeps alive. */
function bytesHeld(value: unknown, seen = new Set<unknown>()): number {
  if (typeof value !== "object" || value === null || seen.has(value)) return 0;
  seen.add(value);
  if (value instanceof ArrayBuffer) return value.byteLength;
  if (ArrayBuffer.isView(value)) return bytesHeld(value.buffer, seen);
  const parts: unknown[] = value instanceof Map || value instanceof Set ? [...value] : Object.values(value);
  return parts.reduce((sum: number, part) => sum + bytesHeld(part, seen), 0);
}

/** Sends the frame until the node stops its sender, and returns the bounds that were broken. */
function flawsOfFlood(sender: Sender, kind: BodyCase, frame: Uint8Array): string[] {
  const bench = receiverBench();
  const { accounts, counters } = bench.state;
  const payers = connect(bench, sender, kind).map((id) => accountOf(accounts, id));
  const floor = kind === "relay" ? voteReserve : 0;
  for (const payer of payers) payer.left = floor + balance;
  const entrance = sender === "client" || (sender === "stranger" && isClients(bodyOf(kind))) ? "client" : "peer";
  // Relays are dropped instead, so two more must change nothing.
  let unpaid = 0;
  let frames = 0;
  while (bench.holds.length + bench.closes.length === 0 && unpaid < 3 && ++frames <= framesMax) {
    bench.frame(entrance, frame, connection);
    bench.answerAll();
    if (floor > 0 && payers.some(({ left }) => left < floor)) unpaid++;
  }
  const bounds = {
    "it is stopped": frames <= framesMax && (frames - 3) * frame.length * costs.byteRead <= balance,
    "few signatures are checked": (counters["signatures checked"] ?? 0) <= checksMax,
    "at most one frame waits": bytesHeld(bench.state) <= frame.length + 256 * 1024,
    "nobody else pays": [...accounts.used].every((one) => one.id === strangersId || payers.includes(one)),
    "another client is served": isBystanderServed(bench),
  };
  return Object.entries(bounds).flatMap(([bound, holds]) => (holds ? [] : [bound]));
}

function isBystanderServed(bench: Bench): boolean {
  for (const frame of bystander) bench.frame("client", frame, 2);
  bench.answerAll();
  const { mail } = bench.posts.at(-1) ?? {};
  return mail?.kind === "commands" && mail.entries.clients.at(-1) === 8 && mail.entries.requests.at(-1) === 2;
}

test("each kind of message in the schema has a row", (t) => {
  const schema = readFileSync(new URL("../../wire/juno.proto", import.meta.url), "utf8");
  const fields = /oneof body \{([^}]*)\}/.exec(schema)?.[1] ?? "";
  const kinds = [...fields.matchAll(/(\w+) = \d+;/g)].map(([, name]) => name?.replaceAll("_", ""));
  t.deepEqual(
    kinds.sort(),
    Object.keys(rows)
      .map((kind) => kind.toLowerCase())
      .sort(),
  );
});

for (const kind of Object.keys(rows) as BodyCase[]) {
  test(`${kind}: a flood in any form costs bounded work and memory, and only its sender pays`, (t) => {
    for (const [form, frame] of formsOf(kind)) {
      t.true(frame.length <= frameBytesMax, form);
      for (const sender of senders) t.deepEqual(flawsOfFlood(sender, kind, frame), [], `${form}, from a ${sender}`);
    }
  });
}

test("without a valid signature, nothing behind the head of a large frame is decoded", (t) => {
  for (const kind of ["commandBatch", "relay", "appendEntries", "syncResponse"] as const) {
    for (const [form, frame] of formsOf(kind)) {
      if (!form.includes("forged") || frame.length <= headBytesMax) continue;
      const bench = receiverBench();
      // A decoder would complain of these bytes first.
      bench.frame(kind === "commandBatch" ? "client" : "peer", frame.slice().fill(0xff, 70, -66), connection);
      t.deepEqual(bench.closes, [`${connection}: invalid signature`], `${kind}, ${form}`);
    }
  }
});

test("commands that wait for a quorum keep none of the padding alive that came with them", (t) => {
  for (const kind of ["commandBatch", "relay"] as const) {
    for (const [form, frame] of formsOf(kind).filter(([name]) => name === "padded" || name === "large")) {
      const bench = receiverBench();
      bench.frame(kind === "relay" ? "peer" : "client", frame, connection);
      bench.answerAll();
      const state = core();
      for (const { mail } of bench.posts) if (mail.kind === "commands") step(state, mail);
      t.is(state.pool.waitingCount, 1);
      t.true(bytesHeld(state.pool) < (form === "padded" ? 2048 : 70_000), `${kind}, ${form}`);
    }
  }
});

test("a client in debt is read again once time or commits have paid for it", (t) => {
  const bench = receiverBench();
  const [id = 0] = connect(bench, "client", "command");
  const passedOn = () => bench.posts.filter(({ to }) => to === "consensus");
  bench.mail({ kind: "charge", charges: [[id, balanceMax + 3000]] });
  bench.frame("client", commandOf(client, 1, Uint8Array.of(1)), connection);
  bench.mail({ kind: "later", passedMs: 20 });
  bench.answerAll();
  t.deepEqual([bench.holds, passedOn(), bench.laters.length], [["1 held"], [], 2]);
  bench.mail({ kind: "committedUpTo", index: 100 as LogIndex, bytes: 0 });
  bench.mail({ kind: "later", passedMs: 20 });
  bench.answerAll();
  t.deepEqual([bench.holds, passedOn().length], [["1 held", "1 released"], 1]);
});
