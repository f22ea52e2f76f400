/**
 * Decides which answers a client believes. A request is settled when f+1 validators have sent the same index and outcome, since one of
 * them is honest. A result counts only for the command that it names. Pure, and accepts any bytes.
 *
 * In    frames, with the validator whose connection brought them
 * Out   agreements; the leader that each validator names
 * Owns  the counts of refused frames, by reason
 * Rule  docs/internals/requests.md, Clients
 */

import { leaderIn, trailerOf } from "../../wire/answer-trailer.ts";
import { busyPathBytes, rootOf } from "../../wire/answer-tree.ts";
import { type Hash, leafHash } from "../../wire/chain.ts";
import { claimIn, type ReadAnswer } from "../../wire/claim.ts";
import { open } from "../../wire/envelope.ts";
import { splitHints } from "../../wire/hints.ts";
import { faultyMax } from "../../wire/quorum.ts";
import type { Refusal } from "../../wire/refusal.ts";
import { createResponseReader, type ResponseReader } from "../../wire/response-reader.ts";
import { shortClaimIn } from "../../wire/short-answers.ts";
import { digestInput } from "../../wire/signature-input.ts";
import {
  type ClientId,
  type Digest,
  type LogIndex,
  type NodeId,
  type RequestId,
  type Result,
  sameBytes,
} from "../../wire/types.ts";
import { type Claim, dropRequest, type Pending, type Request } from "./pending.ts";
import { isRootSigned, type SignedRoots } from "./signed-roots.ts";

/** Whether a signature over a message was made with this key. */
type Verify = (signature: Uint8Array, message: Uint8Array, publicKey: Uint8Array) => boolean;

export type MatchingConfig = {
  readonly cluster: Digest;
  /** Undefined if no answer counts: the caller learns in another way what became of its commands. */
  readonly client: ClientId | undefined;
  /** Public keys of the present validators. */
  readonly validators: ReadonlyMap<NodeId, Uint8Array>;
  readonly verify: Verify;
  /** SHA-256. */
  readonly hash: Hash;
  /** Without it, answers with a path are refused: their reader has not asked for them. */
  readonly roots?: SignedRoots;
  /** Agreements have the signed answers, for someone who checks them again. */
  readonly keepsAnswers?: boolean;
};

/** A settled request. */
export type Agreement = {
  readonly request: RequestId;
  /** 0 if the command is refused. */
  readonly index: LogIndex;
  readonly refusal: Refusal | undefined;
  /** In memory of its own. */
  readonly outcome: Uint8Array;
  /** The validators that agree, in the order of their answers. */
  readonly nodes: readonly NodeId[];
  /** Their signed answers, with `keepsAnswers`. */
  readonly answers: readonly Uint8Array[];
  /** Milliseconds, on the caller's clock. */
  readonly firstSentAt: number;
};

export type Matching = {
  readonly config: MatchingConfig;
  readonly pending: Pending;
  readonly reader: ResponseReader;
  /** Equal answers that settle a request: f+1. */
  agreeing: number;
  /** Frames refused whole, by reason. */
  readonly rejected: Map<string, number>;
  /** Results for requests that were already settled or cancelled, by validator. */
  readonly late: Map<NodeId, number>;
  /** Results that differ from the agreed one, or from the validator's own earlier one: it lies or is broken. */
  readonly disagreed: Map<NodeId, number>;
  /** The leader that each validator has named last, in a signed answer. */
  readonly named: Map<NodeId, NodeId | undefined>;
  /** Whether the last valid answer shared its signature with many others. */
  isBusy: boolean;
};

export function createMatching(
  config: MatchingConfig,
  pending: Pending,
  named: Matching["named"] = new Map(),
): Matching {
  const agreeing = faultyMax(config.validators.size) + 1;
  const reader = createResponseReader(config.cluster);
  const counts = { rejected: new Map(), late: new Map(), disagreed: new Map() };
  return { config, pending, reader, agreeing, ...counts, named, isBusy: false };
}

/** The validators have changed: forgets what the earlier ones claimed. The requests have to be sent again. */
export function forgetClaims(matching: Matching): void {
  matching.agreeing = faultyMax(matching.config.validators.size) + 1;
  for (const { claims } of matching.pending.requests.values()) claims.length = 0;
}

/** Checks one frame that came on the connection to `from`; returns the requests that it settled. Only `keepsAnswers` keeps the frame. */
export function matchFrame(matching: Matching, from: NodeId, received: Uint8Array): Agreement[] {
  const { reader, pending, config } = matching;
  const { envelope: frame, hints: path } = config.roots === undefined ? { envelope: received } : splitHints(received);
  const flaw = reader.read(frame) ? flawOfAnswer(matching, from) : flawOfOther(config, frame);
  if (flaw !== undefined) {
    count(matching.rejected, flaw);
    return [];
  }
  const trailer = trailerOf(reader, frame);
  const rows = trailer === undefined ? reader.count : reader.count - 1;
  const leader = trailer && leaderIn(trailer);
  // Every request gets several late answers. Unless one names another leader, it changes nothing: skip the signature check.
  if (!answersAny(reader, pending) && leader === matching.named.get(from)) {
    count(matching.late, from, rows);
    return [];
  }
  if (!isSigned(matching, from, frame, path)) {
    count(matching.rejected, "invalid signature");
    return [];
  }
  matching.named.set(from, leader);
  matching.isBusy = (path?.length ?? 0) >= busyPathBytes;
  const agreements: Agreement[] = [];
  const answer = { reader, frame, trailer };
  for (let row = 0; row < rows; row++) {
    const request = pending.requests.get(reader.requests[row] as RequestId);
    if (request === undefined) {
      count(matching.late, from);
      continue;
    }
    const agreement = addResult(matching, from, request, answer, row);
    if (agreement !== undefined) agreements.push(agreement);
  }
  return agreements;
}

function flawOfAnswer({ reader, config }: Matching, from: NodeId): string | undefined {
  if (reader.node !== from) return "answer of another validator than the one dialed";
  if (reader.client !== config.client) return "answer to another client";
  return config.validators.has(from) ? undefined : "not a validator";
}

/** Why a frame is not an answer with results. */
function flawOfOther({ cluster }: MatchingConfig, frame: Uint8Array): string {
  const opened = open(frame, cluster);
  if (!opened.ok) return opened.reason;
  return opened.value.body.$case === "commandResponse" ? "answer without results" : "not an answer";
}

function answersAny({ count: rows, requests }: ResponseReader, pending: Pending): boolean {
  for (let row = 0; row < rows; row++) if (pending.requests.has(requests[row] as RequestId)) return true;
  return false;
}

function isSigned(
  { config, reader }: Matching,
  from: NodeId,
  frame: Uint8Array,
  path: Uint8Array | undefined,
): boolean {
  const { verify, hash, validators, roots } = config;
  const key = validators.get(from);
  if (key === undefined) return false;
  const isValid = (digest: Uint8Array): boolean =>
    verify(frame.subarray(reader.signatureStart, reader.signatureStart + 64), digestInput(digest), key);
  const leaf = hash(frame.subarray(reader.signedStart, reader.signedEnd));
  if (path === undefined || roots === undefined) return isValid(leaf);
  const root = rootOf(hash, leaf, path);
  return root !== undefined && isRootSigned(roots, root, key, () => isValid(root));
}

function addResult(
  matching: Matching,
  from: NodeId,
  request: Request,
  answer: ReadAnswer,
  row: number,
): Agreement | undefined {
  const { hash, keepsAnswers } = matching.config;
  if (request.isDraft) return undefined;
  request.leaf ??= leafHash(hash, request.command);
  const result = (request.isShort ? shortClaimIn : claimIn)(answer, row, request.leaf);
  if (result === undefined) return undefined;
  const short = result.outcome.length <= keptBytesMax;
  // Short outcomes are kept and compared as they are: cheaper than a hash.
  const fingerprint = short ? result.outcome : hash(result.outcome);
  const claim = claimOf(request, result, fingerprint);
  for (const { nodes } of request.claims) {
    if (!nodes.includes(from)) continue;
    if (claim?.nodes !== nodes) count(matching.disagreed, from);
    return undefined;
  }
  // A copy: a view would keep the whole frame alive.
  const agreed = claim ?? addClaim(request, result, short ? fingerprint.slice() : fingerprint);
  agreed.nodes.push(from);
  if (keepsAnswers === true) agreed.frames.push(answer.frame);
  if (agreed.nodes.length < matching.agreeing) return undefined;
  const id = answer.reader.requests[row] as RequestId;
  dropRequest(matching.pending, id);
  if (request.claims.length > 1) countDisagreed(matching, request, agreed);
  const outcome = short ? agreed.fingerprint : result.outcome.slice();
  return {
    request: id,
    index: result.index,
    refusal: result.refusal,
    outcome,
    nodes: agreed.nodes,
    answers: agreed.frames,
    firstSentAt: request.firstSentAt,
  };
}

/** Outcomes up to this length are kept until enough validators have sent them, longer ones as a hash: a liar must not fill the memory. */
const keptBytesMax = 1024;

type Said = Pick<Result, "index" | "outcome">;

function claimOf(request: Request, { index, outcome }: Said, fingerprint: Uint8Array): Claim | undefined {
  for (const claim of request.claims) {
    const { index: claimed, outcomeBytes } = claim;
    if (claimed === index && outcomeBytes === outcome.length && sameBytes(claim.fingerprint, fingerprint)) return claim;
  }
  return undefined;
}

function addClaim(request: Request, { index, outcome }: Said, fingerprint: Uint8Array): Claim {
  const claim: Claim = { index, outcomeBytes: outcome.length, fingerprint, nodes: [], frames: [] };
  request.claims.push(claim);
  return claim;
}

function countDisagreed(matching: Matching, request: Request, agreed: Claim): void {
  for (const claim of request.claims) {
    if (claim !== agreed) for (const node of claim.nodes) count(matching.disagreed, node);
  }
}

function count<Key>(counts: Map<Key, number>, key: Key, by = 1): void {
  counts.set(key, (counts.get(key) ?? 0) + by);
}
