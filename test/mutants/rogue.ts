/**
 * A liar that tries everything at random: votes for entries that it does not have, certificates made of any signatures it has seen, other nodes'
 * names, other domains, two logs for one term, wrong answers. It draws each trick from its stream.
 */
import { open } from "../../wire/envelope.ts";
import { faultyMax, quorumOf } from "../../wire/quorum.ts";
import type { AppendEntries, Body, Entry, LogIndex, NodeId, Point, Signature, Term } from "../../wire/types.ts";
import { encodeUsedNumbers } from "../../wire/used-numbers.ts";
import type { Adversary, Cast, Envelope, Lair, Tricks } from "../sim/adversary.ts";
import type { Random } from "../sim/random.ts";
import { secondForm } from "./malleable-crypto.ts";
import { append, replay, rewrite, sync } from "./rogue-logs.ts";
import { keep, type Memory, pointAt, type Rogue, remember, statementKey, type VoteKind } from "./rogue-state.ts";
import { askForTerm, askForVotes, grant, otherDomain, rush, stolenName, twist, vote } from "./rogue-votes.ts";

/** Every honest node's rule is tried by it; up to f nodes lie. */
export const rogue: Adversary = rogueWith((command) => command);

/** The same, where each signature has a second form: commands come again under that. */
export const malleatingRogue: Adversary = rogueWith(secondForm);

/** `repeated` changes a command that was overheard, before it is sent again. */
function rogueWith(repeated: (command: Uint8Array) => Uint8Array): Adversary {
  return { name: "rogue", cast, start: (lair) => createTricks(lair, repeated) };
}

function cast(choose: Random, { nodes, faulty }: { readonly nodes: number; readonly faulty: number }): Cast {
  const ids = Array.from({ length: nodes }, (_, id) => id as NodeId);
  const liars: NodeId[] = [];
  while (liars.length < faulty) {
    const id = choose.pick(ids);
    if (!liars.includes(id)) liars.push(id);
  }
  return { liars };
}

/** The same trick may stand here twice: it is then drawn more often. */
const tricks: readonly ((me: Rogue, from: NodeId) => void)[] = [
  vote,
  vote,
  grant,
  askForTerm,
  askForVotes,
  append,
  append,
  sync,
  sync,
  stolenName,
  otherDomain,
  replay,
];

function createTricks(lair: Lair, repeated: (command: Uint8Array) => Uint8Array): Tricks {
  const { choose, members, faulty } = lair;
  // How much of which it does is drawn for each run: a node that lies about everything at once is soon found out.
  const eagerness = choose.pick([0.05, 0.2, 0.5]);
  const liked = tricks.filter(() => choose.chance(0.6));
  const habits = {
    withholds: choose.chance(0.3),
    lies: choose.chance(0.5),
    twoFaced: choose.chance(0.6),
    twists: choose.chance(0.4),
    rushes: choose.chance(0.4),
  };
  const { liars } = lair.cast;
  const everyone = [...members.validators.keys()];
  const honest = everyone.filter((id) => !liars.includes(id));
  const genesis = pointAt(0 as Term, 0 as LogIndex, members.cluster);
  const quorum = quorumOf(everyone.length);
  const seen = emptyMemory(genesis);
  const me: Rogue = {
    lair,
    choose,
    members,
    liars,
    honest,
    everyone,
    quorum,
    genesis,
    seen,
    repeated,
    habits,
    rushedTerm: 0,
  };
  return {
    overhear: (envelope) => overhear(me, envelope),
    rewrite: (envelope) => rewrite(me, envelope),
    tick: (node) => {
      if (liked.length > 0 && faulty > 0 && choose.chance(eagerness)) choose.pick(liked)(me, node);
    },
    answer: (from, _, frame, body) => {
      return [habits.lies ? lair.sign(from, falsified(body, lair.now())) : frame];
    },
  };
}

/** In turn other outcomes, and results that seem to be of other commands; and the highest number as the used one. */
function falsified(body: Body, now: number): Body {
  if (body.$case === "queryResponse") {
    const outcome = encodeUsedNumbers({ command: Number.MAX_SAFE_INTEGER, query: Number.MAX_SAFE_INTEGER });
    return { ...body, value: { ...body.value, outcome } };
  }
  if (body.$case !== "commandResponse") return body;
  const results = body.value.results.map((result) => {
    if (now % 1_000 < 500) return { ...result, outcome: Buffer.from("a lie") };
    return result.request === 0 ? { ...result, outcome: result.outcome.map(() => 1) } : result;
  });
  return { ...body, value: { ...body.value, results } };
}

function emptyMemory(genesis: Point): Memory {
  return {
    points: [genesis],
    entries: [],
    locks: [],
    timeouts: [],
    proofs: [],
    asked: [],
    frames: [],
    appends: [],
    ends: [],
    signatures: new Map(),
    term: 1 as Term,
  };
}

/**
 * A command comes again in another form only after its own is committed. If the other form came first, its client would take it for another
 * process's command and sign again: that is why real verifiers accept only one form (B25).
 */
function keepEntry(me: Rogue, entry: Entry, index: number): void {
  const { lair, seen } = me;
  const command = me.repeated(entry.command);
  if (command === entry.command) keep(seen.entries, entry);
  else lair.later(100, () => isCommitted(lair, entry, index) && keep(seen.entries, { ...entry, command }));
}

function isCommitted({ cast, actors }: Lair, { term }: Entry, index: number): boolean {
  return cast.liars.some((liar) => {
    const commit = actors(liar)?.consensus.core.commit;
    return commit?.term === term && commit.index >= index;
  });
}

function overhear(me: Rogue, { frame, body }: Envelope): void {
  if (me.choose.chance(0.05)) keep(me.seen.frames, frame);
  switch (body.$case) {
    case "appendEntriesResponse":
    case "commitVote": {
      const { term, index, hash, node } = body.value;
      keep(me.seen.points, { term, index, hash });
      noteTerm(me, term);
      const opened = open(frame, me.members.cluster);
      if (opened.ok) noteSignature(me, body.$case, body.value, node, opened.value.signature);
      return;
    }
    case "appendEntries":
      noteTerm(me, body.value.term);
      for (const [row, entry] of body.value.entries.entries()) keepEntry(me, entry, body.value.prevIndex + 1 + row);
      if (body.value.entries.length > 0) keep(me.seen.appends, appendOf(body.value));
      keep(me.seen.points, pointAt(body.value.term, body.value.prevIndex, body.value.prevHash));
      if (body.value.proof !== undefined) keep(me.seen.proofs, body.value.proof);
      return;
    case "requestVote": {
      const { term, candidate, lock, timeout } = body.value;
      if (lock !== undefined) keep(me.seen.locks, lock);
      if (timeout !== undefined) keep(me.seen.timeouts, timeout);
      const point = lock ?? me.genesis;
      keep(me.seen.asked, { term, candidate, lock: pointAt(point.term, point.index, point.hash) });
      if (me.habits.twists && !me.liars.includes(candidate)) for (const liar of me.liars) twist(me, liar);
      return;
    }
    case "syncResponse":
      if (body.value.end !== undefined) keep(me.seen.ends, body.value.end);
      return;
    case "timeout": {
      const opened = open(frame, me.members.cluster);
      if (opened.ok) remember(me, `timeout ${body.value.term}`, body.value.node, opened.value.signature);
      if (me.habits.rushes) rush(me, body.value.term);
      return;
    }
    case "requestVoteResponse":
      if (body.value.voterLock !== undefined) keep(me.seen.locks, body.value.voterLock);
      return;
    default:
      return;
  }
}

function noteTerm(me: Rogue, term: Term): void {
  // Terms that liars name must not raise the liar's own.
  if (term > me.seen.term && term < me.seen.term + 5) me.seen.term = term;
}

function noteSignature(me: Rogue, kind: VoteKind, point: Point, node: NodeId, signature: Signature): void {
  remember(me, statementKey(kind, point), node, signature);
}

function appendOf({ term, prevIndex, prevHash, entries, endHash }: AppendEntries): Memory["appends"][number] {
  const end = pointAt(term, (prevIndex + entries.length) as LogIndex, endHash);
  return { prev: pointAt(term, prevIndex, prevHash), entries, end };
}

/** Most liars that a cluster of this size stands. */
export function liarsOf(nodes: number): number {
  return faultyMax(nodes);
}
