/** `juno books open`, `account`, `post`, `reverse` and `close`: each sends one command. */
import { bytesToHex } from "@noble/hashes/utils.js";
import type { JunoClient } from "../../client/client.ts";
import { createKnownModules, resolveCall } from "../../client/contracts/known-modules.ts";
import { standardSource } from "../../client/find-source.ts";
import { readIdentity, readMembers } from "../../client/open-client.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import { commandLine } from "../../config/juno-command.ts";
import { booksModule, gasOfPosting, postingCall, startOfDay } from "../../sdk/books.ts";
import { readAmount } from "../../sdk/decimals.ts";
import type { Book, Call } from "../../sdk/types.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { typedOutcome } from "../../state-machine/typed-outcome.ts";
import type { Context } from "../context.ts";
import { listModules } from "../contract/ask-modules.ts";
import { sendOrPropose } from "../contract/contract-sign.ts";
import { exitCodes } from "../exit-codes.ts";
import { visible } from "../print-data.ts";
import { flawOfName, limits } from "./limits.ts";
import { openSender, reasonOf, type Sender, type SenderFlags, timeoutSignal, untilGatewayHas } from "./sender.ts";
import { findBook, flagOfPrincipal, ownPrincipal, principalOfFlag, type Session, withSession } from "./session.ts";
import { Stop } from "./stop.ts";

/** With `cosigner`, the command is written to `out` for signatures, and is not sent. */
export type WriteFlags = SenderFlags & { readonly cosigner?: readonly string[]; readonly out?: string };
export type OpenFlags = SenderFlags & { readonly currency: string; readonly decimals?: number };
export type AccountFlags = WriteFlags & { readonly owner?: string; readonly floor?: string };
export type PostFlags = WriteFlags & { readonly day: string; readonly memo: string };
export type ReverseFlags = PostFlags & { readonly as?: string };

/** How many log entries the signers of a file have time for. */
const signingEntries = 1_000_000;

export function openBook(this: Context, flags: OpenFlags, name: string): Promise<void> {
  return withSession(this, flags, async (session) => {
    const flaw = /^\.\.?$/.test(name) ? "cannot be part of a URL; choose another one" : flawOfName(name);
    if (flaw !== undefined) throw new Stop(`the book's name ${flaw}`);
    const { code, decimals } = currencyOf(flags);
    await using sender = await openSender(session, flags);
    const own = flags.viaGateway ? undefined : ownPrincipal(session);
    const keeper = flags.keeper === undefined ? own : principalOfFlag(session, "--keeper", flags.keeper);
    if (keeper === undefined)
      throw new Stop("with --via-gateway, name the gateway's client or organisation as --keeper");
    const terms = `in ${code} with ${decimals} decimals, kept by ${flagOfPrincipal(session, keeper)}`;
    // By names, so that a replaced key does not lead to a second book.
    const isOwn = (one: Book): boolean => flagOfPrincipal(session, one.keeper) === flagOfPrincipal(session, keeper);
    const old = (await session.books.list({ name })).books.find(isOwn);
    if (old !== undefined && (old.code !== code || old.decimals !== decimals))
      throw new Stop(
        visible(`the book "${name}" exists, in ${old.code} with ${old.decimals} decimals; choose another name`),
        exitCodes.failed,
      );
    if (old !== undefined) return say(session, `The book "${name}" is already open, ${terms}.`);
    if (sender.client !== undefined) await publishModule(sender.client, flags);
    const args = { book: { keeper, name }, code, decimals };
    await sendOne(
      session,
      sender,
      { module: booksModule, command: "open", args },
      `Opened the book "${name}" ${terms}`,
    );
  });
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
  const { rules = 2, modules = [] } = listed.value ?? {};
  if (rules < 4)
    throw new Stop(
      `books need rules 4, and this cluster has rules ${rules}. An admin runs: ${commandLine("rules", "4")}`,
      exitCodes.failed,
    );
  const source = standardSource(booksModule)?.text ?? "";
  if (modules.length > 0) return;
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
  return withSession(this, flags, async (session) => {
    const book = await findBook(session, bookName);
    const name = given.normalize("NFC");
    const { balances } = await session.books.balances(book.name, { keeper: book.keeper, search: name });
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
      unitsOf(book, visible(account), amount);
      return { account: account.normalize("NFC"), amount };
    });
    await sendOrWrite(
      session,
      flags,
      postingCall(book, { ref, day: flags.day, memo: flags.memo, legs }),
      `Posted "${ref}"`,
    );
  });
}

export function reverse(this: Context, flags: ReverseFlags, name: string, ref: string): Promise<void> {
  return withSession(this, flags, async (session) => {
    const { as: newRef = `${ref}-reversal`, day, memo } = flags;
    const args = { ref, newRef, day: startOfDay(day), memo: memo === "" ? `Reverses ${ref}` : memo };
    const call = { ...callOf(await findBook(session, name), "reverse", args), gas: gasOfPosting(limits.legs) };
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
    `${place}: "${visible(amount)}" is not an amount; write a plain number with at most ${decimals} decimals after a point`,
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
  say(
    session,
    isRepeat ? "The book already has this posting; nothing has changed." : `${done} (log index ${sent.index}).`,
  );
}

async function writeForSigning({ context, books }: Session, flags: WriteFlags, call: Call): Promise<void> {
  const { cosigner, out } = flags;
  if (cosigner === undefined || out === undefined || flags.viaGateway)
    throw new Stop("--cosigner and --out must be used together, and cannot be used with --via-gateway");
  const identity = readIdentity(flags, context.process.env);
  if (!identity.ok) throw new Stop(identity.reason);
  const members = readMembers(flags, context.process.env);
  const others = cosigner.map((name) => {
    const member = members.find((one) => one.name === name.replace(/^@/, ""));
    if (member !== undefined) return member.publicKey;
    throw new Stop(
      `--cosigner: "${visible(name)}" is not a member; the members are ${members.map((one) => one.name).join(", ")}`,
    );
  });
  const command = await resolveCall(
    createKnownModules(async () => "unasked"),
    call,
  );
  if (!command.ok) throw new Stop(command.reason);
  const keys = [...new Set([identity.value.publicKey, ...others].map((key) => bytesToHex(key)))];
  const until = (await books.list({ name: "" })).index + signingEntries;
  await sendOrPropose(context, { ...flags, output: "table", keys, until, out }, command.value);
}
