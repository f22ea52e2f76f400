/** A machine's whole state as canonical bytes: equal states have equal bytes, and a restored machine continues like the original. */
import type { IrModule } from "../../ir/ir.ts";
import { costTableHash } from "../../ir/rules.ts";
import { textOfBytes } from "../codec/canonical.ts";
import { addVersion, createMachine, link, type Machine, type MachineOptions } from "../machine.ts";
import { hexOf } from "../print/show.ts";
import { loadUsage } from "../quota.ts";
import { resumeUpgrade, startUpgrade } from "../upgrade.ts";
import type { Bytes } from "../value.ts";
import { type FrozenState, freezeState, stateNow, stateOfOneTable, stateVersion } from "./freeze.ts";
import { endOfItem, readItem, readLength } from "./items.ts";
import { joined } from "./packed.ts";

export function exportState(machine: Machine): Uint8Array {
  return joinedPieces([...stateNow(machine, tableOf(machine)).pieces]);
}

/** A state with the modules and policies, and without other rows; undefined if it has more than `bytesMax`. */
export function exportPolicies(machine: Machine, bytesMax: number): Uint8Array | undefined {
  const pieces: Uint8Array[] = [];
  let length = 0;
  for (const piece of stateOfOneTable(machine, tableOf(machine), machine.own.policies).pieces) {
    pieces.push(piece);
    length += piece.length;
    if (length > bytesMax) return undefined;
  }
  return joinedPieces(pieces);
}

function joinedPieces(pieces: readonly Uint8Array[]): Uint8Array {
  return joined(pieces.map((run) => ({ rows: 0, run }))).run;
}

/** The same bytes for this moment, encoded piece by piece while commands go on. It ends an earlier freeze. */
export function freezeMachine(machine: Machine): FrozenState {
  return freezeState(machine, tableOf(machine));
}

/** The hash of the cost table in force, as 32 characters below 256. */
function tableOf({ sha256, rules }: Pick<Machine, "sha256" | "rules">): string {
  return textOfBytes(costTableHash(sha256, rules));
}

/** Compiles a source as when it was published: its imports are among the first `among` modules. An upgrade in progress has no `hash`. */
export type Recompile = (
  path: string,
  source: string,
  among: number,
  hash?: string,
) => { ir: IrModule; imports: readonly string[] };

export type Restored =
  { readonly ok: true; readonly machine: Machine } | { readonly ok: false; readonly reason: string };

const notCanonical = { ok: false, reason: "not the canonical form of a state" } as const;

/** Restores a state that was computed by the rules of `options`. */
export function importState(bytes: Uint8Array, options: MachineOptions & { readonly recompile: Recompile }): Restored {
  const machine = createMachine(options);
  try {
    fill(machine, bytes, options.recompile);
  } catch (error) {
    return { ok: false, reason: error instanceof Error ? error.message : String(error) };
  }
  let at = 0;
  for (const piece of stateNow(machine, tableOf(machine)).pieces) {
    for (let i = 0; i < piece.length; i++) if (piece[i] !== bytes[at + i]) return notCanonical;
    at += piece.length;
  }
  return at === bytes.length ? { ok: true, machine } : notCanonical;
}

const text = { of: "Text" } as const;
const nat = { of: "Nat" } as const;
const bytesShape = { of: "Bytes" } as const;
const modulesShape = { of: "list", item: { of: "tuple", items: [text, text, text, text, nat] } } as const;
const upgradesShape = { of: "list", item: { of: "tuple", items: [text, text, nat, nat] } } as const;

type Listed<T extends readonly unknown[]> = { readonly items: readonly (readonly [0, ...T])[] };
type StoredModule = [hash: string, path: string, lineage: string, source: string, among: number];
type StoredUpgrade = [path: string, source: string, among: number, migrated: number];

/** The names of modules follow from the modules, so they are only compared at the end. */
function fill(machine: Machine, bytes: Uint8Array, recompile: Recompile): void {
  const cursor = { bytes, at: 0 };
  if (readLength(cursor, 4) !== 6) throw new Error("a state has six parts");
  const format = readItem(cursor, nat) as number;
  if (format !== stateVersion) throw new Error(`format ${format}, which this program does not read`);
  const costTable = readItem(cursor, bytesShape) as Bytes;
  if (costTable.bytes !== tableOf(machine))
    throw new Error(
      `reckoned by cost table ${hexOf(costTable)}, and this program has ${hexOf({ bytes: tableOf(machine) })}`,
    );
  const modules = readItem(cursor, modulesShape) as unknown as Listed<StoredModule>;
  for (const [, hash, path, lineage, source, among] of modules.items) {
    const { ir, imports } = recompile(path, source, among, hash);
    if (ir.hash !== hash) throw new Error(`module ${path} is not the one of its hash`);
    // Versions are in order, so the newest one decides about the names and the form of rows.
    addVersion(machine, link(machine, ir, lineage, imports), source, among);
  }
  cursor.at = endOfItem(bytes, cursor.at);
  for (let left = readLength(cursor, 4); left > 0; left--) {
    if (readLength(cursor, 4) !== 2) throw new Error("a table has an id and rows");
    const id = readItem(cursor, text) as string;
    const table = machine.tables.get(id);
    if (table === undefined) throw new Error(`no module has the table ${id}`);
    const rows = readLength(cursor, 4);
    cursor.at = table.load(bytes, cursor.at, rows);
  }
  loadUsage(machine.usage);
  const upgrades = readItem(cursor, upgradesShape) as unknown as Listed<StoredUpgrade>;
  for (const [, path, source, among, migrated] of upgrades.items) {
    const lineage = machine.names.get(path)?.lineage;
    if (lineage === undefined) throw new Error(`an upgrade of ${path}, which is not there`);
    const { ir, imports } = recompile(path, source, among);
    const linked = link(machine, ir, lineage, imports);
    resumeUpgrade(machine, startUpgrade({ linked, source, among }), migrated);
  }
}
