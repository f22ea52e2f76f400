/** `juno books open`, `account`, `debits`, `post`, `reverse` and `close`: each sends one command. */
import { bytesToHex } from "@noble/hashes/utils.js";
import type { JunoClient } from "../../client/client.ts";
import { createKnownModules, resolveCall } from "../../client/contracts/known-modules.ts";
import { standardSource } from "../../client/find-source.ts";
import { readIdentity } from "../../client/open-client.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import { rulesOfStandard } from "../../hopper/ir/standard-versions.ts";
import type { JsonValue } from "../../hopper/json/interface.ts";
import { isRemoved } from "../../hopper/json/member-names.ts";
import { booksModule, gasOfPosting, postingCall, startOfDay } from "../../sdk/books.ts";
import { readAmount, showAmount } from "../../sdk/decimals.ts";
import { namedMembersOf } from "../../sdk/named-members.ts";
import type { Book, Call } from "../../sdk/types.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { typedOutcome } from "../../state-machine/typed-outcome.ts";
import { plural } from "../../wire/plural.ts";
import type { Context } from "../context.ts";
import { askConfiguration } from "../contract/ask-members.ts";
import { listModules } from "../contract/ask-modules.ts";
import { sendOrPropose } from "../contract/contract-sign.ts";
import { olderRulesText } from "../contract/faulty-modules.ts";
import { exitCodes } from "../exit-codes.ts";
import { knownMembers } from "../known-members.ts";
import { visible } from "../print-data.ts";
import { Stop } from "../stop.ts";
import { compare, whyRestored } from "./compare.ts";
import { flawOfName, limits } from "./limits.ts";
import { lookUp } from "./look-up.ts";
import { reversalOf, spellingKey, whyMisspelt } from "./references.ts";
import { openSender, reasonOf, refuseFaultyModule, type Sender, timeoutSignal, untilGatewayHas } from "./sender.ts";
import {
  findBook,
  flagOfPrincipal,
  ownPrincipal,
  principalOfFlag,
  type SenderFlags,
  type Session,
  untilGatewayIsCurrent,
  withPresentMembers,
  withSession,
} from "./session.ts";
import { openSimilarFinder, whySimilar } from "./similar.ts";

/** With `cosigner`, the command is written to `out` for signatures, and is not sent. */
export type WriteFlags = SenderFlags & { readonly cosigner?: readonly string[]; readonly out?: string };
export type OpenFlags = SenderFlags & { readonly currency: string; readonly decimals?: number };
export type AccountFlags = WriteFlags & {
  readonly owner?: string;
  readonly floor?: string;
  readonly allowSimilar?: boolean;
};
type DatedFlags = WriteFlags & { readonly day: string; readonly memo: string };
export type PostFlags = DatedFlags & { readonly allowSimilar?: boolean };
export type ReverseFlags = DatedFlags & { readonly as?: string };

/** How many log entries the signers of a file have time for. */
const signingEntries = 1_000_000;

const unchanged = "The book already has this posting; nothing has changed.";

export function openBook(this: Context, flags: OpenFlags, name: string): Promise<void> {
  return withSession(this, flags, async (session) => {
    const flaw = /^\.\.?$/.test(name) ? "cannot be part of a URL; choose another one" : flawOfName(name);
    if (flaw !== undefined) throw new Stop(`the book's name ${flaw}`);
    const { code, decimals } = currencyOf(flags);
    await using sender = await openSender(session, flags);
    const keeper = keeperOf(session);
    const terms = `in ${code} with ${plural(decimals, "decimal")}, kept by ${flagOfPrincipal(session, keeper)}`;
    // By names, so that a replaced key does not lead to a second book.
    const isOwn = (one: Book): boolean => flagOfPrincipal(session, one.keeper) === flagOfPrincipal(session, keeper);
    const { books: named } = await session.books.list({ name });
    const old = named.find(isOwn);
    if (old !== undefined && (old.code !== code || old.decimals !== decimals))
      throw new Stop(
        visible(
          `the book "${name}" exists, in ${old.code} with ${plural(old.decimals, "decimal")}; choose another name`,
        ),
        exitCodes.failed,
      );
    if (old !== undefined) return say(session, `The book "${name}" is already open, ${terms}.`);
    const [taken] = named;
    if (taken !== undefined)
      throw new Stop(
        visible(`the book "${name}" exists, kept by ${flagOfPrincipal(session, taken.keeper)}; choose another name`),
        exitCodes.failed,
      );
    const current = await withPresentMembers(session);
    if (sender.client !== undefined) await publishModule(sender.client, flags);
    const args = { book: { keeper: keeperOf(current), name }, code, decimals };
    await sendOne(
      session,
      sender,
      { module: booksModule, command: "open", args },
      `Opened the book "${name}" ${terms}`,
    );
  });
}

function keeperOf(session: Session): JsonValue {
  const { keeper: given } = session.flags;
  const keeper = given === undefined ? ownPrincipal(session) : principalOfFlag(session, "--keeper", given);
  if (keeper === undefined) throw new Stop("the signer is not a member; name the keeper with --keeper");
  return keeper;
}

function currencyOf({ currency, decimals }: OpenFlags): Pick<Book, "code" | "decimals"> {
  const isIso = Intl.supportedValuesOf("currency").includes(currency.toUpperCase());
  const code = isIso ? currency.toUpperCase() : currency;
  const usual = isIso ? new Intl.NumberFormat("en", { style: "currency", currency }).resolvedOptions() : undefined;
  const chosen = decimals ?? usual?.maximumFractionDigits;
  if (chosen !== undefined) return { code, decimals: chosen };
  throw new Stop(
    `--currency: "${visible(currency)}" is not a code of ISO 4217, such as USD; correct it, or add --decimals`,
  );
}

/** The first book of a cluster publishes the module. */
async function publishModule(client: JunoClient, flags: SenderFlags): Promise<void> {
  const signal = timeoutSignal(flags);
  const listed = await listModules(client, { signal, path: booksModule });
  if (!listed.ok) throw new Stop(listed.reason, listed.code);
  const { rules, modules } = listed.value;
  if (modules.length > 0) return;
  if (rules < rulesOfStandard(booksModule)) throw new Stop(olderRulesText(booksModule, rules), exitCodes.failed);
  const source = standardSource(booksModule)?.text ?? "";
  const payload = encodeContractCommand({ kind: "publish", path: booksModule, source });
  const receipt = await client.send(payload, { signal }).catch((error: Error) => {
    throw new Stop(
      `${booksModule} is not published yet: ${error.message}; run the same command again`,
      exitCodes.pending,
    );
  });
  const outcome = showOutcome(receipt.outcome);
  if (!outcome.ok) throw new Stop(reasonOf({ ...outcome, ...typedOutcome(outcome) }), exitCodes.failed);
}

export function setAccount(this: Context, flags: AccountFlags, bookName: string, given: string): Promise<void> {
  return withSession(this, flags, async (opened) => {
    const readsAccount = flags.owner === undefined || flags.floor === undefined;
    const session = await (readsAccount ? untilGatewayIsCurrent(opened) : withPresentMembers(opened));
    const book = await findBook(session, bookName);
    const name = given.normalize("NFC");
    const { balances } = await session.books.balances(book.name, { keeper: book.keeper });
    if (!flags.allowSimilar) checkAccounts(balances, [name]);
    // A flag that is left out keeps what the account has.
    const old = balances.find(({ account }) => account === name);
    const owner =
      flags.owner === undefined ? (old?.owner ?? book.keeper) : principalOfFlag(session, "--owner", flags.owner);
    const floor = flags.floor ?? old?.floor ?? "none";
    const units = floor === "none" ? "Nothing" : { $: "Just", 0: String(unitsOf(book, "--floor", floor)) };
    const done = `The account "${name}" belongs to ${flagOfPrincipal(session, owner)}, and has ${floor === "none" ? "no floor" : `the floor ${floor}`}`;
    await sendOrWrite(session, flags, callOf(book, "account", { name, owner, floor: units }), done);
  });
}

/** The import's checks of accounts' names. */
function checkAccounts(known: readonly { readonly account: string }[], names: readonly string[]): void {
  const exact = new Set(known.map(({ account }) => account));
  const spellings = new Map(known.map(({ account }) => [spellingKey(account), account]));
  for (const name of names.filter((one) => !exact.has(one))) {
    const flaw = name === name.trim() ? flawOfName(name) : "begins or ends with a space; remove it";
    if (flaw !== undefined) throw new Stop(visible(`the account "${name}" ${flaw}`));
    const first = spellings.get(spellingKey(name)) ?? name;
    if (first !== name) throw new Stop(visible(whyMisspelt(name, first)));
    spellings.set(spellingKey(name), name);
  }
}

export function setDebits(
  this: Context,
  flags: WriteFlags,
  bookName: string,
  given: string,
  who: string,
): Promise<void> {
  return withSession(this, flags, async (session) => {
    const book = await findBook(session, bookName);
    const args = { name: given.normalize("NFC"), isAllowed: who === "anyone" };
    await sendOrWrite(
      session,
      flags,
      callOf(book, "allowDebits", args),
      `${args.isAllowed ? "Anyone" : "Only its owner"} may debit the account "${given}"`,
    );
  });
}

export function post(
  this: Context,
  flags: PostFlags,
  name: string,
  ref: string,
  ...written: readonly string[]
): Promise<void> {
  return withSession(this, flags, async (session) => {
    const book = await findBook(session, name);
    const legs = written.map((leg) => {
      const [, account, amount = ""] = /^(.+)=([^=]*)$/s.exec(leg) ?? [];
      if (account === undefined) throw new Stop(`"${visible(leg)}" is not a leg; write it like Assets:Bank=-12.50`);
      return {
        account: account.normalize("NFC"),
        amount: showAmount(unitsOf(book, visible(account), amount), book.decimals),
      };
    });
    const flaw = flawOfName(ref);
    if (flaw !== undefined) throw new Stop(`the reference ${flaw}`);
    const { balances } = await session.books.balances(name, { keeper: book.keeper });
    checkAccounts(
      balances,
      legs.map(({ account }) => account),
    );
    const { day, memo } = flags;
    const posting = { line: 1, ref, day, memo, legs };
    const comparing = { session, book, isInFile: (other: string) => other === ref };
    const [compared] = await compare(comparing, [posting]);
    if (compared === undefined) throw new Error("assert: a posting has a status");
    if (compared.status === "present" && compared.found?.memo === memo) return say(session, unchanged);
    if (compared.status === "reversed" && compared.found?.memo === memo)
      return say(session, `${unchanged} It has been reversed.`);
    if (compared.status === "restored") throw new Stop(visible(whyRestored(compared)));
    using finder = openSimilarFinder({ ...comparing, from: day, to: day });
    const similar = (await finder.find(compared.status === "new" && !flags.allowSimilar ? [compared] : [])).get(
      compared,
    );
    if (similar?.isRepeat) throw new Stop(visible(whySimilar(ref, similar.ref)));
    await sendOrWrite(session, flags, postingCall(book, { ...posting, ref: compared.ref }), `Posted "${compared.ref}"`);
  });
}

export function reverse(this: Context, flags: ReverseFlags, name: string, ref: string): Promise<void> {
  return withSession(this, flags, async (session) => {
    const { as: newRef = reversalOf(ref), day, memo } = flags;
    const args = { ref, newRef, day: startOfDay(day), memo: memo === "" ? `Reverses ${ref}` : memo };
    const book = await findBook(session, name);
    // The ledger does not know the days of postings that the module of version 0.4 has made.
    const posted = (await lookUp({ session, book }, [ref])).get(ref)?.posting?.day ?? day;
    if (day < posted)
      throw new Stop(visible(`"${ref}" is dated ${posted}, and its reversal cannot be earlier; choose a later --day`));
    const call = { ...callOf(book, "reverse", args), gas: gasOfPosting(limits.legs) };
    await sendOrWrite(session, flags, call, `Reversed "${ref}" by the posting "${newRef}"`);
  });
}

export function close(this: Context, flags: WriteFlags, name: string, day: string): Promise<void> {
  return withSession(this, flags, async (session) => {
    // Today in the time zone that is furthest ahead.
    const today = new Date(Date.now() + 14 * 3_600_000).toISOString().slice(0, 10);
    if (day > today)
      throw new Stop(`${day} is in the future, and a closed period cannot be reopened; close it when it is over`);
    const book = await findBook(session, name);
    if (book.closed !== null && book.closed >= day)
      return say(session, `The book "${name}" is already closed up to ${book.closed}.`);
    await sendOrWrite(
      session,
      flags,
      callOf(book, "close", { day: startOfDay(day) }),
      `Closed the book "${name}" up to ${day}`,
    );
  });
}

function unitsOf({ decimals }: Book, place: string, amount: string): bigint {
  const units = readAmount(amount, decimals);
  if (units !== undefined) return units;
  throw new Stop(
    `${place}: "${visible(amount)}" is not an amount; write a plain number with at most ${plural(decimals, "decimal")} after a point`,
  );
}

function callOf({ keeper, name }: Book, command: string, args: Readonly<Record<string, unknown>>): Call {
  return { module: booksModule, command, args: { book: { keeper, name }, ...args } };
}

function say({ context }: Session, line: string): void {
  context.process.stdout.write(`${visible(line)}\n`);
}

async function sendOrWrite(session: Session, flags: WriteFlags, call: Call, done: string): Promise<void> {
  if (flags.cosigner !== undefined || flags.out !== undefined) return writeForSigning(session, flags, call);
  await using sender = await openSender(session, flags);
  await sendOne(session, sender, call, done);
}

async function sendOne(session: Session, sender: Sender, call: Call, done: string): Promise<void> {
  const [sent] = await sender.send([call]);
  if (sent === undefined) throw new Error("assert: a command has a result");
  const isRepeat = sent.fault?.name === "AlreadyPosted";
  if (!sent.ok && !isRepeat) throw new Stop(`Nothing has changed. ${reasonOf(sent)}`, exitCodes.failed);
  await untilGatewayHas(session, sent.index);
  say(session, isRepeat ? unchanged : `${done} (log index ${sent.index}).`);
}

/** Throws `Stop` unless the flags fit together. */
export function signingFlags({
  cosigner,
  out,
  viaGateway,
}: WriteFlags): Required<Pick<WriteFlags, "cosigner" | "out">> {
  if (cosigner === undefined || out === undefined || viaGateway)
    throw new Stop("--cosigner and --out must be used together, and cannot be used with --via-gateway");
  return { cosigner, out };
}

export async function writeForSigning(session: Session, flags: WriteFlags, call: Call): Promise<void> {
  const { context, books } = session;
  const { cosigner, out } = signingFlags(flags);
  await refuseFaultyModule(session);
  const identity = readIdentity(flags, context.process.env);
  if (!identity.ok) throw new Stop(identity.reason);
  const asked = await askConfiguration(context, flags, true);
  if (!asked.ok) throw new Stop(asked.reason, asked.code);
  const members = asked.value === undefined ? knownMembers(context, flags) : namedMembersOf(asked.value);
  const others = cosigner.map((name) => {
    const principal = principalOfFlag({ ...session, members }, "--cosigner", name);
    const publicKey = members.find((member) => member.principal === principal && !isRemoved(member))?.publicKeys.at(-1);
    if (publicKey !== undefined) return publicKey;
    throw new Stop(
      `--cosigner: "${visible(name)}" is not one client or admin; of an organisation, name the client that signs`,
    );
  });
  const command = await resolveCall(createKnownModules(), call);
  if (!command.ok) throw new Stop(command.reason);
  const keys = [...new Set([bytesToHex(identity.value.publicKey), ...others])];
  const until = (await books.list({ name: "" })).index + signingEntries;
  await sendOrPropose(context, { ...flags, output: "table", keys, until, out }, command.value);
}
