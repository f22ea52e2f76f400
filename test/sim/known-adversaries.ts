/** Adversaries that saved runs refer to by name. Add each one here that draws all its choices from the tape. */
import { type Adversary, nobody } from "./adversary.ts";
import { twoFaced } from "./two-faced.ts";

const known: readonly Adversary[] = [nobody, twoFaced];

/** Undefined if the name is unknown. */
export function adversaryNamed(name: string): Adversary | undefined {
  return known.find((one) => one.name === name);
}

/** The adversary of a random schedule: the named one, or else two-faced liars for one seed in four. */
export function adversaryOfSeed(seed: number, name = ""): Adversary {
  return adversaryNamed(name) ?? (seed % 4 === 3 ? twoFaced : nobody);
}
