/** A broken link deposes no leader, although its follower sees the connection close and asks for a term at once. */
import test from "ava";
import type { NodeId } from "../../wire/types.ts";
import { createStory, type Reign } from "../liars/story.ts";
import { isLongForm } from "../search-size.ts";
import { type Adversary, nobody } from "./adversary.ts";
import { calm, type Options } from "./options.ts";
import { postNow } from "./sim-node.ts";
import { simulate } from "./simulation.ts";
import type { Invariant } from "./world.ts";

/** The link between the first leader and the node `offset` places after it. */
type Break = {
  readonly offset: number;
  readonly fromMs: number;
  readonly toMs: number;
  readonly isOneWay?: boolean;
  /** The follower's attempts to connect are refused, as by a firewall. */
  readonly isRefused?: boolean;
};

function reignsWith(breaks: readonly Break[], options: Partial<Options> & Pick<Options, "nodes">): readonly Reign[] {
  const story = createStory();
  const leader = (): number => story.reigns[0]?.node ?? Number.NaN;
  const followerOf = ({ offset }: Break): number => (leader() + offset) % options.nodes;
  const broken = (): Break[] => breaks.filter(({ fromMs, toMs }) => fromMs <= story.clock() && story.clock() < toMs);
  const isCut = (one: Break, from: NodeId, to: NodeId): boolean =>
    (from === leader() && to === followerOf(one)) || (!one.isOneWay && to === leader() && from === followerOf(one));
  const adversary: Adversary = {
    ...nobody,
    start: ({ now }) => {
      story.clock = now;
      return { passes: (from, to) => !broken().some((one) => isCut(one, from.node, to.node)) };
    },
  };
  // Simulated links have no greetings, so the receiver would not report them.
  const closed = new Set<Break>();
  const closing: Invariant = {
    name: "Closing",
    onStep: (_, node) => {
      for (const one of broken().filter((one) => followerOf(one) === node.id && !closed.has(one))) {
        closed.add(one);
        for (const kind of one.isRefused ? (["disconnected", "refused"] as const) : (["disconnected"] as const))
          postNow(node, { to: "consensus", mail: { kind, node: leader() as NodeId } });
      }
    },
  };
  const faultMs = Math.max(...breaks.map(({ toMs }) => toMs)) + 1_000;
  const run = { seed: 1, options: { ...calm, commands: 30, faultMs, ...options }, adversary };
  const { failure } = simulate({ ...run, watch: [story.watch, closing] });
  if (failure !== undefined) throw new Error(failure.message);
  if (closed.size < breaks.length) throw new Error("a link did not break");
  return story.reigns;
}

test("one link that stays broken deposes no leader", (t) => {
  for (const nodes of isLongForm ? [3, 4] : [4]) {
    for (const isOneWay of [false, true]) {
      const reigns = reignsWith([{ offset: 1, fromMs: 2_000, toMs: 10_000, isOneWay, isRefused: !isOneWay }], {
        nodes,
      });
      t.is(reigns.length, 1, `${nodes} nodes, one way: ${isOneWay}`);
    }
  }
});

const shortBreak = (offset: number, fromMs: number): Break => ({ offset, fromMs, toMs: fromMs + 300 });

if (isLongForm)
  test("short breaks of different links at different times do not add up", (t) => {
    t.is(reignsWith([shortBreak(1, 2_000), shortBreak(2, 2_000), shortBreak(3, 30_000)], { nodes: 4 }).length, 1);
  });

test("a leader whose links all close is replaced before an election timeout, also after an earlier break", (t) => {
  const options = { nodes: 4, electionTicksMin: 30, electionTicksMax: 31 };
  const all = [1, 2, 3].map((offset) => ({ offset, fromMs: 30_000, toMs: 32_000 }));
  const [, next] = reignsWith([shortBreak(1, 2_000), ...all], options);
  t.true(next !== undefined && next.atMs < 30_000 + 25 * calm.tickMs, JSON.stringify(next));
});

test("a leader whose address refuses all followers is replaced before its next heartbeat is due", (t) => {
  const all = [1, 2, 3].map((offset) => ({ offset, fromMs: 2_000, toMs: 4_000, isRefused: true }));
  const [, next] = reignsWith(all, { nodes: 4 });
  t.true(next !== undefined && next.atMs < 2_000 + calm.heartbeatTicks * calm.tickMs, JSON.stringify(next));
});

test("stopped and killed processes break no invariant, and a leader that stops is replaced within a few ticks", (t) => {
  const gapsMs: number[] = [];
  for (let seed = 1; seed <= 4; seed++) {
    const story = createStory();
    const adversary: Adversary = {
      ...nobody,
      start: ({ now }) => {
        story.clock = now;
        return {};
      },
    };
    const stopsMs: number[] = [];
    const stops: Invariant = {
      name: "Stops",
      onStep: (_, node, __, { kind }) => {
        if (kind === "stopping" && node.actors?.consensus.core.role.kind === "leader") stopsMs.push(story.clock());
      },
    };
    const options = { ...calm, faultMs: 10_000, crashEveryMs: 700, downMs: 100, processEnds: 1 };
    t.is(simulate({ seed, options, adversary, watch: [story.watch, stops] }).failure, undefined);
    for (const ms of stopsMs) gapsMs.push((story.reigns.find(({ atMs }) => atMs > ms)?.atMs ?? Number.NaN) - ms);
  }
  t.true(gapsMs.length >= 3 && gapsMs.every((ms) => ms < 4 * calm.tickMs), gapsMs.join());
});
