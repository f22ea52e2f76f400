/**
 * The query for the request numbers that a client has used. The node answers it itself, without its state machine. A
 * process asks before it numbers its first command, since earlier processes with the same key may have used any number.
 *
 *   question = "juno/numbers"
 *   outcome  = 02 || u64 command || u64 query        big-endian
 */

export type UsedNumbers = {
  /** The highest number of a command that took effect; 0 before the first. */
  readonly command: number;
  /** The highest number of a query that this node received since it started; 0 before the first. */
  readonly query: number;
};

export const numbersQuestion: Uint8Array = Uint8Array.from("juno/numbers", (letter) => letter.charCodeAt(0));

const kind = 2;
const bytesOfAnswer = 17;

export function encodeUsedNumbers({ command, query }: UsedNumbers): Uint8Array {
  const bytes = new Uint8Array(bytesOfAnswer);
  const view = new DataView(bytes.buffer);
  view.setUint8(0, kind);
  view.setBigUint64(1, BigInt(command));
  view.setBigUint64(9, BigInt(query));
  return bytes;
}

/** Undefined if the outcome answers something else. */
export function decodeUsedNumbers(outcome: Uint8Array): UsedNumbers | undefined {
  if (outcome.length !== bytesOfAnswer || outcome[0] !== kind) return undefined;
  const view = new DataView(outcome.buffer, outcome.byteOffset, outcome.length);
  const [command, query] = [Number(view.getBigUint64(1)), Number(view.getBigUint64(9))];
  return Number.isSafeInteger(command) && Number.isSafeInteger(query) ? { command, query } : undefined;
}
