/** Further messages that the liar can sign: any entries anywhere, and questions and answers that nobody expects. */
import type { Event } from "../../consensus/protocol.ts";
import type { State } from "../../consensus/state.ts";
import { lastHash, lastIndex } from "../../consensus/tail.ts";
import { sliceEntries } from "../../wire/entries.ts";
import type { Digest, ElectionProof, LogIndex, Point, Term } from "../../wire/types.ts";
import { entriesBetween } from "./chains.ts";
import {
  certificateOf,
  commands,
  endorsements,
  extend,
  genesis,
  hex,
  isCertified,
  type Known,
  liar,
  noEntries,
  signature,
  type World,
} from "./world.ts";

type Forged = { readonly text: string; readonly event: Event };

const frame = new Uint8Array(0);

export function forgedFor(core: State, { said }: World, known: Known, indexMax: number): readonly Forged[] {
  const votes = [...said.votes.values()];
  const own = { term: core.term, index: lastIndex(core.tail), hash: lastHash(core.tail) };
  const signed = [own, ...votes.map(({ point }) => point), genesis];
  const points = [...new Map(signed.map((point) => [hex(point.hash), point])).values()];
  const forged = points.flatMap((point) => questionsAbout(core, point));
  for (const { term, candidate, lock, signers } of said.grants.values()) {
    if (candidate !== liar || !isCertified(signers) || term < core.term) continue;
    const proof = { term, leader: liar, lock, endorsements };
    for (const prev of points) forged.push(...cachedAppends(known, proof, prev, indexMax));
    forged.push({ text: `an unsigned entry in t${term}`, event: { kind: "invalidAppend", leader: liar, term, frame } });
  }
  for (const { kind, point, signers } of votes) {
    if (isCertified(signers))
      forged.push(...answersWith(known, kind === "C" ? "commit" : "replication", point, points));
  }
  const value = { term: Math.max(1, core.term) as Term, node: liar };
  return [...forged, { text: "a late TO", event: { kind: "timeout", value, signature } }];
}

function questionsAbout({ term, lock }: State, { index, hash }: Point): Forged[] {
  const nack = { term, node: liar, lastIndex: index, lastHash: hash, commitIndex: index };
  const request = { node: liar, fromIndex: (index + 1) as LogIndex, want: lock };
  return [
    { text: `NACK of the liar at ${hex(hash)}`, event: { kind: "nack", value: nack } },
    { text: `SYNC? of the liar behind ${hex(hash)}`, event: { kind: "syncRequest", value: request } },
  ];
}

/** A true certificate behind any chain, whole or without its last entry. */
function answersWith(
  known: Known,
  $case: "commit" | "replication",
  certified: Point,
  ends: readonly Point[],
): Forged[] {
  const end = { $case, value: certificateOf(certified) };
  const header = { node: liar, prevIndex: genesis.index, prevHash: genesis.hash, end };
  return ends.flatMap(({ hash }) => {
    const whole = entriesBetween(known, genesis.hash, hash);
    if (whole === undefined) return [];
    return [whole, sliceEntries(whole, 0, whole.count - 1)].map((entries): Forged => {
      const text = `forged SYNC of ${entries.count} towards ${hex(hash)}, ${$case} t${certified.term} ${hex(certified.hash)}`;
      return { text, event: { kind: "syncResponse", header, entries } };
    });
  });
}

const appendsBySearch = new WeakMap<Known, Map<string, readonly Forged[]>>();

function cachedAppends(known: Known, proof: ElectionProof, prev: Point, indexMax: number): readonly Forged[] {
  const cache = appendsBySearch.get(known) ?? new Map<string, readonly Forged[]>();
  appendsBySearch.set(known, cache);
  const { lock = genesis, term } = proof;
  const name = `AE t${term} of the liar, elected at t${lock.term} ${hex(lock.hash)}, behind ${hex(prev.hash)}`;
  const appends = cache.get(name) ?? appendsBehind(known, name, proof, prev, indexMax);
  cache.set(name, appends);
  return appends;
}

/** Every sequence of commands that fits, as entries of any one term; one AE with a wrong end, and one without proof. */
function appendsBehind(known: Known, name: string, proof: ElectionProof, prev: Point, indexMax: number): Forged[] {
  const bare = { term: proof.term, leader: liar, prevIndex: prev.index, prevHash: prev.hash };
  const appendTo = (endHash: Digest, shown: ElectionProof | undefined): Forged => {
    const entries = entriesBetween(known, prev.hash, endHash) ?? noEntries;
    const event: Event = { kind: "appendEntries", header: { ...bare, endHash, proof: shown }, entries, frame };
    return { text: `${name} to ${hex(endHash)}${shown === undefined ? ", without proof" : ""}`, event };
  };
  const appends = [
    appendTo(prev.hash, proof),
    appendTo(prev.hash, undefined),
    appendTo(new Uint8Array(32) as Digest, proof),
  ];
  for (let term = 1; term <= proof.term; term++) {
    let ends = [prev.hash];
    for (let index: number = prev.index; index < indexMax; index++) {
      ends = ends.flatMap((hash) => commands.map((_, command) => extend(known, hash, index, command, term as Term)));
      appends.push(...ends.map((hash) => appendTo(hash, proof)));
    }
  }
  return appends;
}
