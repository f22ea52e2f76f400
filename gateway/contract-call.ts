/** Reads calls of contracts, as callers write them: `{"module":"std/coin","command":"issue(...)"}`. */
import { encodeCall as encodeAnyCall, type FindModule } from "../client/contracts/encode-call.ts";
import { checkSource } from "../client/contracts/known-modules.ts";
import { standardSource } from "../client/find-source.ts";
import { isTable, type Table } from "../cluster/settings/layers.ts";
import type { CheckedModule } from "../hopper/check/checked-module.ts";
import { encodeContractCommand } from "../state-machine/contract-command.ts";
import { gasDefault } from "../state-machine/typed-call.ts";
import type { Checked } from "../wire/types.ts";
import { argumentGasMax, callCharactersMax } from "./limits.ts";

/**
 * The command's payload. Only `published` and standard modules can be called, by their paths: a caller must not read the gateway's files.
 */
export function encodeCall(
  { module, command, args, gas = gasDefault, expect = [] }: Table,
  published: FindModule = () => undefined,
): Checked<Uint8Array> {
  const refuse = (reason: string): Checked<never> => ({ ok: false, reason });
  if (typeof module !== "string" || typeof command !== "string") return refuse("a call needs a module and a command");
  if (typeof gas !== "number" || !Number.isSafeInteger(gas) || gas < 1)
    return refuse("gas must be a whole number from 1");
  const isTexts = Array.isArray(expect) && expect.every((one) => typeof one === "string");
  if (!isTexts) return refuse("expect must be a list of texts");
  if (command.length + expect.join("").length > callCharactersMax) {
    return refuse(`a call has at most ${callCharactersMax} characters`);
  }
  if (args !== undefined && !isTable(args)) return refuse("args must be an object with a member for each parameter");
  const call = { module, command, gas, expect, ...(args === undefined ? {} : { args }) };
  const read = encodeAnyCall(call, (path) => published(path) ?? standardModule(path), argumentGasMax);
  return read.ok ? { ok: true, value: encodeContractCommand(read.value) } : read;
}

const standardModules = new Map<string, CheckedModule>();

function standardModule(path: string): CheckedModule | undefined {
  const source = standardModules.has(path) ? undefined : standardSource(path);
  const checked = source && checkSource(source);
  if (checked?.ok) standardModules.set(path, checked.value);
  return standardModules.get(path);
}
