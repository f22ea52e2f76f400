/** Learners, snapshot transfer and pruning. Nodes prune often and stay down for long, so that they need snapshots. */
import { calm, type Options } from "../../sim/options.ts";
import type { Mutant } from "../mutant.ts";

const pruning: Partial<Options> = {
  nodes: 4,
  commands: 40,
  checkpointEvery: 12,
  keepEntries: 1,
  changeEveryMs: 0,
  crashEveryMs: 1_500,
  downMs: 3_000,
  coreOnly: false,
};
const laggingStandbys: Partial<Options> = {
  nodes: 1,
  commands: 190,
  faultMs: 6_000,
  changeEveryMs: 2_500,
  checkpointEvery: 12,
  keepEntries: 1,
  readyStallMs: 1_200,
};
const inLogBase = { liars: false, options: pruning, file: "consensus/catch-up/log-base.ts" } as const;

export const catchUpMutants: readonly Mutant[] = [
  {
    name: "snapshot-of-f-validators",
    breaks: "a node trusts a snapshot that only f validators offer",
    file: "consensus/catch-up/offers.ts",
    find: "return holders.length > faultyIn(trusted);",
    replace: "return holders.length >= faultyIn(trusted);",
    liars: false,
    options: { ...pruning, sourceLie: "a made-up snapshot" },
  },
  {
    name: "new-validators-stay-behind",
    breaks: "new validators that all lack pruned entries refuse the snapshots of the validators before them",
    file: "consensus/catch-up/offers.ts",
    find: "(newest.before ?? newest)",
    replace: "newest",
    liars: false,
    options: { ...calm, ...laggingStandbys },
  },
  {
    name: "snapshot-chunk-not-hashed",
    breaks: "a node stores a chunk of a snapshot without checking its hash",
    file: "consensus/catch-up/transfer.ts",
    find: "!sameBytes(config.hash(content), hashOfChunk(chosen.manifest, chunk))",
    replace: "false",
    liars: false,
    options: { ...pruning, sourceLie: "false chunks" },
  },
  {
    ...inLogBase,
    name: "snapshot-forgets-vote",
    breaks: "a node forgets its vote when it installs a snapshot",
    find: "{ base, proofs: later }",
    replace: "{ base, proofs: later, vote: undefined }",
  },
  {
    ...inLogBase,
    name: "snapshot-forgets-lock",
    breaks: "a node forgets its lock when it installs a snapshot",
    find: "{ base, proofs: later }",
    replace: "{ base, proofs: later, lock: undefined }",
  },
  {
    ...inLogBase,
    name: "pruned-above-snapshot",
    breaks: "a node prunes entries above its agreed checkpoint",
    find: "Math.min(checkpoint, commitIndex - keepEntries)",
    replace: "(commitIndex - keepEntries)",
  },
  {
    name: "foreign-log-learned",
    breaks: "a learner accepts entries that old keys have signed, although present validators confirm another change",
    file: "consensus/catch-up/session.ts",
    find: "isForeign(session, answer.value.header.commit)",
    replace: "false",
    liars: false,
    options: { nodes: 4, changeEveryMs: 250, coreOnly: false, sourceLie: "a log of old keys" },
  },
];
