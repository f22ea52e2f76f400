/** Changes one `[[caller]]` in a gateway's configuration, or adds its `tokenFile`. The rest of the file stays as it is, with its comments. */
import { chmodSync, realpathSync, rmSync, statSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { parse, stringify } from "smol-toml";
import { because, unreadable } from "../../config/files/because.ts";
import { writePrivateFile } from "../../config/files/private-file.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import { type CallerConfig, type GatewayConfig, hasTokens, parseGatewayConfig } from "../../config/gateway-config.ts";
import { knowsUsers, writeToken } from "../../config/gateway-token.ts";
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
  return editFile(path, (text) => changedText({ file: path, text }, env, name, change));
}

/**
 * Gives a token to a gateway that could answer nobody without one. `config` is the file with its overrides, and has to be read again
 * afterwards. Returns a line for the operator, unless there was nothing to do.
 */
export function addMissingToken(path: string, config: GatewayConfig): string | undefined {
  if (hasTokens(config) || knowsUsers()) return undefined;
  // Only a config.toml has its folder to itself.
  const name = basename(path) === "config.toml" ? "token" : `${basename(path)}.token`;
  const tokenFile = resolve(dirname(path), name);
  const edited = editFile(path, (text) => {
    if (config.node.some((node) => node.tokenFile === tokenFile))
      return { ok: false, reason: `${tokenFile} has a node's token; rename that file` };
    const next = withTokenFile({ file: path, text }, name);
    // A token that is already there may have been withdrawn, so it is replaced.
    if (next.ok) writeToken(tokenFile);
    return next;
  });
  const problem = "The gateway cannot see on this system which user has connected";
  return edited.ok
    ? `${problem}, so callers now need the token in ${tokenFile}`
    : `${problem}, and refuses everyone until ${path} has a tokenFile. Adding one has failed: ${edited.reason}`;
}

function withTokenFile(
  { file, text }: { readonly file: string; readonly text: string },
  name: string,
): Checked<string> {
  const before = parseToml({ file, text });
  if (!before.ok) return before;
  const line = stringify({ tokenFile: name }).trimEnd();
  const wanted = { ...before.value, gateway: { ...Object(before.value.gateway), tokenFile: name } };
  // The setting replaces the comment that `init` wrote for it, or else follows the section's heading.
  const next = [
    text.replace(/^# tokenFile = .*/m, () => line),
    text.replace(/^[ \t]*\[\s*gateway\s*\].*/m, (heading) => `${heading}\n${line}`),
  ].find((changed) => hasSettings({ file, text: changed }, wanted));
  return next === undefined
    ? { ok: false, reason: `${file} has no section [gateway] that lacks this setting` }
    : { ok: true, value: next };
}

function hasSettings(source: { readonly file: string; readonly text: string }, wanted: object): boolean {
  const read = parseToml(source);
  return read.ok && isDeepStrictEqual(parse(stringify(read.value)), parse(stringify(wanted)));
}

function editFile(path: string, change: (text: string) => Checked<string>): Checked<void> {
  try {
    const file = realpathSync(path);
    // Only one process can create this file, so no two changes overwrite each other.
    const lock = `${file}.lock`;
    const locked = writePrivateFile(lock, "");
    if (!locked.ok)
      return { ok: false, reason: `${locked.reason.split(";")[0]}; try again, or remove it if no other change runs` };
    try {
      const text = change(readTextFile(file));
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
  if (!hasSettings({ file, text: next }, wanted))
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
