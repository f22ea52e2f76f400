/** What every verb of `juno books` starts with: its gateway, its book, the members' names, and the report of a failure. */
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { readIdentity, type WhichClient } from "../../client/open-client.ts";
import { commandLine } from "../../config/juno-command.ts";
import { type JsonValue, memberOf } from "../../hopper/json/interface.ts";
import { type Books, booksOf } from "../../sdk/books.ts";
import { GatewayError } from "../../sdk/errors.ts";
import type { Gateway } from "../../sdk/http.ts";
import { principalOf } from "../../sdk/sign-call.ts";
import type { Book } from "../../sdk/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { type GatewayFlags, gatewayOf, Unavailable } from "../mirror/gateway-flags.ts";
import { NoRoom } from "../mirror/spool.ts";
import { visible } from "../print-data.ts";
import { Stop } from "./stop.ts";

export type BooksFlags = GatewayFlags & WhichClient & { readonly timeout: number; readonly keeper?: string };

type Member = { readonly name: string; readonly principal: string; readonly former: readonly string[] };

export type Session = {
  readonly context: Context;
  readonly flags: BooksFlags;
  /** Its `json` waits while the gateway is catching up. */
  readonly gateway: Gateway;
  readonly books: Books;
  readonly members: readonly Member[];
};

const retryMs = 250;

export async function withSession(
  context: Context,
  flags: BooksFlags,
  act: (session: Session) => Promise<void>,
): Promise<void> {
  const opened = gatewayOf(flags);
  if (!opened.ok) return fail(context, exitCodes.usage, opened.reason);
  const gateway = patient(opened.value, flags.timeout);
  try {
    const { members } = await gateway.json<{ members: Member[] }>("/v1/members");
    await act({ context, flags, gateway, books: booksOf(gateway), members });
  } catch (error) {
    if (error instanceof Stop) return fail(context, error.code, error.message);
    if (error instanceof GatewayError)
      return fail(context, error.code === "gone" ? exitCodes.failed : exitCodes.usage, visible(error.message));
    if (!(error instanceof Unavailable || error instanceof NoRoom)) throw error;
    const isLocal = error instanceof Unavailable && flags.gateway === undefined;
    fail(
      context,
      exitCodes.failed,
      `${error.message}${isLocal ? `. See: ${commandLine("status", "--dir", flags.dir)}` : ""}`,
    );
  }
}

function patient(gateway: Gateway, seconds: number): Gateway {
  async function json<T>(path: string): Promise<T> {
    for (const until = performance.now() + seconds * 1000; ; await sleep(retryMs)) {
      try {
        return await gateway.json<T>(path);
      } catch (error) {
        const cause = error instanceof Unavailable ? error.cause : undefined;
        const isTransient = cause instanceof GatewayError && cause.retryAfter !== undefined;
        if (!isTransient || (seconds > 0 && performance.now() > until)) throw error;
      }
    }
  }
  return { ...gateway, json };
}

/** The key of the client that the flags name; undefined without its files, as on a machine that only has a gateway's address. */
export function ownPrincipal({ context, flags }: Session): string | undefined {
  const identity = readIdentity(flags, context.process.env);
  return identity.ok ? principalOf(identity.value.publicKey) : undefined;
}

/** Reads a member's name, `key:HASH`, or JSON. Several, with commas between them, mean any one of them. */
export function principalNamed({ members }: Session, flag: string, written: string): JsonValue {
  if (written.startsWith("{")) {
    try {
      return JSON.parse(written);
    } catch {
      throw new Stop(`${flag}: this is not JSON; give members' names, key:HASH, or a principal as JSON`);
    }
  }
  const keys = written.split(",").map((part) => {
    const name = part.trim().replace(/^@/, "");
    if (/^key:[\da-f]{64}$/.test(name)) return name;
    const member = members.find((one) => one.name === name);
    if (member !== undefined) return member.principal;
    throw new Stop(
      `${flag}: "${visible(name)}" is no member; the members are ${members.map((one) => one.name).join(", ")}`,
    );
  });
  return keys.length === 1 ? keys.join() : { $: "atLeast", 0: "1", 1: [...new Set(keys)].sort() };
}

/** In the form that `principalNamed` reads. */
export function nameOfPrincipal(session: Session, principal: JsonValue): string {
  if (typeof principal === "string")
    return session.members.find((one) => [one.principal, ...one.former].includes(principal))?.name ?? principal;
  const keys = memberOf(principal, "1");
  const isAnyOne = memberOf(principal, "$") === "atLeast" && memberOf(principal, "0") === "1";
  if (!isAnyOne || !Array.isArray(keys) || keys.length < 2 || keys.some((one) => typeof one !== "string"))
    return JSON.stringify(principal);
  return keys.map((one) => nameOfPrincipal(session, one)).join(",");
}

/** If several keepers use the name, the book is that of `--keeper`, or else this client's own. */
export async function findBook(session: Session, name: string): Promise<Book> {
  const { keeper } = session.flags;
  const { books: named } = await session.books.list({ name });
  const wanted = keeper === undefined ? ownPrincipal(session) : principalNamed(session, "--keeper", keeper);
  // By names, so that a member's former keys count too.
  const isWanted = (one: Book): boolean =>
    wanted !== undefined && nameOfPrincipal(session, one.keeper) === nameOfPrincipal(session, wanted);
  const exact = named.find((one) => isDeepStrictEqual(one.keeper, wanted));
  const book = keeper === undefined && named.length === 1 ? named[0] : (exact ?? named.find(isWanted));
  if (book !== undefined) return book;
  const keepers = named.map((one) => nameOfPrincipal(session, one.keeper)).join("; ");
  if (named.length > 0)
    throw new Stop(visible(`choose among the books "${name}" with --keeper; their keepers are ${keepers}`));
  const opening = commandLine("books", "open", name, "--currency", "CODE");
  throw new Stop(
    visible(`there is no book "${name}". To see all: ${commandLine("books", "list")}. To open it: ${opening}`),
  );
}
