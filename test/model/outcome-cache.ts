/**
 * Outcomes of moves by the state of their node. A node is in the same state in many worlds, and gets the same messages there.
 * Like the search itself, this relies on nodes with equal keys behaving alike.
 */
import { sameBytes } from "../../wire/types.ts";
import type { Move } from "./moves.ts";
import type { HonestNode, Outcome } from "./world.ts";

type Played = { readonly event: Move["event"]; readonly outcome: Outcome };
type OfNode = { readonly node: HonestNode; readonly byText: Map<string, Played> };

/** Bounds the memory of long searches. */
const outcomesMax = 100_000;

export class OutcomeCache {
  /** By the node's id and 28 bits of its key. */
  readonly #nodes = new Map<number, OfNode>();
  #size = 0;

  /** The outcome of an equal move at an equal node, or else that of `play`. */
  outcomeOf(node: HonestNode, move: Move, play: () => Outcome): Outcome {
    const { byText } = this.#ofNode(node);
    const played = byText.get(move.text);
    if (played !== undefined && isSameData(played.event, move.event)) return played.outcome;
    const fresh = play();
    // Most moves lead to a known state: keep one copy of it.
    const outcome = { ...fresh, node: this.#ofNode(fresh.node).node };
    byText.set(move.text, { event: move.event, outcome });
    if (++this.#size > outcomesMax) {
      this.#nodes.clear();
      this.#size = 0;
    }
    return outcome;
  }

  #ofNode(node: HonestNode): OfNode {
    const { self } = node.core.config;
    const slot = ((node.key.high >> 4) << 2) | self;
    const known = this.#nodes.get(slot);
    if (known?.node.key.equals(node.key) === true) return known;
    const fresh: OfNode = { node, byText: new Map() };
    this.#nodes.set(slot, fresh);
    return fresh;
  }
}

/** For plain objects, arrays and typed arrays. Several times as fast as `isDeepStrictEqual`, since most parts are shared. */
function isSameData(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (!isObject(a) || !isObject(b)) return false;
  if (a instanceof Uint8Array) return b instanceof Uint8Array && sameBytes(a, b);
  if (Array.isArray(a))
    return Array.isArray(b) && a.length === b.length && a.every((one, at) => isSameData(one, b[at]));
  // Events of one text are made by the same code, and so have the same fields.
  for (const name in a) if (!isSameData(a[name], b[name])) return false;
  return true;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}
