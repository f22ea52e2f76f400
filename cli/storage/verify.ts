/** `juno verify`: checks a receipt against the genesis and the newest configuration here, without a network. It prints only what it has read from signed bytes. */

import { checkSource } from "../../client/contracts/known-modules.ts";
import { interfaceOfModule } from "../../client/contracts/written-call.ts";
import { readSource, standardSource } from "../../client/find-source.ts";
import { unreadable } from "../../config/files/because.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import { commandLine } from "../../config/juno-command.ts";
import { disclosureFileBytesMax } from "../../deals/limits.ts";
import { LossyJson, parseExactJson } from "../../hopper/json/exact-json.ts";
import type { ModuleInterface } from "../../hopper/json/interface.ts";
import { namesFor, withMemberNames } from "../../hopper/json/member-names.ts";
import { booksModule } from "../../sdk/books.ts";
import { type Disclosure, isDisclosure } from "../../sdk/check-disclosure.ts";
import { senderOf } from "../../sdk/check-proof.ts";
import {
  checkReceipt,
  type EntryReceipt,
  noReceiptText,
  proofOnlyText,
  type Receipt,
  type Verified,
} from "../../sdk/check-receipt.ts";
import type { GenesisFile } from "../../sdk/genesis.ts";
import { type ListedMember, membersAfter } from "../../sdk/named-members.ts";
import {
  currencyIn,
  postingIn,
  type ReadablePosting,
  type Reader,
  readableArguments,
  readableChange,
  readableResult,
} from "../../sdk/readable-outcome.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { readTrusted, type TrustFlags } from "../contract/read-trusted.ts";
import { exitCodes } from "../exit-codes.ts";
import { type OutputForm, renderItems, visible } from "../print-data.ts";

export type VerifyFlags = TrustFlags & {
  readonly with?: string;
  readonly save?: string;
  readonly output: OutputForm;
};

export async function verify(this: Context, flags: VerifyFlags, file: string): Promise<void> {
  const trusted = readTrusted(flags);
  if (!trusted.ok) {
    fail(this, exitCodes.usage, trusted.reason);
    return;
  }
  const { genesis, configurationFile } = trusted.value;
  const receipt = readReceipt(this, file);
  if (receipt === undefined) return;
  const refuse = (reason: string): void =>
    fail(this, exitCodes.verification, `${file}: NOT VALID: ${withRemedy(reason, genesis)}`);
  if (isDisclosure(receipt)) {
    const called = interfaceFor(flags.with);
    if (called?.ok === false) return fail(this, exitCodes.usage, called.reason);
    const { verifyDisclosure } = await import("../deal/verify-disclosure.ts");
    return verifyDisclosure(this, receipt, { ...flags, genesis, called: called?.value, refuse });
  }
  if (flags.save !== undefined) return fail(this, exitCodes.usage, `--save: ${file} is not a disclosure of a deal`);
  const checked = checkReceipt(genesis, receipt);
  if (!checked.ok) return refuse(checked.reason);
  const called = interfaceFor(flags.with, checked.value.call?.module);
  if (called?.ok === false) {
    fail(this, exitCodes.usage, called.reason);
    return;
  }
  const named = called === undefined ? checked : checkReceipt(genesis, receipt, called.value);
  const verified = named.ok ? named.value : checked.value;
  const interfaces = new Map(called === undefined ? [] : [[called.value.path, called.value]]);
  const find = (path: string): ModuleInterface | undefined => {
    const standard = interfaces.has(path) ? undefined : interfaceFor(undefined, path);
    if (standard?.ok) interfaces.set(path, standard.value);
    return interfaces.get(path);
  };
  const reader = { members: membersAfter(genesis, receipt.changes), find, currency: currencyIn(verified) };
  this.process.stdout.write(
    renderItems(flags.output, [verified], () => describe(genesis, configurationFile, verified, reader)),
  );
  if (!verified.ok) fail(this, exitCodes.failed, `${file} is valid, but shows no success: ${visible(verified.text)}`);
}

/** The reasons come from the library, whose remedies are functions. A forged or changed file has no remedy. */
function withRemedy(reason: string, { origin }: GenesisFile): string {
  const another = `${commandLine("receipt", "INDEX")} gets the receipt of a command from a gateway`;
  if (reason === proofOnlyText)
    return `it does not show the command's result, only a proof of its entry. ${another}, unless it is from before rules 4`;
  if (reason === noReceiptText) return `${reason}. ${another}`;
  if (!/this cluster|another cluster/.test(reason)) return reason;
  const earlier = origin && `. For an entry up to ${origin.index}, that is the genesis from before the recovery`;
  return `${reason}. Name your own copy of its cluster's genesis with --genesis${earlier ?? ""}`;
}

/** Also accepts a gateway's whole answer, which has the receipt as a member. Reports why there is none. */
function readReceipt(context: Context, file: string): Receipt | EntryReceipt | Disclosure | undefined {
  try {
    const read = parseExactJson(readTextFile(file, disclosureFileBytesMax));
    return isDisclosure(read) ? read : (read?.receipt ?? read);
  } catch (error) {
    if (error instanceof LossyJson) fail(context, exitCodes.verification, `${file}: NOT VALID: ${error.message}`);
    else if (error instanceof SyntaxError) fail(context, exitCodes.verification, `${file}: NOT VALID: not JSON`);
    else fail(context, exitCodes.usage, unreadable(error, file, "correct the path"));
    return undefined;
  }
}

/** Of the module in `file`, or else of the standard module with this path. */
function interfaceFor(file: string | undefined, path = ""): Checked<ModuleInterface> | undefined {
  const read = file === undefined ? undefined : readSource(file);
  if (read?.ok === false) return read;
  const source = read?.value ?? standardSource(path);
  const module = source && checkSource(source);
  return module?.ok ? { ok: true, value: interfaceOfModule(module.value) } : module;
}

function senderText(members: readonly ListedMember[], client: number): string {
  const { role, id } = senderOf(client);
  const member = members.find((one) => one.role === role && one.id === id);
  return `${role} ${id}${member === undefined ? "" : ` (@${member.name})`}`;
}

function postingLines({ facts, legs }: ReadablePosting): string[] {
  const width = Math.max(...legs.map(({ amount }) => amount.length));
  return [
    ...facts.map(([label, text]) => label.toLowerCase().padEnd(9) + text),
    ...legs.map(({ account, amount }) => `leg      ${amount.padStart(width)}  ${account}`),
  ];
}

function describe(
  { name, clusterId }: GenesisFile,
  configurationFile: string | undefined,
  verified: Verified,
  reader: Omit<Reader, "members"> & { readonly members: readonly ListedMember[] },
): string {
  const { index, trust, query, call, command, client, signedBy = [], ok, text, changes, time } = verified;
  const label = verified.repeat ? "REPEAT " : ok ? "result " : "REFUSED";
  const sent =
    call === undefined ? command : `${call.module}.${call.command} ${JSON.stringify(readableArguments(reader, call))}`;
  // Texts of the demo have no types, and the name of an account must stay as it is.
  const isTyped = verified.gas !== undefined;
  const [result, ...events] = ok ? (isTyped ? readableResult(reader, text, call) : text).split("\n") : [text];
  const posting = label === "result " ? postingIn(reader.members, verified) : undefined;
  // A posting's own row only repeats its legs, in a form that depends on the module's version.
  const shown = changes.filter(({ key }) => posting === undefined || !key.startsWith(`${booksModule}.postings[`));
  const rows = isTyped ? shown.map((one) => readableChange(reader, one)) : changes;
  const { members, currency } = reader;
  const unit = currency === undefined ? "the smallest unit of the book's currency, such as cents" : currency.code;
  const hasAmounts = call?.module === booksModule || verified.events?.some(({ module }) => module === booksModule);
  const lines = [
    `Valid: cluster ${name} (${clusterId.slice(0, 16)}) at index ${index}, signed by ${trust.signedText}`,
    `trust    ${trust.restsOnText}`,
    configurationFile === undefined
      ? "         A member's configuration.json shows later validators: put it next to the genesis, or name it with --configuration."
      : `         Your configuration is ${configurationFile}.`,
    ...(posting === undefined ? [] : postingLines(posting)),
    ...(time === undefined ? [] : [`time     committed at or before ${time}, by the validators' clocks`]),
    query === undefined
      ? `command  ${sent}`
      : `query    ${query.module}: ${withMemberNames(members, query.expression)}`,
    ...(client === undefined ? [] : [`sent by  ${senderText(members, client)}`]),
    ...signedBy.map((key) => `signer   ${namesFor(members)(key) ?? key}`),
    ...(hasAmounts ? [`amounts  in ${unit}`] : []),
    `${label}  ${posting === undefined ? result : "posted"}`,
    ...events.map((line) => `         ${line}`),
    ...rows.map(({ key, before, after }) => `row      ${key}: ${before ?? "none"} -> ${after ?? "none"}`),
  ];
  return lines.map(visible).join("\n");
}
