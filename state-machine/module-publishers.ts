/**
 * From rules 7 on, nobody inherits a stranger's module without saying so. Anyone can take a path first, name another's key in
 * `upgrade by`, and leave rows there. So the state records who has signed each path's versions, and any other signer has to pin the
 * version that it follows: `module shop #"HASH"`.
 */
import { parseModule } from "../hopper/check/reader/parse.ts";
import { isStandard } from "../hopper/ir/standard-versions.ts";
import type { Machine } from "../hopper/run/machine.ts";
import type { Bytes, List } from "../hopper/run/value.ts";

/** A path keeps its latest signers, as many as one command can have. */
const publishersMax = 64;

/** The hashes of their keys, each as a string of 32 characters below 256. Versions from before rules 7 have none. */
export function publishersOf({ publishers }: Machine, path: string): readonly string[] {
  const keys = (publishers.row(path)?.value as List | undefined)?.items ?? [];
  return keys.map((key) => (key as Bytes).bytes);
}

/** Why these signers cannot publish this source over the present version of its path; undefined if they can. */
export function whyForeign(
  machine: Machine,
  path: string,
  source: string,
  signers: readonly string[],
): string | undefined {
  const name = machine.names.get(path);
  if (name === undefined) return undefined;
  const { lineage, current } = name;
  const taken = { path, lineage, current, publishers: publishersOf(machine, path) };
  return whyNeedsPin(machine.rules.number, taken, source, signers);
}

/** A path with the hashes of its first and its newest version. */
type TakenPath = {
  readonly path: string;
  readonly lineage: string;
  readonly current: string;
  readonly publishers: readonly string[];
};

/** The same for tools that predict the verdict. `signers` are written like the path's publishers. */
export function whyNeedsPin(
  rules: number,
  { path, lineage, current, publishers }: TakenPath,
  source: string,
  signers: readonly string[],
): string | undefined {
  if (rules < 7 || isStandard({ path, hash: lineage })) return undefined;
  const isOwn = signers.every((key) => publishers.includes(key));
  return isOwn || parseModule(source).tree.follows?.name === current ? undefined : foreignText(path, current);
}

/** `current` is the hash of the path's newest version. */
export function foreignText(path: string, current: string): string {
  return (
    `the ledger has no record that you have published ${path}, and your module would inherit its rows. ` +
    `Use another path, or review that module and start your file with: module ${path} #"${current}"`
  );
}

export function addPublishers(machine: Machine, path: string, signers: readonly string[]): void {
  if (machine.rules.number < 7) return;
  const others = publishersOf(machine, path).filter((key) => !signers.includes(key));
  setPublishers(machine, path, [...others, ...signers].slice(-publishersMax));
}

/** A member's new key takes the place of its old one. */
export function replacePublisher(machine: Machine, from: string, to: string): void {
  if (machine.publishers.size === 0) return;
  for (const path of machine.names.keys()) {
    const known = publishersOf(machine, path);
    if (known.includes(from)) setPublishers(machine, path, [...known.filter((key) => key !== from && key !== to), to]);
  }
}

function setPublishers({ publishers }: Machine, path: string, keys: readonly string[]): void {
  publishers.set(path, { items: keys.map((bytes) => ({ bytes })) });
}
