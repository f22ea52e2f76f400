/** Describes a command for contracts to its signers, from its bytes and the module's source. */

import { bytesToHex } from "@noble/hashes/utils.js";
import type { IrModule, Shape } from "../../hopper/ir/ir.ts";
import { readableText, type Style } from "../../hopper/json/readable.ts";
import { lowerModule } from "../../hopper/lower/lower-module.ts";
import { bytesOfText } from "../../hopper/run/codec/canonical.ts";
import { decode } from "../../hopper/run/codec/decode.ts";
import { equal } from "../../hopper/run/compare.ts";
import { consortium } from "../../hopper/run/consortium.ts";
import { showUpTo } from "../../hopper/run/print/show.ts";
import { bytesOfQuota } from "../../hopper/run/quota.ts";
import { partsOfKey } from "../../hopper/run/tables/table.ts";
import { type Data, principal as tags } from "../../hopper/run/value.ts";
import { createLibrary, type FindSource, loadModule } from "../../hopper/tools/load-modules.ts";
import { sha256 } from "../../pools/sha256.ts";
import { booksModule, callHasAmounts } from "../../sdk/books.ts";
import type { ListedMember } from "../../sdk/named-members.ts";
import { type Currency, styleFor } from "../../sdk/readable-outcome.ts";
import type { ContractExpectation, PlainCommand } from "../../state-machine/contract-command.ts";
import { visible, visibleLines, visibleNotation } from "../print-data.ts";
import { explainPolicy } from "./explain-policy.ts";

/** More than any value in a command takes, unless names of constructors are very long: a signer has to see all that it signs. */
const shownMax = 4_000_000;
const principal = { of: "Principal" } as const;

/** For the one who signs: a policy first in plain words, and a call with dates, members' names and a book's decimals. */
export async function showForSigning(
  command: PlainCommand,
  find: FindSource,
  members: readonly ListedMember[],
  currencyOf: (book: string) => Promise<Currency | undefined>,
): Promise<string> {
  const hasAmounts = command.kind === "call" && callHasAmounts(command.module, command.command);
  const book = hasAmounts ? argumentsOf(command, find)[0]?.replace(/^book = /, "") : undefined;
  const currency = book === undefined ? undefined : await currencyOf(book);
  const shown = showCommand(command, find, styleFor({ members, currency }, booksModule));
  if (command.kind === "policy") return `${explainPolicy(members, command.who, command.policy)}\n${shown}`;
  if (currency !== undefined) return `${shown}\nAmounts are in ${visible(JSON.stringify(currency.code))}.`;
  const note =
    "Amounts are in the smallest unit, such as cents: the book's currency could not be read from the cluster.";
  return hasAmounts ? `${shown}\n${note}` : shown;
}

/** Arguments of a module whose source is not found are shown as bytes. Every text in the command may be a stranger's. */
export function showCommand(command: PlainCommand, find: FindSource, style?: Style): string {
  switch (command.kind) {
    case "publish":
      return `publish ${visible(command.path)}:\n${visibleLines(command.source)}`;
    case "policy": {
      const [who, policy] = [command.who, command.policy].map(showPrincipal);
      const bytes = isQuotaRole(command.who) ? bytesOfQuota(command.policy) : undefined;
      if (bytes !== undefined) return `${who} becomes ${bytes} bytes`;
      if (who === policy) return `${who} has no policy any more`;
      return `${policy} speaks for ${who}`;
    }
    case "call": {
      const { module, command: name, gasLimit, expect } = command;
      const limits = expect.map((one) => `, expecting ${expectationOf(one, find, style)}`);
      const args = argumentsOf(command, find, style).join(", ");
      return visibleNotation(
        `${nameOf(module)}.${nameOf(name)}(${args}) for at most ${gasLimit} gas${limits.join("")}`,
      );
    }
  }
}

/** A name with other characters is quoted, since it could imitate the rest of the line. */
function nameOf(name: string): string {
  return /^[\w/.']+$/.test(name) ? name : JSON.stringify(name);
}

function isQuotaRole([tag, organisation, name]: Data): boolean {
  return tag === tags.role && equal(organisation as Data, consortium(sha256)) && /^quota( \d+)?$/.test(String(name));
}

export function showPrincipal(who: Data): string {
  const show = (one: Data): string => showUpTo(shownMax, one, principal, []).text;
  return visibleNotation(show(who).replaceAll(show(consortium(sha256)), 'key("consortium")'));
}

function argumentsOf(
  { module, command, args }: Extract<PlainCommand, { kind: "call" }>,
  find: FindSource,
  style?: Style,
): string[] {
  const ir = moduleOf(module, find);
  const params = ir?.commands.find(({ name }) => name === command)?.params;
  return args.map((bytes, i) => {
    const param = params?.[i];
    return param === undefined
      ? shown(bytes, undefined, ir)
      : `${param.name} = ${shown(bytes, param.shape, ir, style)}`;
  });
}

/** In the notation of `--expect`, with the row's unit and account. */
function expectationOf({ table, account, unit, least }: ContractExpectation, find: FindSource, style?: Style): string {
  const dot = table.lastIndexOf(".");
  const ir = moduleOf(table.slice(0, Math.max(dot, 0)), find);
  const found = ir?.tables.find(({ name }) => name === table.slice(dot + 1));
  const [unitShape, accountShape] = found === undefined ? [] : partsOfKey(found);
  const inside = `${unit === "" ? "" : `${shown(unit, unitShape, ir, style)}, `}${shown(account, accountShape, ir, style)}`;
  return `${nameOf(table)}[${inside}] >= ${least}`;
}

function moduleOf(path: string, find: FindSource): IrModule | undefined {
  const source = find(path, { file: path, text: "" });
  const loaded = source === undefined ? undefined : loadModule(createLibrary(find), source);
  return loaded?.ok === true ? lowerModule(loaded.module.module) : undefined;
}

/** Shows the bytes in hex if the type is unknown. */
function shown(bytes: string, shape: Shape | undefined, ir: IrModule | undefined, style?: Style): string {
  const read = shape === undefined || ir === undefined ? undefined : decode(bytes, shape, ir.shapes);
  if (shape === undefined || ir === undefined || read?.ok !== true) return `0x"${bytesToHex(bytesOfText(bytes))}"`;
  const { text } = showUpTo(shownMax, read.value, shape, ir.shapes);
  return style === undefined ? text : readableText(text, shape, ir.shapes, style);
}
