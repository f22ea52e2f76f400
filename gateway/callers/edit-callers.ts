/** Changes one `[[caller]]` in a gateway's configuration. The rest of the file stays as it is, with its comments. */
import { chmodSync, realpathSync, rmSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { parse, stringify } from "smol-toml";
import { because, unreadable } from "../../config/files/because.ts";
import { writePrivateFile } from "../../config/files/private-file.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import { type CallerConfig, parseGatewayConfig } from "../../config/gateway-config.ts";
import { type Environment, isTable } from "../../config/settings/layers.ts";
import { parseToml } from "../../config/settings/read-settings.ts";
import { inheritOwner } from "../../ledger/inherit-owner.ts";
import { renameFileSync } from "../../ledger/rename-file.ts";
import { syncFolder } from "../../ledger/sync-folder.ts";
import type { Checked } from "../../wire/types.ts";

/** Gets the caller's present settings, if the file has any, and returns the new ones. */
type Change = (old: CallerConfig | undefined) => Checked<CallerConfig>;

/** From `[[caller]]` to its last key; comments after that belong to the next section. */
const callerBlock = /^[ \t]*\[\[\s*caller\s*\]\].*(?:(?:\r?\n[ \t]*(?:#.*)?)*\r?\n[ \t]*[^\s#[].*)*/gm;

export function editCaller(path: string, env: Environment, name: string, change: Change): Checked<void> {
  try {
    const file = realpathSync(path);
    // Only one process can create this file, so no two changes overwrite each other.
    const lock = `${file}.lock`;
    const locked = writePrivateFile(lock, "");
    if (!locked.ok)
      return { ok: false, reason: `${locked.reason.split(";")[0]}; try again, or remove it if no other change runs` };
    try {
      const text = changedText({ file: path, text: readTextFile(file) }, env, name, change);
      return text.ok ? replaceFile(file, text.value) : text;
    } finally {
      rmSync(lock);
    }
  } catch (error) {
    return { ok: false, reason: unreadable(error, path, "correct --config") };
  }
}

function changedText(
  { file, text }: { readonly file: string; readonly text: string },
  env: Environment,
  name: string,
  change: Change,
): Checked<string> {
  const before = parseToml({ file, text });
  if (!before.ok) return before;
  // The file is checked after the change: it may lack nothing but its first caller.
  const all = [before.value.caller ?? []].flat() as CallerConfig[];
  const position = all.findIndex((one) => isTable(one) && one.name === name);
  const changed = change(all[position]);
  if (!changed.ok) return changed;
  const block = `[[caller]]\n${stringify(changed.value).trimEnd()}`;
  let seen = 0;
  const next =
    position < 0
      ? `${text.trimEnd()}\n\n${block}\n`
      : text.replace(callerBlock, (old) => (seen++ === position ? block : old));
  const wanted = {
    ...before.value,
    caller: position < 0 ? [...all, changed.value] : all.with(position, changed.value),
  };
  const after = parseToml({ file, text: next });
  if (!after.ok || !isDeepStrictEqual(parse(stringify(after.value)), parse(stringify(wanted))))
    return { ok: false, reason: `${file}: cannot change its callers; write each as a section [[caller]] of its own` };
  const checked = parseGatewayConfig({ file, text: next, env, overrides: {} });
  return checked.ok ? { ok: true, value: next } : checked;
}

/** A running gateway sees the old file or the new one, and a crash does not bring a revoked token back. */
function replaceFile(file: string, text: string): Checked<void> {
  const next = `${file}.next`;
  rmSync(next, { force: true });
  const written = writePrivateFile(next, text);
  if (!written.ok) return written;
  try {
    if (!inheritOwner(next, file)) throw new Error("it belongs to another user");
    chmodSync(next, statSync(file).mode);
    renameFileSync(next, file);
    syncFolder(dirname(file));
    return written;
  } catch (error) {
    rmSync(next, { force: true });
    return { ok: false, reason: `cannot replace ${file}: ${because(error)}; run this as the file's owner` };
  }
}
