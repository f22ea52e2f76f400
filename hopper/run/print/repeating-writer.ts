/**
 * Copies the texts of the last two values of a type instead of printing them again. An outcome names one unit and two accounts in its
 * event, and again in its rows.
 *
 * Test: test/state-machine/write-success.test.ts
 */
import { newCopy } from "../codec/byte-strings.ts";
import type { Value } from "../value.ts";
import { copyText, full, outputView, wordBytes } from "./output-buffer.ts";
import type { Writer } from "./value-writers.ts";

/** Longer texts are not kept: each type has a cache, and anyone can publish types. */
const keptBytesMax = 256;

export function repeatingWriter(put: Writer): Writer {
  const { view } = newCopy(2 * keptBytesMax);
  const values: (Value | undefined)[] = [undefined, undefined];
  const lengths = [0, 0];
  let older = 0;
  return (value, at) => {
    const known = value === values[0] ? 0 : value === values[1] ? 1 : -1;
    if (known >= 0) {
      const length = lengths[known] ?? 0;
      if (at + length >= full) return full;
      copyText(view, known * keptBytesMax, outputView, at, length);
      return at + length;
    }
    const end = put(value, at);
    if (end >= full || end - at < wordBytes || end - at > keptBytesMax) return end;
    copyText(outputView, at, view, older * keptBytesMax, end - at);
    values[older] = value;
    lengths[older] = end - at;
    older = 1 - older;
    return end;
  };
}
