/** Describes a command for contracts to its signers, from its bytes and the module's source. */

import { bytesToHex } from "@noble/hashes/utils.js";
import type { IrModule, Shape } from "../../hopper/ir/ir.ts";
import { lowerModule } from "../../hopper/lower/lower-module.ts";
import { bytesOfText } from "../../hopper/run/canonical.ts";
import { consortium } from "../../hopper/run/consortium.ts";
import { decode } from "../../hopper/run/decode.ts";
import { showUpTo } from "../../hopper/run/show.ts";
import { partsOfKey } from "../../hopper/run/table.ts";
import type { Data } from "../../hopper/run/value.ts";
import { createLibrary, type FindSource, loadModule } from "../../hopper/tools/load-modules.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { ContractExpectation, PlainCommand } from "../../state-machine/contract-command.ts";

const shownMax = 10_000;
const principal = { of: "Principal" } as const;

/** Arguments of a module whose source is not found are shown as bytes. */
export function showCommand(command: PlainCommand, find: FindSource): string {
  switch (command.kind) {
    case "publish":
      return `publish ${command.path}:\n${command.source}`;
    case "policy": {
      const [who, policy] = [command.who, command.policy].map(showPrincipal);
      if (who === policy) return `${who} has no policy any more`;
      return `${policy} speaks for ${who}`;
    }
    case "call": {
      const { module, command: name, gasLimit, expect } = command;
      const limits = expect.map((one) => `, expecting ${expectationOf(one, find)}`);
      return `${module}.${name}(${argumentsOf(command, find).join(", ")}) for at most ${gasLimit} gas${limits.join("")}`;
    }
  }
}

function showPrincipal(who: Data): string {
  const show = (one: Data): string => showUpTo(shownMax, one, principal, []).text;
  return show(who).replaceAll(show(consortium(sha256)), 'key("consortium")');
}

function argumentsOf({ module, command, args }: Extract<PlainCommand, { kind: "call" }>, find: FindSource): string[] {
  const ir = moduleOf(module, find);
  const params = ir?.commands.find(({ name }) => name === command)?.params;
  return args.map((bytes, i) => {
    const param = params?.[i];
    return param === undefined ? shown(bytes, undefined, ir) : `${param.name} = ${shown(bytes, param.shape, ir)}`;
  });
}

/** In the notation of `--expect`, with the row's unit and account. */
function expectationOf({ table, account, unit, least }: ContractExpectation, find: FindSource): string {
  const dot = table.lastIndexOf(".");
  const ir = moduleOf(table.slice(0, Math.max(dot, 0)), find);
  const found = ir?.tables.find(({ name }) => name === table.slice(dot + 1));
  const [unitShape, accountShape] = found === undefined ? [] : partsOfKey(found);
  const inside = `${unit === "" ? "" : `${shown(unit, unitShape, ir)}, `}${shown(account, accountShape, ir)}`;
  return `${table}[${inside}] >= ${least}`;
}

function moduleOf(path: string, find: FindSource): IrModule | undefined {
  const source = find(path, { file: path, text: "" });
  const loaded = source === undefined ? undefined : loadModule(createLibrary(find), source);
  return loaded?.ok === true ? lowerModule(loaded.module.module) : undefined;
}

/** Shows the bytes in hex if the type is unknown. */
function shown(bytes: string, shape: Shape | undefined, ir: IrModule | undefined): string {
  const read = shape === undefined || ir === undefined ? undefined : decode(bytes, shape, ir.shapes);
  if (shape === undefined || ir === undefined || read?.ok !== true) return `0x"${bytesToHex(bytesOfText(bytes))}"`;
  return showUpTo(shownMax, read.value, shape, ir.shapes).text;
}
