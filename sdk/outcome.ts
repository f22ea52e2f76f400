/** Reads a command's outcome from the bytes that validators sign. Source: docs/clients/other-languages.md, Outcomes of the demo ledger. */
import type { Change } from "./types.ts";

export type Outcome = { readonly ok: boolean; readonly text: string; readonly changes: readonly Change[] };

/** Throws if the bytes are not an outcome. */
export function readOutcome(bytes: Uint8Array): Outcome {
  let at = 0;
  const count = (): number => {
    let value = 0;
    for (let scale = 1; scale < 2 ** 35; scale *= 128) {
      const byte = bytes[at++];
      if (byte === undefined) break;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    throw new Error("the outcome is cut off");
  };
  const text = (): string => {
    const end = count() + at;
    if (end > bytes.length) throw new Error("the outcome is cut off");
    const content = bytes.subarray(at, end);
    at = end;
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(content);
  };
  const side = (): string | null => (count() === 0 ? null : text());
  const ok = count() === 1;
  const shown = text();
  const changes = Array.from({ length: Math.min(count(), bytes.length) }, () => ({
    key: text(),
    before: side(),
    after: side(),
  }));
  return { ok, text: shown, changes };
}
