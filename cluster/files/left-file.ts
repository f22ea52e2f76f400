/**
 * Notes that this node's state differed from the agreed one. The first time, the node rebuilds its state. If it differs again before the
 * two agree, its machine or program computes wrongly: the node leaves the others until `juno rejoin`.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isTable } from "../../config/settings/layers.ts";
import { inheritOwner } from "../../ledger/inherit-owner.ts";

/** A state at a checkpoint that validators disagree with. */
export type Difference = {
  readonly index: number;
  /** Hash of this node's state in hex, and of the one agreed on. */
  readonly ownHash: string;
  readonly agreedHash: string;
  /** The file that has this node's state, for a person to look at; "" if there is none. */
  readonly dump: string;
};

/** Has the index of the first difference. */
const suspicionIn = (data: string) => join(data, "differed");
const leftIn = (data: string) => join(data, "left");

/** Returns whether this is the second time, so that the node has left. */
export function noteDifference(data: string, difference: Difference): boolean {
  const isSecond = existsSync(suspicionIn(data));
  const [file, content] = isSecond ? [leftIn(data), difference] : [suspicionIn(data), difference.index];
  writeFileSync(file, `${JSON.stringify(content)}\n`, { flush: true });
  inheritOwner(file);
  return isSecond;
}

/** The states agree at this index. An earlier one than that of the difference proves nothing. */
export function noteAgreement(data: string, index: number): void {
  const file = suspicionIn(data);
  if (existsSync(file) && index >= Number(readFileSync(file, "utf8"))) rmSync(file, { force: true });
}

/** Why this node has left the others; undefined if it has not. */
export function readLeft(data: string): Difference | undefined {
  const file = leftIn(data);
  if (!existsSync(file)) return undefined;
  const read = parsed(readFileSync(file, "utf8"));
  // Earlier versions wrote only the index.
  const { index, ownHash, agreedHash, dump } = isTable(read) ? read : { index: read };
  return { index: Number(index) || 0, ownHash: textOf(ownHash), agreedHash: textOf(agreedHash), dump: textOf(dump) };
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : "";
}

/** Lets the node take part again; returns false if it had not left. */
export function forgetDifferences(data: string): boolean {
  const hadLeft = existsSync(leftIn(data));
  for (const file of [leftIn(data), suspicionIn(data)]) rmSync(file, { force: true });
  return hadLeft;
}
