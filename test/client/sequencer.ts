/** One order of commands for validators without consensus, applied to the real demo ledger. */
import { createRequestWindow, mark, standingOf } from "../../consensus/request-window.ts";
import { sha256 } from "../../pools/sha256.ts";
import { encodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { leafHash } from "../../wire/chain.ts";
import { open } from "../../wire/envelope.ts";
import { type Digest, type LogIndex, type Result, sameBytes } from "../../wire/types.ts";
import { apply, createLedger } from "../state-machine/demo/model-ledger.ts";

export type Sequencer = {
  /** `fresh` where at least one of the commands is new. */
  readonly apply: (commands: readonly Uint8Array[]) => { readonly results: readonly Result[]; readonly fresh: boolean };
  /** The highest number of a command that took effect. */
  readonly highest: () => number;
  /** The commands that took effect, in order. */
  readonly log: readonly { readonly request: number; readonly text: string }[];
};

/**
 * Applies each request once, as real nodes do: repeats get the recorded result, other commands under its number and those below the
 * window are refused.
 */
export function createSequencer(cluster: Digest): Sequencer {
  const ledger = createLedger();
  const known = new Map<number, Result & { readonly leaf: Digest }>();
  const log: Sequencer["log"][number][] = [];
  const window = createRequestWindow();
  const applyOne = (frame: Uint8Array): Result => {
    const opened = open(frame, cluster);
    if (!opened.ok || opened.value.body.$case !== "command") throw new Error("not a command");
    const { request, payload } = opened.value.body.value;
    const earlier = known.get(request);
    const leaf = leafHash(sha256, frame);
    const refused = { request, index: 0 as LogIndex, outcome: leaf };
    if (earlier !== undefined) return sameBytes(leaf, earlier.leaf) ? earlier : refused;
    if (standingOf(window, request) === "stale") return refused;
    mark(window, request);
    const index = (known.size + 1) as LogIndex;
    const result = { request, index, leaf, outcome: encodeOutcome(apply(ledger, payload)) };
    known.set(request, result);
    log.push({ request, text: Buffer.from(payload).toString() });
    return result;
  };
  return {
    apply: (commands) => {
      const before = known.size;
      const results = commands.map(applyOne);
      return { results, fresh: known.size > before };
    },
    log,
    highest: () => window.highest,
  };
}
