/**
 * The query for the configuration that is in force. A request for the configuration (CFG?) has no number, so its answer may be any
 * age. The answer to a query names the query, and so shows that the node gave it after the client asked.
 *
 *   question = "juno/members"
 *   outcome  = 04 || u64 index of the configuration        big-endian
 */

export const membersQuestion: Uint8Array = Uint8Array.from("juno/members", (letter) => letter.charCodeAt(0));

const kind = 4;
const bytesOfAnswer = 9;

export function encodeMembersIndex(index: number): Uint8Array {
  const bytes = new Uint8Array(bytesOfAnswer);
  const view = new DataView(bytes.buffer);
  view.setUint8(0, kind);
  view.setBigUint64(1, BigInt(index));
  return bytes;
}

/** Undefined if the outcome answers something else. */
export function decodeMembersIndex(outcome: Uint8Array): number | undefined {
  if (outcome.length !== bytesOfAnswer || outcome[0] !== kind) return undefined;
  return Number(new DataView(outcome.buffer, outcome.byteOffset, outcome.length).getBigUint64(1));
}
