/** How a node's actors enter the next configuration: nothing of the old one counts afterwards, and nothing is signed too early. */
import test from "ava";
import * as tracker from "../../actors/commit-tracker.ts";
import type { Configured } from "../../actors/configured.ts";
import * as log from "../../actors/log.ts";
import type { Post } from "../../actors/mailbox.ts";
import * as sender from "../../actors/sender.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { Write } from "../../wire/durable.ts";
import { open } from "../../wire/envelope.ts";
import type { Body, LogIndex, NodeId, Signature, Term } from "../../wire/types.ts";
import { cluster, commandOf, digest, engine, frameOf, inForce, seedOfNode } from "../wire/cluster.ts";
import { receiverBench } from "./receiver-bench.ts";

/** Without client 7 and validator 3. */
const configured: Configured = {
  kind: "configured",
  configuration: {
    ...inForce.configuration,
    index: 5,
    clients: inForce.configuration.clients.slice(1),
    validators: inForce.configuration.validators.slice(0, 3),
  },
  origin: { term: 2 as Term, index: 5 as LogIndex, hash: digest(5) },
};
const id = configured.origin.hash;

const vote = (node: number, index = 6): Body => ({
  $case: "commitVote",
  value: { term: 3 as Term, node: node as NodeId, index: index as LogIndex, hash: digest(6) },
});

const kinds = (posts: readonly Post[]): string[] => posts.map(({ to, mail }) => `${mail.kind} to ${to}`);

test("the receiver drops votes and outdated commands that it was verifying, and then takes those of the new members", (t) => {
  const bench = receiverBench();
  bench.frame("peer", frameOf(vote(1)));
  bench.frame("client", commandOf(7, 1, new Uint8Array(3)), 7);
  bench.frame("client", commandOf(8, 1, new Uint8Array(3)), 8);
  const { free } = bench.state.lanes.commands.room;
  bench.mail(configured);
  bench.answerAll();
  t.deepEqual(kinds(bench.posts), ["configured to commit-tracker", "configured to consensus", "commands to consensus"]);
  t.deepEqual(bench.state.rejects, { "command for another configuration": 1 });
  t.true(bench.state.lanes.commands.room.free >= free);

  bench.posts.length = 0;
  bench.frame("peer", frameOf(vote(1)));
  bench.frame("peer", frameOf(vote(3), { cluster: id }), 3);
  bench.frame("peer", frameOf(vote(1), { cluster: id }));
  bench.answerAll();
  t.deepEqual(kinds(bench.posts), ["vote to commit-tracker"]);
  t.deepEqual(bench.closes, ["3: unknown peer"]);
});

test("a node's own message of another configuration, played back to it, does not make it ask itself", (t) => {
  const bench = receiverBench();
  bench.frame("peer", frameOf(vote(0), { cluster: id }));
  t.deepEqual([bench.posts, bench.closes], [[], []]);
});

test("the sender signs for a configuration only once the log has it, and consensus has sent all of the one before", (t) => {
  const ids: string[] = [];
  const io = {
    sign: (message: Uint8Array) => engine.sign(message, seedOfNode(0)),
    transmit: (to: NodeId, frame: Uint8Array) =>
      ids.push(`${open(frame, cluster).ok ? "old" : open(frame, cluster, id).ok ? "new" : "?"} to ${to}`),
  };
  const state = sender.start({ cluster, self: 0 as NodeId, inForce, hash: sha256 }, io);
  const timeout: Body = { $case: "timeout", value: { term: 3 as Term, node: 0 as NodeId } };
  const send = () => sender.receive(state, { kind: "send", message: { kind: "body", to: "others", body: timeout } });
  send();
  t.deepEqual(sender.receive(state, configured), []);
  send();
  t.deepEqual(kinds(sender.receive(state, configured)), ["configured to commit-tracker", "configured to consensus"]);
  send();
  const old = ["old to 1", "old to 2", "old to 3"];
  t.deepEqual(ids, [...old, ...old, "new to 1", "new to 2"]);
});

test("the log passes a configuration on after its sync, behind the votes that waited for it", (t) => {
  const written: Write[] = [];
  const store = {
    write: (writes: readonly Write[]) => written.push(...writes),
    read: () => [],
    committedChunk: () => undefined,
  };
  const state = log.start({ chunkCommandsMax: 10 }, { store });
  const release = [{ kind: "body", to: "everyone", body: vote(0, 5) }] as const;
  t.deepEqual(log.receive(state, { kind: "write", write: { term: 2 as Term }, release }), []);
  t.deepEqual(log.receive(state, { kind: "write", write: { configured }, release: [] }), []);
  t.deepEqual(kinds(log.receive(state, { kind: "drained" })), ["send to sender", "configured to sender"]);
  t.is(written.length, 2);
});

test("the commit tracker counts no votes between two configurations, and then needs the new quorum", (t) => {
  const state = tracker.start({ ...inForce, commitIndex: 0 as LogIndex });
  const say = (node: number): string[] => {
    const { value } = vote(node) as Extract<Body, { $case: "commitVote" }>;
    const signature = new Uint8Array(64) as Signature;
    return kinds(tracker.receive(state, { kind: "vote", of: "commit", vote: value, signature }));
  };
  t.deepEqual([say(0), say(1)], [[], []]);
  t.deepEqual(tracker.receive(state, configured), []);
  t.deepEqual([say(2), say(3)], [[], []]);
  t.deepEqual(kinds(tracker.receive(state, configured)), ["configured to consensus"]);
  t.deepEqual([say(0), say(1)], [[], ["committed to consensus", "certified to receiver"]]);
});
