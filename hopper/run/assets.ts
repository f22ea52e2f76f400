/**
 * Tracks the assets that a running command holds, from rules 3 on. Outside of tables an asset has further entries behind its fields:
 *
 *   [tag, ...fields, isHeld, ...labels]
 *
 * `isHeld` turns false when the asset is taken apart or stored. The labels are the values that its type names, such as the unit of a coin.
 * Rows hold neither, so nothing here outlives a command.
 */

import { guardCosts } from "../ir/guards.ts";
import type { Pattern } from "../ir/ir.ts";
import { equal } from "./compare.ts";
import { fault } from "./fault.ts";
import { type Data, type List, principal, type Value } from "./value.ts";

/** In the place of a label or of a parameter in braces, until the first guard that knows the value. */
export const unknown: Value = { items: [] };

type Payer = {
  readonly gasLeft: number;
  readonly spend: (gas: number) => void;
  readonly weigh: (value: Value, bytesPerGas: number, gas: number) => number;
};

export class Assets {
  /** The number of assets that were created or taken from tables, and are not used up. */
  held = 0;
  /** True while a guard calls a function that a type names. Such a call only looks at assets. */
  isPaused = false;
  #allowance: number = guardCosts.allowance;
  /** The label that was weighed last: most commands compare one unit many times. */
  #weighed: Value = unknown;
  #weighedGas = 0;
  readonly #payer: Payer;

  constructor(payer: Payer) {
    this.#payer = payer;
  }

  restart(): void {
    this.held = 0;
    this.isPaused = false;
    this.#allowance = guardCosts.allowance;
  }

  charge(gas: number): void {
    this.#allowance -= gas;
    if (this.#allowance >= 0) return;
    const beyond = -this.#allowance;
    this.#allowance = 0;
    this.#payer.spend(beyond);
  }

  /** Turns a tag and fields into an asset that the command holds. */
  hold(parts: Value[], labels: number): void {
    this.held++;
    parts.push(true);
    for (let i = 0; i < labels; i++) parts.push(unknown);
  }

  useUp(asset: Value[], fields: number): void {
    if (asset[fields + 1] !== true) fault("Unsafe", "AssetCopied");
    asset[fields + 1] = false;
    this.held--;
  }

  /** Uses up the assets that a matching pattern takes apart. `from` is the number of a list's items before the pattern. */
  useUpMatched(pattern: Pattern, value: Value | undefined, from = 0): void {
    if (pattern.test === "construct") {
      const parts = value as [number, ...Value[]];
      if (pattern.isAsset) this.useUp(parts, pattern.fields.length);
      this.#useUpAll(pattern.fields, parts, 1);
    } else if (pattern.test === "list") {
      this.#useUpAll(pattern.items, (value as List).items, from);
      if (pattern.rest !== null) this.useUpMatched(pattern.rest, value, from + pattern.items.length);
    }
  }

  #useUpAll(patterns: readonly Pattern[], values: readonly Value[], from: number): void {
    for (const [i, pattern] of patterns.entries()) this.useUpMatched(pattern, values[from + i]);
  }

  refuseDropped(): void {
    if (this.held !== 0) fault("Unsafe", "AssetDropped");
  }

  /** Compares the label at `position` with the value that a type names. If one is unknown, it becomes the other, which is returned. */
  label(asset: Value[], position: number, wanted: Value): Value {
    const found = asset[position] ?? fault("Unsafe", "AssetCopied");
    if (wanted === unknown) return found;
    // Charged also for one and the same object: whether values are shared depends on the cache of rows.
    this.#chargeComparison(wanted);
    if (found === unknown) asset[position] = wanted;
    else if (found !== wanted && !equal(wanted, found)) fault("Unsafe", "WrongUnit");
    return wanted;
  }

  /** Compares the principal of evidence with the one that a type names, and returns it. */
  evidence(evidence: Data, wanted: Value): Value {
    const who = evidence[1] as Data;
    if (wanted === unknown) return who;
    if (who[0] === principal.key) this.charge(guardCosts.visit);
    else this.#chargeComparison(who);
    if (who !== wanted && !equal(who, wanted)) fault("Unsafe", "WrongEvidence");
    return who;
  }

  #chargeComparison(value: Value): void {
    if (value !== this.#weighed) {
      const size = this.#payer.weigh(value, guardCosts.bytesPerGas, this.#payer.gasLeft + this.#allowance);
      // Large values may consist of parts that are slow to weigh, so each further byte costs a gas more.
      this.#weighedGas = Math.ceil(size / guardCosts.bytesPerGas) + Math.max(0, size - guardCosts.cheapBytes);
      this.#weighed = value;
    }
    this.charge(this.#weighedGas);
  }
}

/** The gas for visiting a value or a signature with so many parts. */
export function visitGas(parts: number): number {
  return guardCosts.visit + guardCosts.part * parts;
}
