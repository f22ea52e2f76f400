/** Puts the queued answers of all clients into mail for the sender, which signs each piece of mail once. */

import { copyInto, sharedMemory } from "../../pools/shared-memory.ts";
import { answersPerTreeMax } from "../../wire/answer-tree.ts";
import { slabPiece } from "../../wire/slab.ts";
import type { ClientId } from "../../wire/types.ts";
import { answerBytesMax, type ResultsKept, type Run, removeAnswers } from "./results-kept.ts";

/** Answers to clients. Answer i is for `clients[i]`, and its results, in their wire form, end at `ends[i]` in `results`. */
export type Answers = {
  readonly clients: readonly ClientId[];
  readonly ends: readonly number[];
  readonly results: Uint8Array;
  /** For each answer, the tags of its results' commands. */
  readonly tags: readonly (readonly number[])[];
};

type Gathered = {
  readonly clients: ClientId[];
  readonly ends: number[];
  readonly tags: number[][];
  readonly runs: Run[];
  bytes: number;
};

/** Memory that threads share is posted without a copy, but below this size it costs more than the copy. */
const sharedBytesMin: number = 64 * 1024;

/** Removes the queued answers of these clients. Those of one client keep their order. */
export function collectAnswers(owed: ReadonlyMap<ClientId, ResultsKept>, isSenderNear = false): Answers[] {
  const all: Gathered[] = [];
  for (const [client, kept] of owed) {
    for (const { runs, bytes } of removeAnswers(kept)) {
      let last = all.at(-1);
      if (last === undefined || last.clients.length === answersPerTreeMax || last.bytes + bytes > answerBytesMax) {
        last = { clients: [], ends: [], tags: [], runs: [], bytes: 0 };
        all.push(last);
      }
      last.bytes += bytes;
      last.clients.push(client);
      last.ends.push(last.bytes);
      const tags: number[] = [];
      for (const run of runs) {
        last.runs.push(run);
        for (const tag of run.tags) tags.push(tag);
      }
      last.tags.push(tags);
    }
  }
  return all.map(({ clients, ends, tags, runs, bytes }) => ({
    clients,
    ends,
    tags,
    results: joined(runs, bytes, isSenderNear),
  }));
}

function joined(runs: readonly Run[], bytes: number, isSenderNear: boolean): Uint8Array {
  const results = isSenderNear
    ? slabPiece(bytes)
    : new Uint8Array(bytes < sharedBytesMin ? new ArrayBuffer(bytes) : sharedMemory(bytes));
  let at = 0;
  for (const { chunk, start, end } of runs) {
    copyInto(results, at, chunk.subarray(start, end));
    at += end - start;
  }
  return results;
}
