/** Where a benchmark's nodes and clients are. Nodes take the regions in turn, by their ids, and so do the clients' keys. */
import { timeoutScaleMax } from "../../config/settings/setting.ts";

export type Regions = {
  readonly names: readonly string[];
  /** A symmetric matrix in the order of `names`. */
  readonly roundTripMs: readonly (readonly number[])[];
  /** About the file that they came from. */
  readonly warnings?: readonly string[];
};

/** `--delay` is one region, in which every connection takes that time one way. */
export function equalDelays(oneWayMs: number): Regions {
  return { names: [""], roundTripMs: [[2 * oneWayMs]] };
}

/** Of a node or a key. */
export function regionOf({ names }: Regions, id: number): string {
  return names[id % names.length] ?? "";
}

/** Between two nodes, or a key and a node. */
export function delayMsBetween({ names, roundTripMs }: Regions, from: number, to: number): number {
  return (roundTripMs[from % names.length]?.[to % names.length] ?? 0) / 2;
}

/** Source: docs/operating/deploying.md, Slow networks. */
const roundTripMsPerScale = 32;

/** The `timeoutScale` that the manual advises for the longest round trip. */
export function advisedScale({ roundTripMs }: Regions = equalDelays(0)): number {
  const scale = Math.ceil(Math.max(...roundTripMs.flat()) / roundTripMsPerScale);
  return Math.min(timeoutScaleMax, Math.max(1, scale));
}
