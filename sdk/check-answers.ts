/**
 * Checks a command's result by the signatures of f+1 validators, one of which is honest. Then it does not matter who passed the answers
 * on. Source: docs/clients/other-languages.md.
 *
 * One answer has the results of many commands, so each validator's last answer is remembered, and its signature is checked once.
 * Gain: with 64 calls in flight, a signer needs 0.5 to 0.6 times its processor time. Test: test/sdk/check-answers.test.ts
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { base64 } from "@scure/base";
import { typedOutcome } from "../state-machine/typed-outcome.ts";
import { trailerOf } from "../wire/answer-trailer.ts";
import { leafHash } from "../wire/chain.ts";
import { type Claim, claimIn } from "../wire/claim.ts";
import { faultyMax } from "../wire/quorum.ts";
import type { Refusal } from "../wire/refusal.ts";
import { createResponseReader, type ResponseReader } from "../wire/response-reader.ts";
import type { Checked } from "../wire/types.ts";
import type { GenesisFile } from "./genesis.ts";
import { type Members, membersOf, validatorsOf } from "./members.ts";
import { readOutcome } from "./outcome.ts";
import type { Result } from "./types.ts";
import { isSigned } from "./verify.ts";

/**
 * `answers` are signed CMDRs in base64. The genesis has to be yours. If the cluster's members have changed since, `changes` has to be the
 * answers of `/v1/changes`. Give `signed`, your command's envelope in base64, if other programs have your key: without it, the result
 * may be that of their command with the same number. Never throws.
 */
export function checkAnswers(
  genesis: GenesisFile,
  { client, request, signed }: Pick<Result, "client" | "request" | "signed">,
  answers: readonly string[],
  changes: readonly string[] = [],
): Checked<Result> {
  try {
    const members = membersOf(genesis, changes);
    const envelope = signed === undefined ? undefined : base64.decode(signed);
    const agreed = members.ok ? agreementOf(members.value, { client, request, envelope }, answers) : members;
    if (!agreed.ok) return agreed;
    const { index, nodes, outcome } = agreed.value;
    if (index === 0) return { ok: false, reason: "the validators did not accept the command" };
    const read = readOutcome(outcome);
    return { ok: true, value: { client, request, index, nodes, ...read, ...typedOutcome(read) } };
  } catch {
    return { ok: false, reason: "malformed answers" };
  }
}

/** A command, with its envelope if that is known. */
type Asked = { readonly client: number; readonly request: number; readonly envelope: Uint8Array | undefined };

/** The refusal that f+1 validators have signed for this envelope; undefined if there is none. Never throws. */
export function refusalOf(members: Members, asked: Asked, answers: unknown): Refusal | undefined {
  try {
    const agreed = agreementOf(members, asked, Array.isArray(answers) ? answers : []);
    return agreed.ok ? agreed.value.refusal : undefined;
  } catch {
    return undefined;
  }
}

type Agreed = Claim & { readonly nodes: readonly number[] };

/** By a validator's public key: the last answer that had its signature. */
const lastSigned = new WeakMap<Uint8Array, string>();

function agreementOf(
  members: Members,
  { client, request, envelope }: Asked,
  answers: readonly string[],
): Checked<Agreed> {
  const leaf = leafHash(sha256, envelope ?? new Uint8Array());
  const { cluster } = members;
  const validators = validatorsOf(members);
  const reader = createResponseReader(cluster);
  const claims = new Map<string, Set<number>>();
  for (const answer of answers) {
    const frame = base64.decode(answer);
    const key = reader.read(frame) ? validators.get(reader.node) : undefined;
    if (key === undefined || reader.client !== client)
      return { ok: false, reason: "not a validator's answer to this client" };
    if (lastSigned.get(key) !== answer && !isAnswerSigned(reader, frame, key))
      return { ok: false, reason: `the signature of node ${reader.node} is wrong` };
    lastSigned.set(key, answer);
    const row = reader.requests.indexOf(request);
    if (row < 0 || row >= reader.count) continue;
    const claim = claimIn({ reader, frame, trailer: envelope && trailerOf(reader, frame) }, row, leaf);
    if (claim === undefined) continue;
    const name = `${claim.index} ${bytesToHex(claim.outcome)}`;
    const nodes = claims.get(name) ?? new Set();
    claims.set(name, nodes.add(reader.node));
    if (nodes.size > faultyMax(validators.size)) return { ok: true, value: { ...claim, nodes: [...nodes] } };
  }
  return { ok: false, reason: `fewer than ${faultyMax(validators.size) + 1} validators agree on a result` };
}

/** `reader` has just read the frame. */
function isAnswerSigned(reader: ResponseReader, frame: Uint8Array, key: Uint8Array): boolean {
  const signed = frame.subarray(reader.signedStart, reader.signedEnd);
  const signature = frame.subarray(reader.signatureStart, reader.signatureStart + 64);
  return isSigned(signature, concatBytes(utf8ToBytes("juno/bulk"), sha256(signed)), key);
}
