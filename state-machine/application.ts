/** A user's own state machine, which takes the place of contracts. Source: docs/clients/state-machine.md. */
import { bytesToHex } from "@noble/hashes/utils.js";
import { decodeUtf8 } from "../hopper/run/codec/utf8.ts";

/** A result with `ok: false` must leave the state unchanged. `text` has at most 100,000 characters. */
export type ApplicationResult = { readonly ok: boolean; readonly text: string };

export type ApplicationContext = {
  /** The id of the client that signed the command. */
  readonly client: number;
  /** The command's log index. */
  readonly index: number;
  /** The agreed time, in milliseconds since 1970. */
  readonly time: number;
};

/** Equal commands in equal order must give equal results and snapshots on every node. */
export type Application = {
  readonly apply: (payload: Uint8Array, context: ApplicationContext) => ApplicationResult;
  /** Must not change the state. */
  readonly query: (question: Uint8Array) => ApplicationResult;
  /** The whole state, from which `create` continues. */
  readonly snapshot: () => Uint8Array;
};

/** The export `create` of an application's module. Without a snapshot, it returns the first state. */
export type CreateApplication = (snapshot?: Uint8Array) => Application;

/** The exports of a module. `commandMs` is the time that it declares for a command, or 0. */
export type ApplicationModule = { readonly create: CreateApplication; readonly commandMs: number };

/** Queries name this in the place of a contract's path. That keeps their bytes apart from the questions that nodes answer themselves. */
export const applicationPath = "application";

export const contractsOffText = "contracts, books and deals are off, since this cluster runs its own application";

/** Its message is the same on every node, unlike those of the JavaScript engine. */
export class WrongShape extends Error {}

/** As much as a contract's result. */
const textCharactersMax = 100_000;

/** Clients, gateways and receipts read values and events from a text of this form (typed-outcome.ts), and shorten it. */
const contractsForm = /^[^\n]* for \d* gas(\n|$)|^Fault .*, for \d+ gas; /;

/** Calls `create`. This and the returned functions throw `WrongShape` for any value that the types forbid, and share no bytes with the module. */
export function startApplication(create: CreateApplication, snapshot?: Uint8Array): Application {
  const made = notPromised("create", create(snapshot && new Uint8Array(snapshot)));
  for (const name of ["apply", "query", "snapshot"] as const) {
    if (typeof made?.[name] !== "function")
      throw new WrongShape(`create must return an object with the function ${name}`);
    if (made[name].constructor.name === "AsyncFunction") throw promised(name);
  }
  return {
    apply: (payload, context) => checkedResult("apply", made.apply(new Uint8Array(payload), { ...context })),
    query: (question) => checkedResult("query", made.query(new Uint8Array(question))),
    snapshot: () => {
      const bytes = notPromised("snapshot", made.snapshot());
      if (!(bytes instanceof Uint8Array)) throw new WrongShape("snapshot must return a Uint8Array");
      return new Uint8Array(bytes);
    },
  };
}

function checkedResult(name: string, result: ApplicationResult | undefined): ApplicationResult {
  const { ok, text } = notPromised(name, result) ?? {};
  if (typeof ok !== "boolean" || typeof text !== "string")
    throw new WrongShape(`${name} must return { ok: boolean, text: string }`);
  if (text.length > textCharactersMax)
    throw new WrongShape(`${name} must return a text of at most ${textCharactersMax} characters`);
  if (!text.isWellFormed()) throw new WrongShape(`${name} must not return a text with half of a surrogate pair`);
  if (contractsForm.test(text))
    throw new WrongShape(`${name} must not end its text's first line with "for N gas", as contracts do`);
  return { ok, text };
}

function notPromised<T>(name: string, value: T): T {
  if (!(value instanceof Promise)) return value;
  // An unhandled rejection would end the node.
  value.catch(() => undefined);
  throw promised(name);
}

function promised(name: string): WrongShape {
  return new WrongShape(`${name} must be synchronous, but returns a promise`);
}

/** Bytes for people: their text, or `0x` and hex if they are not UTF-8. A text that begins with `0x` is in hex too, so no two look alike. */
export function applicationText(bytes: Uint8Array): string {
  const decoded = decodeUtf8(bytes);
  return decoded.ok && !decoded.text.startsWith("0x") ? decoded.text : `0x${bytesToHex(bytes)}`;
}
