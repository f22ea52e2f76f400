/** Encodes the commands and questions that callers pass as text or bytes. */
import { checkText } from "../sdk/check-options.ts";
import { payloadBytesMax, questionBytesMax } from "../wire/limits.ts";

const encoder = new TextEncoder();

/**
 * Encodes text as UTF-8, and copies bytes, since they are signed later. Throws a `RangeError` if the payload is longer than the protocol
 * allows, and a `TypeError` if UTF-8 cannot hold its text.
 */
export function encodePayload(payload: Uint8Array | string): Uint8Array {
  if (typeof payload === "string") checkText("command", payload);
  return encode("command", payload, payloadBytesMax);
}

/** Encodes or copies a question; throws a `RangeError` if it is too long. */
export function encodeQuestion(question: Uint8Array | string): Uint8Array {
  return encode("question", question, questionBytesMax);
}

function encode(what: string, given: Uint8Array | string, bytesMax: number): Uint8Array {
  const bytes = typeof given === "string" ? encoder.encode(given) : given;
  if (bytes.length <= bytesMax) return bytes === given ? new Uint8Array(bytes) : bytes;
  throw new RangeError(`a ${what} of ${bytes.length} bytes is longer than ${bytesMax}; split it`);
}
