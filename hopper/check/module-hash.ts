/**
 * The hash of a module. From rules 4 on it covers the names of key columns, which filters, exports and the console show. Standard modules
 * keep their hashes, each of which now stands for their true names alone.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, concatBytes } from "@noble/hashes/utils.js";
import { encodePlain } from "../core/cbor.ts";
import { encodeModule } from "../core/encode.ts";
import type { CoreModule, Migration } from "../core/module.ts";
import { isStandard, standardColumns } from "../ir/standard-versions.ts";
import { bytesOfText, textOfBytes } from "../run/codec/canonical.ts";
import type { CheckedModule } from "./checked-module.ts";

export function hashModule(
  core: CoreModule,
  migrations: readonly Migration[],
  rules: number,
): Pick<CheckedModule, "bytes" | "hash" | "codeHash"> {
  const code = encodeModule(core, migrations);
  const codeHash = bytesToHex(sha256(code));
  const version = { path: core.owner.path, hash: codeHash };
  const areImplied = core.tables.every(
    ({ name, keyNames }) => keyNames.join() === (standardColumns(version, name)?.join() ?? "key"),
  );
  if (rules < 4 || areImplied) return { bytes: code, hash: codeHash, codeHash };
  const bytes = concatBytes(code, columnBytes(core));
  return { bytes, hash: bytesToHex(sha256(bytes)), codeHash };
}

function columnBytes({ tables }: CoreModule): Uint8Array {
  return encodePlain(tables.map(({ keyNames }) => [...keyNames]));
}

/**
 * The hashes that rules 3 give these modules, by their own hashes; only those that differ. Each module has to follow its imports. The
 * sources of users may pin imports by these hashes.
 */
export function hashesOfRules3(modules: Iterable<CheckedModule>): ReadonlyMap<string, string> {
  const older = new Map<string, string>();
  for (const module of modules) {
    const former = hashOfRules3(module, older);
    if (former !== module.hash) older.set(module.hash, former);
  }
  return older;
}

function hashOfRules3({ hash, codeHash, bytes, core }: CheckedModule, older: ReadonlyMap<string, string>): string {
  if (!core.imports.some((one) => older.has(one))) return codeHash;
  const code = hash === codeHash ? bytes : bytes.subarray(0, bytes.length - columnBytes(core).length);
  // A hash is a CBOR text of 64 letters, whose head reads "x@".
  const replaced = textOfBytes(code).replaceAll(/(?<=x@)[\da-f]{64}/g, (one) => older.get(one) ?? one);
  return bytesToHex(sha256(bytesOfText(replaced)));
}

/** Whether a published module is this one, with the same imports. It may have its hash from older rules. */
export function isSameModule(published: CheckedModule, module: CheckedModule): boolean {
  if (published.codeHash !== module.codeHash) return false;
  // Readers get a standard module's true names, whatever its source says.
  if (isStandard(published) && published.hash === module.hash) return true;
  return published.core.tables.every(({ keyNames }, i) => keyNames.join() === module.core.tables[i]?.keyNames.join());
}
