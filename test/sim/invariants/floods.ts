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

export function floodInvariants(links: NodeLinks): Invariant[] {
  return [votesDoNotWait(links), partsExpire(links), floodFailsNoTerm(links)];
}

/** Decided by the content, so that a sender which forgets to mark its bulk is noticed. */
function kindOf({ members }: World, { from, frame }: Carried): Body["$case"] | "passed part" | "other bulk" {
  const opened = openAny(splitHints(frame).envelope, members.cluster);
  if (!opened.ok) throw new Error(`node ${from.id} sends ${opened.reason}`);
  const { body, signer } = opened.value;
  if (body.$case === "part" && signer !== from.id) return "passed part";
  const hasFetchedEntries = body.$case === "syncResponse" && body.value.entries.length > 0;
  return hasFetchedEntries || body.$case === "relay" ? "other bulk" : body.$case;
}

/** An election timeout, and the time for so many bytes at an equal share of the sender's uplink and of the receiver's downlink. */
function waitMsMax({ options }: World, { rates }: NodeLinks, { from, to }: Carried, bytes: number): number {
  const upMs = sharedMs(options, rates[from.slot]?.up ?? 0, bytes);
  const downMs = sharedMs(options, rates[to.slot]?.down ?? 0, bytes);
  return Math.ceil(options.electionTicksMin * options.tickMs + upMs + downMs);
}

/** No vote, ping or message of an election waits an election timeout for bulk. It does wait for its sender's other frames to that peer. */
function votesDoNotWait(links: NodeLinks): Invariant {
  const name = "VotesDoNotWait";
  /** For each sender and receiver: all frames but bulk. */
  const passed = new Map<string, { readonly passedMs: number; readonly bytes: number }[]>();
  return {
    name,
    onCarried: (world, carried) => {
      const { from, to, frame, sentMs, passedMs } = carried;
      const kind = kindOf(world, carried);
      if (kind === "passed part" || kind === "other bulk") return;
      const frames = passed.getOrInsert(key(from.id, to.id), []);
      frames.push({ passedMs, bytes: frame.length });
      if (!urgent.has(kind)) return;
      const ahead = frames.slice(frames.findLastIndex((earlier) => earlier.passedMs < sentMs) + 1);
      const bytesAhead = ahead.reduce((sum, { bytes }) => sum + bytes, 0);
      const msMax = waitMsMax(world, links, carried, bytesAhead);
      if (passedMs - sentMs > msMax)
        broken(name, `${kind} of node ${from.id} for node ${to.id} waits in links for more than ${msMax} ms`);
    },
  };
}

/** A follower sends no part that has waited for an election timeout: by then nobody needs it. */
function partsExpire(links: NodeLinks): Invariant {
  const name = "PartsExpire";
  return {
    name,
    onCarried: (world, carried) => {
      const { from, to, frame, sentMs, passedMs } = carried;
      const msMax = waitMsMax(world, links, carried, frame.length);
      if (passedMs - sentMs > msMax && kindOf(world, carried) === "passed part")
        broken(name, `a part of node ${from.id} reaches node ${to.id} after more than ${msMax} ms`);
    },
  };
}

/**
 * While all nodes run, no leader with a wide link loses its term, except by a planned hand-over. A link is wide if it carries a copy of the
 * largest command for each node within half an election timeout, which is what the link window allows for a round.
 */
function floodFailsNoTerm(links: NodeLinks): Invariant {
  const name = "FloodFailsNoTerm";
  /** For each node that leads: its term, and how many terms it had seen fail before. */
  const leading = new Map<SimNode, { readonly term: number; readonly failed: number }>();
  let hasDeaths = false;
  const isWide = ({ options }: World, { slot }: SimNode): boolean => {
    const roundMs = (8000 * options.nodes * payloadBytesMax) / options.linkBitsPerSecond;
    return slot !== links.slowSlot && roundMs <= (options.electionTicksMin * options.tickMs) / 2;
  };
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
