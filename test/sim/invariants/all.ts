/**
 * All invariants of a run.
 *
 * Rows of the catalogue that none of them checks, and why:
 *
 * | row | why not |
 * |---|---|
 * | I25 DomainSeparation, I54 CanonicalCodec | facts about bytes, not about runs: test/wire |
 * | I26 VerifierAgreement, I27 CacheSound | all engines give one verdict in test/pools; there is no cache of verdicts |
 * | I28 NonMemberInert | liars send as strangers; whatever came of it would break another invariant |
 * | I29 ClockIndependence | every run has drifting, jumping and stopping clocks |
 * | I44 DeterministicCost | gas is the same in both evaluators: test/hopper/run |
 * | I47 ReadFresh | a question is a command like others: RealTimeOrder |
 * | I50 Accountable, I51 HaltNotDiverge | need more than f liars |
 * | I52 InputTotality | the simulator itself: an honest actor that throws ends the run as `NoThrow` |
 */

import type { Invariant } from "../world.ts";
import {
  answeredIsForever,
  clientOrder,
  neverIsTrue,
  realTimeOrder,
  repliesAgree,
  replyBacked,
  stateMachineSafety,
} from "./answers.ts";
import { bounded, fitsAFrame, logBounds } from "./bounds.ts";
import { authentic, certificateSound, certificateUnique, noFraming, termProofKept } from "./certificates.ts";
import { nothingBehindAChange, oneSuccessor, proofsKept, votesAtHome } from "./changes.ts";
import { committedIsDurable, durableBeforeSent, replayedFromGenesis } from "./durability.ts";
import {
  agreementOnCommit,
  commitInOwnTerm,
  createChainBook,
  hashChain,
  leaderAppendOnly,
  lockChainKept,
} from "./log.ts";
import { jumpsHeldBack, rootsAgree, timeIsRight, timeNeverFalls } from "./reports.ts";
import { promisesKept, stateKept } from "./snapshots.ts";
import { backedByVotes, electionSafety, oneChainPerTermAck, oneVotePerTerm } from "./votes.ts";

export function allInvariants(): Invariant[] {
  const chains = createChainBook();
  return [
    agreementOnCommit(),
    logBounds(),
    hashChain(chains),
    lockChainKept(),
    certificateUnique(),
    certificateSound(),
    termProofKept(),
    authentic(),
    backedByVotes(),
    commitInOwnTerm(),
    committedIsDurable(),
    oneVotePerTerm(),
    oneChainPerTermAck(chains),
    durableBeforeSent(),
    electionSafety(),
    leaderAppendOnly(),
    stateMachineSafety(),
    repliesAgree(),
    replyBacked(),
    neverIsTrue(),
    noFraming(),
    nothingBehindAChange(),
    oneSuccessor(),
    votesAtHome(),
    proofsKept(),
    stateKept(),
    promisesKept(),
    bounded(),
    fitsAFrame(),
    realTimeOrder(),
    clientOrder(),
    rootsAgree(),
    timeNeverFalls(),
    timeIsRight(),
    jumpsHeldBack(),
    answeredIsForever(),
    replayedFromGenesis(),
  ];
}
