/**
 * Checks a command's result by the signatures of f+1 validators, one of which is honest. Then it does not matter who passed the answers
 * on. Source: docs/clients/other-languages.md.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { typedOutcome } from "../state-machine/typed-outcome.ts";
import { leafHash } from "../wire/chain.ts";
import { faultyMax } from "../wire/quorum.ts";
import { decodeRefusal } from "../wire/refusal.ts";
import { createResponseReader } from "../wire/response-reader.ts";
import type { Checked } from "../wire/types.ts";
import { bytesOfBase64 } from "./base64.ts";
import type { GenesisFile } from "./genesis.ts";
import { type Members, membersOf, validatorsOf } from "./members.ts";
import { readOutcome } from "./outcome.ts";
import type { Result } from "./types.ts";
import { isSigned } from "./verify.ts";

/**
 * `answers` are signed CMDRs in base64. The genesis has to be yours. If the cluster's members have changed since, `changes` has to be the
 * answers of `/v1/changes`. Never throws.
 */
export function checkAnswers(
  genesis: GenesisFile,
  { client, request }: Pick<Result, "client" | "request">,
  answers: readonly string[],
  changes: readonly string[] = [],
): Checked<Result> {
  try {
    const members = membersOf(genesis, changes);
    const agreed = members.ok ? agreementOf(members.value, client, request, answers) : members;
    if (!agreed.ok) return agreed;
    const { index, nodes, outcome } = agreed.value;
    if (index === 0) return { ok: false, reason: "the validators did not accept the command" };
    const read = readOutcome(outcome);
    return { ok: true, value: { client, request, index, nodes, ...read, ...typedOutcome(read) } };
  } catch {
    return { ok: false, reason: "malformed answers" };
  }
}

/** Whether f+1 validators have signed that this envelope never took effect, and never will. Never throws. */
export function isVoid(
  members: Members,
  { client, request }: Pick<Result, "client" | "request">,
  envelope: Uint8Array,
  answers: unknown,
): boolean {
  try {
    const agreed = agreementOf(members, client, request, Array.isArray(answers) ? answers : []);
    return (
      agreed.ok &&
      agreed.value.index === 0 &&
      decodeRefusal(agreed.value.outcome, leafHash(sha256, envelope)) === "void"
    );
  } catch {
    return false;
  }
}

type Agreed = { readonly index: number; readonly outcome: Uint8Array; readonly nodes: readonly number[] };

function agreementOf(members: Members, client: number, request: number, answers: readonly string[]): Checked<Agreed> {
  const { cluster } = members;
  const validators = validatorsOf(members);
  const reader = createResponseReader(cluster);
  const claims = new Map<string, Set<number>>();
  for (const answer of answers) {
    const frame = bytesOfBase64(answer);
    const key = reader.read(frame) ? validators.get(reader.node) : undefined;
    if (key === undefined || reader.client !== client)
      return { ok: false, reason: "not a validator's answer to this client" };
    const signed = frame.subarray(reader.signedStart, reader.signedEnd);
    const signature = frame.subarray(reader.signatureStart, reader.signatureStart + 64);
    if (!isSigned(signature, concatBytes(utf8ToBytes("juno/bulk"), sha256(signed)), key)) {
      return { ok: false, reason: `the signature of node ${reader.node} is wrong` };
    }
    const row = reader.requests.indexOf(request);
    if (row < 0 || row >= reader.count) continue;
    const index = reader.indexes[row] ?? 0;
    const outcome = frame.slice(reader.outcomeStarts[row], reader.outcomeEnds[row]);
    const claim = `${index} ${bytesToHex(outcome)}`;
    const nodes = claims.get(claim) ?? new Set();
    claims.set(claim, nodes.add(reader.node));
    if (nodes.size > faultyMax(validators.size)) {
      return { ok: true, value: { index, outcome, nodes: [...nodes] } };
    }
  }
  return { ok: false, reason: `fewer than ${faultyMax(validators.size) + 1} validators agree on a result` };
}
