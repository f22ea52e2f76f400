/** Invariants of floods, in which narrow links are the only fault. Their bounds follow from the links' rates. */
import { splitHints } from "../../../wire/hints.ts";
import { payloadBytesMax } from "../../../wire/limits.ts";
import type { Body } from "../../../wire/types.ts";
import { openAny } from "../describe-frame.ts";
import { type NodeLinks, sharedMs } from "../node-links.ts";
import type { SimNode } from "../sim-node.ts";
import { broken, type Carried, type Invariant, key, type World } from "../world.ts";

const urgent: ReadonlySet<Body["$case"]> = new Set([
  "appendEntriesResponse",
  "commitVote",
  "ping",
  "timeout",
  "requestVote",
  "requestVoteResponse",
] as const);

export function floodInvariants(links: NodeLinks, now: () => number): Invariant[] {
  return [votesDoNotWait(links), nothingStaleIsSent(links, now), relaysAreBounded(now), floodFailsNoTerm(links)];
}

type Passed = { readonly passedMs: number; readonly bytes: number };

function bytesSince(history: readonly Passed[], sinceMs: number): number {
  const recent = history.slice(history.findLastIndex(({ passedMs }) => passedMs < sinceMs) + 1);
  return recent.reduce((sum, { bytes }) => sum + bytes, 0);
}

function bodyOf({ members }: World, { from, frame }: Carried): Body {
  const opened = openAny(splitHints(frame).envelope, members.cluster);
  if (!opened.ok) throw new Error(`node ${from.id} sends ${opened.reason}`);
  return opened.value.body;
}

/** Decided by the content, so that a sender which forgets to mark its bulk is noticed. */
function hasCommands(body: Body): boolean {
  if (body.$case === "appendEntries" || body.$case === "syncResponse") return body.value.entries.length > 0;
  return body.$case === "part" || body.$case === "relay";
}

/** An election timeout, and the time for so many bytes at an equal share of the sender's uplink and of the receiver's downlink. */
function waitMsMax({ options }: World, { rates }: NodeLinks, { from, to }: Carried, bytes: number): number {
  const upMs = sharedMs(options, rates[from.slot]?.up ?? 0, bytes);
  const downMs = sharedMs(options, rates[to.slot]?.down ?? 0, bytes);
  return Math.ceil(options.electionTicksMin * options.tickMs + upMs + downMs);
}

/** No vote, ping or message of an election waits an election timeout for commands. It does wait for earlier small frames to that peer. */
function votesDoNotWait(links: NodeLinks): Invariant {
  const name = "VotesDoNotWait";
  /** For each sender and receiver: the frames without commands. */
  const passed = new Map<string, Passed[]>();
  return {
    name,
    onCarried: (world, carried) => {
      const { from, to, frame, sentMs, passedMs } = carried;
      const body = bodyOf(world, carried);
      if (hasCommands(body)) return;
      const frames = passed.getOrInsert(key(from.id, to.id), []);
      frames.push({ passedMs, bytes: frame.length });
      if (!urgent.has(body.$case)) return;
      const msMax = waitMsMax(world, links, carried, bytesSince(frames, sentMs));
      if (passedMs - sentMs > msMax)
        broken(name, `${body.$case} of node ${from.id} for node ${to.id} waits in links for more than ${msMax} ms`);
    },
  };
}

/** No follower sends a part that has waited for an election timeout, and no leader its batches so long after their term. */
function nothingStaleIsSent(links: NodeLinks, now: () => number): Invariant {
  const name = "NothingStaleIsSent";
  /** For each node and term in which it has led: when it last did. */
  const ledUntilMs = new Map<string, number>();
  const neededUntilMs = (body: Body, { from, sentMs }: Carried): number | undefined => {
    if (body.$case !== "part" && body.$case !== "appendEntries") return undefined;
    if (body.value.leader !== from.id) return sentMs;
    return ledUntilMs.get(key(from.id, body.value.term));
  };
  return {
    name,
    onStep: (_, { id, actors }, actor) => {
      const core = actors?.consensus.core;
      if (actor === "consensus" && core?.role.kind === "leader") ledUntilMs.set(key(id, core.term), now());
    },
    onCarried: (world, carried) => {
      const { from, to, frame, sentMs, passedMs } = carried;
      const msMax = waitMsMax(world, links, carried, frame.length);
      if (passedMs - sentMs <= msMax) return;
      const body = bodyOf(world, carried);
      if (hasCommands(body) && passedMs - (neededUntilMs(body, carried) ?? passedMs) > msMax)
        broken(name, `${body.$case} of node ${from.id} reaches node ${to.id} over ${msMax} ms after it became stale`);
    },
  };
}

/** The smallest link window, the command that has waited longest, and two late ones that are shown. Twice that, since a command may go again. */
const relayedBytesMax = 2 * 4 * payloadBytesMax;

/** Within an election timeout and a term, a node relays little more than it has lately committed, however many clients it has. */
function relaysAreBounded(now: () => number): Invariant {
  const name = "RelaysAreBounded";
  /** By node and term. */
  const relayed = new Map<string, Passed[]>();
  const applied = new Map<SimNode, Passed[]>();
  return {
    name,
    onApply: (_, node, { length }) => applied.getOrInsert(node, []).push({ passedMs: now(), bytes: length }),
    onSign: ({ options }, node, body) => {
      // After the flood, the links widen, and a large window may outlast the commits that made it.
      if (body.$case !== "relay" || now() > options.faultMs) return;
      const relays = relayed.getOrInsert(key(node.id, node.actors?.consensus.core.term ?? 0), []);
      for (const { length } of body.value.commands) relays.push({ passedMs: now(), bytes: length });
      const timeoutMs = options.electionTicksMin * options.tickMs;
      const bytes = bytesSince(relays, now() - timeoutMs);
      const bytesMax = relayedBytesMax + bytesSince(applied.get(node) ?? [], now() - 2 * timeoutMs);
      if (bytes > bytesMax)
        broken(name, `node ${node.id} relays ${bytes} bytes in a timeout, ${bytesMax} are the most`);
    },
  };
}

/**
 * While all nodes run, no leader loses its term except by a planned hand-over, if the links are wide and it is not the slow node. They are
 * wide if the largest command passes within an election timeout at an equal share: clients can fill each of their connections.
 */
function floodFailsNoTerm(links: NodeLinks): Invariant {
  const name = "FloodFailsNoTerm";
  /** For each node that leads: its term, and how many terms it had seen fail before. */
  const leading = new Map<SimNode, { readonly term: number; readonly failed: number }>();
  let hasDeaths = false;
  const isWide = ({ options }: World, { slot }: SimNode): boolean =>
    slot !== links.slowSlot &&
    sharedMs(options, options.linkBitsPerSecond, payloadBytesMax) <= options.electionTicksMin * options.tickMs;
  return {
    name,
    onStep: (world, node, actor) => {
      if (actor !== "consensus" || node.actors === undefined) return;
      hasDeaths ||= world.nodes.some(({ life }) => life > 1);
      const { role, term, endedTerms } = node.actors.consensus.core;
      const led = leading.get(node);
      if (led !== undefined && endedTerms.failed > led.failed && !hasDeaths && isWide(world, node))
        broken(name, `term ${led.term} of node ${node.id} fails, although its link is wide enough`);
      if (role.kind === "leader") leading.set(node, { term, failed: endedTerms.failed });
      else if (term !== led?.term) leading.delete(node);
    },
  };
}
