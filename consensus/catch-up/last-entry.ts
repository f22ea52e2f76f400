/** The last one of committed entries, which may be a change of the configuration: its certificate proves it. */

import { commandAt, digestAt } from "../../wire/entries.ts";
import type { ConfigurationProof, Digest, Term } from "../../wire/types.ts";
import type { LearnerEffect } from "./learner.ts";

type Committed = Extract<LearnerEffect, { kind: "committed" }>;

/** In the form of a proof. `hashBefore` is the chain hash before the first of these entries. */
export function lastEntry({ segments, certificate: commit }: Committed, hashBefore: Digest): ConfigurationProof {
  const last = segments.at(-1);
  if (last === undefined) throw new Error("assert: a commit without entries");
  const { entries, hashes } = last;
  const row = entries.count - 1;
  const earlier = segments.at(-2);
  const ofEarlier = earlier === undefined ? hashBefore : digestAt(earlier.hashes, earlier.entries.count - 1);
  const prevHash = row > 0 ? digestAt(hashes, row - 1) : ofEarlier;
  const entry = { term: (entries.terms[row] ?? 0) as Term, command: commandAt(entries, row).slice() };
  return { prevHash: prevHash.slice() as Digest, entry, commit };
}
