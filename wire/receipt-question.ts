/**
 * Questions whose signed answers convince a stranger. An ordinary answer does not name its question; this form does.
 *
 *   question = 00 || inner question
 *   outcome  = 03 || SHA-256(inner question) || inner outcome
 *
 * The inner question is a query, or `juno/result CLIENT REQUEST`. The inner outcome of that is a `CommandResponse` with nothing but the
 * request's result, and empty if the node no longer has it.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { type ClientId, type RequestId, sameBytes, textOfBytes } from "./types.ts";

const questionKind = 0;
const outcomeKind = 3;
const resultQuestionBytesMax = 40;

export function bindQuestion(inner: Uint8Array): Uint8Array {
  return concatBytes(Uint8Array.of(questionKind), inner);
}

/** Undefined for an ordinary question. */
export function innerQuestionOf(question: Uint8Array): Uint8Array | undefined {
  return question[0] === questionKind ? question.subarray(1) : undefined;
}

export function bindOutcome(innerQuestion: Uint8Array, innerOutcome: Uint8Array): Uint8Array {
  return concatBytes(Uint8Array.of(outcomeKind), sha256(innerQuestion), innerOutcome);
}

/** Undefined if the outcome answers anything else. */
export function innerOutcomeOf(innerQuestion: Uint8Array, outcome: Uint8Array): Uint8Array | undefined {
  const head = bindOutcome(innerQuestion, new Uint8Array());
  return sameBytes(head, outcome.subarray(0, head.length)) ? outcome.subarray(head.length) : undefined;
}

export function resultQuestion(client: number, request: number): Uint8Array {
  return utf8ToBytes(`juno/result ${client} ${request}`);
}

/** Undefined for any other question. */
export function readResultQuestion(
  question: Uint8Array,
): { readonly client: ClientId; readonly request: RequestId } | undefined {
  const parts =
    question.length > resultQuestionBytesMax ? null : /^juno\/result (\d+) (\d+)$/.exec(textOfBytes(question));
  return parts === null ? undefined : { client: Number(parts[1]) as ClientId, request: Number(parts[2]) as RequestId };
}
