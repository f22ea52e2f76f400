/** What every verb of `juno books` starts with: its gateway, its book, the members' names, and the report of a failure. */

import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { readIdentity, type WhichClient } from "../../client/open-client.ts";
import { commandLine } from "../../config/juno-command.ts";
import type { JsonValue } from "../../hopper/json/interface.ts";
import {
  anyOf,
  keysNamed,
  keysOfAnyOne,
  keysWritten,
  nameOfPrincipal,
  organisationOf,
  principalNamed,
} from "../../hopper/json/member-names.ts";
import { readValue } from "../../hopper/json/read-value.ts";
import { type Books, booksOf } from "../../sdk/books.ts";
import { GatewayError } from "../../sdk/errors.ts";
import type { Gateway } from "../../sdk/http.ts";
import { type ListedMember, namedMembersOf, principalOfMember } from "../../sdk/named-members.ts";
import { principalOf } from "../../sdk/sign-call.ts";
import type { Book } from "../../sdk/types.ts";
import { principalOfJson } from "../../state-machine/typed-call.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { askConfiguration } from "../contract/ask-members.ts";
import { exitCodes } from "../exit-codes.ts";
import { visible } from "../print-data.ts";
import { Stop } from "../stop.ts";
import { commitIndexAt, type GatewayFlags, gatewayOf, jsonWhenReady, stopOf, Unavailable } from "../with-gateway.ts";

export type BooksFlags = GatewayFlags & WhichClient & { readonly timeout: number; readonly keeper?: string };
export type SenderFlags = BooksFlags & { readonly viaGateway?: boolean };

const retryMs = 250;

/** The gateway answers, but the cluster does not. */
class CutOff extends Stop {
  constructor(doubt: string) {
    super(`nothing was sent: ${visible(doubt)}`, exitCodes.pending);
  }
}

export type Session = {
  readonly context: Context;
  readonly flags: SenderFlags;
  /** Its `json` waits while the gateway is catching up. */
  readonly gateway: Gateway;
  readonly books: Books;
  readonly members: readonly ListedMember[];
  /** The gateway's client, if a flag refers to it. */
  readonly gatewayClient: ListedMember | undefined;
};

export async function withSession(
  context: Context,
  flags: SenderFlags & { readonly owner?: string },
  act: (session: Session) => Promise<void>,
): Promise<void> {
  const opened = gatewayOf(flags, context.process.stderr);
  if (!opened.ok) return fail(context, exitCodes.usage, opened.reason);
  const gateway = patient(opened.value, flags.timeout);
  try {
    const members = await membersAt(gateway);
    const isMeant = flags.viaGateway || /(^|,)\s*@?gateway\s*(,|$)/.test(`${flags.keeper},${flags.owner}`);
    const cluster = isMeant ? await gateway.json<{ gateway: { client: number } }>("/v1/cluster") : undefined;
    const gatewayClient = members.find(({ role, id }) => role === "client" && id === cluster?.gateway.client);
    await act({ context, flags, gateway, books: booksOf(gateway), members, gatewayClient });
  } catch (error) {
    const { code, message } = stopOf(error);
    const isLocal = (error instanceof Unavailable || error instanceof CutOff) && flags.gateway === undefined;
    const advice = isLocal ? `. See: ${commandLine("status", "--dir", flags.dir)}` : "";
    fail(context, code, error instanceof GatewayError ? visible(message) : message + advice);
  }
}

async function membersAt(gateway: Gateway): Promise<readonly ListedMember[]> {
  const { members, removed = [] } = await gateway.json<{ members: ListedMember[]; removed?: ListedMember[] }>(
    "/v1/members",
  );
  return [...members, ...removed];
}

function patient(gateway: Gateway, seconds: number): Gateway {
  return { ...gateway, json: <T>(path: string): Promise<T> => jsonWhenReady<T>(gateway, path, seconds) };
}

/**
 * Waits up to `--timeout` for all that is committed now, and returns the session with the members of that time. Commands that are
 * computed from an old book would undo or repeat later ones, and an old name would stand for a replaced key.
 */
export async function untilGatewayIsCurrent(session: Session): Promise<Session> {
  const { books, gateway, flags } = session;
  for (const until = performance.now() + flags.timeout * 1000; ; await sleep(retryMs)) {
    // First, since the gateway asks the validators for these, and so learns how far the log goes.
    const members = await membersAt(gateway);
    const doubtOfMembers = gateway.doubt?.();
    await books.list({ name: "", atLeast: await commitIndexAt(gateway) });
    const doubt = gateway.doubt?.() ?? doubtOfMembers;
    // A file for signers can be written while the cluster is down. The warning has been shown.
    if (doubt === undefined || isForSigners(flags)) return withMembers(session, members);
    if (flags.timeout > 0 && performance.now() > until) throw new CutOff(doubt);
  }
}

/**
 * The session with the present members, for a command that needs nothing else from the gateway. A verb that signs asks the validators
 * itself, so it works next to a gateway that is cut off.
 */
export async function withPresentMembers(session: Session): Promise<Session> {
  const { context, flags } = session;
  if (flags.viaGateway) return untilGatewayIsCurrent(session);
  // The gateway has just confirmed its members, or the warning has been shown.
  if (isForSigners(flags)) return session;
  const asked = await askConfiguration(context, flags, false);
  if (!asked.ok) throw new Stop(asked.reason, asked.code);
  return asked.value === undefined ? session : withMembers(session, namedMembersOf(asked.value));
}

function withMembers(session: Session, members: readonly ListedMember[]): Session {
  const gatewayClient = members.find(({ role, id }) => role === "client" && id === session.gatewayClient?.id);
  return { ...session, members, gatewayClient };
}

function isForSigners(flags: SenderFlags): boolean {
  return "out" in flags && flags.out !== undefined;
}

/** The principal of the client that signs. Undefined without the client's files, as on a machine that only has a gateway's address. */
export function ownKey({ context, flags, gatewayClient, members }: Session): string | undefined {
  if (flags.viaGateway) return gatewayClient?.principal;
  const identity = readIdentity(flags, context.process.env);
  if (!identity.ok) return undefined;
  return principalOfMember(members, identity.value.publicKey) ?? principalOf(identity.value.publicKey);
}

/** The organisation of the key that signs, or else that key. */
export function ownPrincipal(session: Session): JsonValue | undefined {
  const [{ members }, key] = [session, ownKey(session)];
  if (key === undefined) return undefined;
  const organisation = organisationOf(members, nameOfPrincipal(members, key)?.name ?? "");
  const named = organisation === undefined ? undefined : principalNamed(members, organisation);
  return named?.ok ? named.value : key;
}

/** Reads a name, `gateway`, `key:HASH`, JSON, or Hopper's notation. Several, with commas between them, mean any one of them. */
export function principalOfFlag({ members, gatewayClient }: Session, flag: string, written: string): JsonValue {
  const checked = <T>(read: Checked<T>): T => {
    if (read.ok) return read.value;
    throw new Stop(visible(`${flag}: ${read.reason}`));
  };
  if (written.startsWith("{")) return checked(principalOfJson(members, written));
  const noted = written.startsWith("atLeast(") ? readValue(written) : undefined;
  if (noted !== undefined) return checked(principalOfJson(members, JSON.stringify(noted)));
  const parts = written
    .split(",")
    .map((part) => part.trim().replace(/^@/, ""))
    .map((name) => (name === "gateway" && !keysNamed(members, name).ok ? (gatewayClient?.principal ?? name) : name));
  return anyOf(parts.flatMap((name) => checked(keysWritten(members, name))));
}

/** In the form that `principalOfFlag` reads. */
export function flagOfPrincipal(session: Session, principal: JsonValue): string {
  const named = nameOfPrincipal(session.members, principal)?.name;
  const listed = keysOfAnyOne(principal)?.map((key) => flagOfPrincipal(session, key));
  return named ?? listed?.sort().join(",") ?? (typeof principal === "string" ? principal : JSON.stringify(principal));
}

/** If several keepers use the name, the book is that of `--keeper`, or else this client's own, or else the first. */
export async function findBook(session: Session, name: string): Promise<Book> {
  const { keeper } = session.flags;
  const { books: named } = await session.books.list({ name });
  const wanted = keeper === undefined ? ownPrincipal(session) : principalOfFlag(session, "--keeper", keeper);
  // By names, so that a member's former keys count too.
  const isWanted = (one: Book): boolean =>
    wanted !== undefined && flagOfPrincipal(session, one.keeper) === flagOfPrincipal(session, wanted);
  const isExact = keeper !== undefined && /^\{|key:/.test(keeper);
  const fitting = named.filter((one) => (isExact ? isDeepStrictEqual(one.keeper, wanted) : isWanted(one)));
  const [book, ...others] = keeper === undefined && named.length === 1 ? named : fitting;
  if (book !== undefined && others.length === 0) return book;
  const first = named.find(({ isFirst }) => isFirst);
  const key = ownKey(session);
  const shared = named.filter((one) => key !== undefined && keysOfAnyOne(one.keeper)?.includes(key));
  if (
    keeper === undefined &&
    book === undefined &&
    first !== undefined &&
    (shared.length === 0 || shared.includes(first))
  )
    return first;
  // Only the keys tell apart two books that one member has opened before and after it replaced a key.
  const keysOf = ({ keeper }: Book): string =>
    keysOfAnyOne(keeper)?.join() ?? (typeof keeper === "string" ? keeper : JSON.stringify(keeper));
  const keepers = (
    others.length > 0 ? fitting.map(keysOf) : named.map((one) => flagOfPrincipal(session, one.keeper))
  ).join("; ");
  if (named.length > 0)
    throw new Stop(visible(`choose among the books "${name}" with --keeper; their keepers are ${keepers}`));
  const opening = commandLine("books", "open", name, "--currency", "CODE");
  throw new Stop(
    visible(`there is no book "${name}". To see all: ${commandLine("books", "list")}. To open it: ${opening}`),
  );
}
