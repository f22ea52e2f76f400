/** Says what a route does with wishes that it cannot grant: which ones it refuses, and how its answer names the others. */
import type { IncomingHttpHeaders } from "node:http";
import { isWhole } from "../../cluster/http/server.ts";
import { judgeOf, type Names } from "../../sdk/unknown-names.ts";
import { warningsHeaderBytesMax } from "../limits.ts";
import type { Read } from "./check-request.ts";
import type { Answer, Route } from "./route.ts";
import { type Advice, placesIn } from "./unknown-fields.ts";

type Described = Pick<Route, "method" | "path" | "params" | "query" | "headers" | "body" | "onlyReads">;

const keyHeader = "Idempotency-Key";

function sendsCommands({ method, onlyReads }: Described): boolean {
  return method === "POST" && onlyReads === undefined;
}

/** Browsers, monitors and programs of the original Juno add parameters of their own to the other paths. */
function isRead(route: Described): boolean {
  return !sendsCommands(route) && route.path.startsWith("/v1/");
}

/** Follows from the route's schemas, so that a new route is guarded like the others. */
export function adviceOf(route: Described): Advice {
  const { params = {}, query = {}, headers = {}, body } = route;
  const places = new Map<string, string>([
    ...(body === undefined ? [] : placesIn(body.schema).reverse()).map(
      ([name, path]) => [name, `write it in the body as ${path}`] as const,
    ),
    ...Object.keys(query).map((name) => [name, `write it in the URL, as ?${name}=`] as const),
  ]);
  if (keyHeader in headers) places.set("key", `send the header ${keyHeader}`);
  const guarded: { -readonly [Wish in keyof NonNullable<Names["guarded"]>]: string } = {};
  const guard = (wish: keyof typeof guarded, otherwise?: string): void => {
    if (places.has(wish)) guarded[wish] = `is in the wrong place; ${places.get(wish)}`;
    else if (otherwise !== undefined) guarded[wish] = `is not supported here; ${otherwise}`;
  };
  if (sendsCommands(route)) {
    guard("key", `/v1/commands takes the header ${keyHeader}`);
    guard("expect", "it is a part of a call");
    guard("gas");
    guard("args");
  } else if (places.has("atLeast")) {
    guard("atLeast");
    guard("at", "this route reads the newest state. Use atLeast, or juno contract query --ledger FILE --at INDEX");
  }
  if ("table" in params || "table" in query) guard("where", "/v1/tables takes where");
  const receipt = "ask for each command's receipt at /v1/commands/CLIENT/REQUEST?receipt=1";
  const elsewhere = { ...(sendsCommands(route) && { receipt }), ...Object.fromEntries(places) };
  return { guarded, elsewhere, isRead: isRead(route) };
}

/** Of all headers, only these are wishes: proxies and browsers add many others. */
export function checkHeaders(route: Described, given: IncomingHttpHeaders, body: unknown): Read<undefined> {
  const { method, headers = {} } = route;
  const warnings: string[] = [];
  if (method === "GET" && (Number(given["content-length"]) > 0 || given["transfer-encoding"] !== undefined))
    return { ok: false, reason: "a GET has no body; write the parameters in its URL, as with curl -G" };
  if (given["last-event-id"] !== undefined && !("Last-Event-ID" in headers))
    warnings.push("the header Last-Event-ID was ignored");
  const hasKey = keyHeader in headers ? given["idempotency-key"] !== undefined : Object(body).key !== undefined;
  const unknownHeader = sendsCommands(route) && !hasKey ? Object.keys(given).find(namesKey) : undefined;
  if (unknownHeader === undefined) return { ok: true, value: undefined, warnings };
  const hasOwnKey = route.body !== undefined && placesIn(route.body.schema).some(([name]) => name === "key");
  const ownAdvice = hasOwnKey ? "is not supported here; write key in the body" : "is not supported here";
  const advice = keyHeader in headers ? `is unknown; write ${keyHeader}` : ownAdvice;
  return { ok: false, reason: `the header ${unknownHeader} ${advice}` };
}

function namesKey(header: string): boolean {
  return header.includes("idem") && judgeOf(header, { known: {}, guarded: { key: "" } })("", () => false).isRefused;
}

/**
 * A JSON document gets the field `warnings`, and a stream of JSON a first line with it. These and all other answers also get a header. `isFile`
 * keeps a document as it is.
 */
export function withWarnings(answer: Answer, warnings: readonly string[], isFile: boolean): Answer {
  if (warnings.length === 0) return answer;
  const { type, content } = answer;
  const field = `"warnings":${JSON.stringify(warnings)}`;
  const headed = { ...answer, headers: { ...answer.headers, "Juno-Warnings": headerOf(warnings) } };
  if (isFile) return headed;
  if (!isWhole(content)) {
    // A comment, since readers of events take each `data` for an entry.
    if (type === "text/event-stream") return { ...headed, content: after(`: {${field}}\n\n`, content) };
    return type === "application/x-ndjson" ? { ...headed, content: after(`{${field}}\n`, content) } : headed;
  }
  if (!/^application\/(problem\+)?json/.test(type)) return headed;
  const [first = Buffer.from("{}"), ...rest] = typeof content === "string" ? [Buffer.from(content)] : [content].flat();
  const comma = first[1] === "}".charCodeAt(0) ? "" : ",";
  return { ...headed, content: [Buffer.from(`{${field}${comma}`), first.subarray(1), ...rest] };
}

/** For a problem that may have warnings already. */
export function addWarning(answer: Answer, warning: string): Answer {
  const { content } = answer;
  if (!isWhole(content)) return answer;
  const text = typeof content === "string" ? content : Buffer.concat([content].flat()).toString();
  const { warnings = [], ...fields } = JSON.parse(text);
  return withWarnings({ ...answer, content: `${JSON.stringify(fields)}\n` }, [...warnings, warning], false);
}

/** Puts the warning first, where no cut can remove it. */
export function addWarningToHeader(answer: Answer, warning: string): Answer {
  const others: string[] = JSON.parse(answer.headers?.["Juno-Warnings"] ?? "[]");
  return { ...answer, headers: { ...answer.headers, "Juno-Warnings": headerOf([...new Set([warning, ...others])]) } };
}

/** A JSON array in ASCII, with as many warnings as fit. */
function headerOf(warnings: readonly string[]): string {
  const escaped = (letter: string): string => `\\u${letter.charCodeAt(0).toString(16).padStart(4, "0")}`;
  let items = "";
  for (const warning of warnings) {
    const item = JSON.stringify(warning).replace(/[^ -~]/g, escaped);
    if (items.length + item.length > warningsHeaderBytesMax) return `[${items}"and more"]`;
    items += `${item},`;
  }
  return `[${items.slice(0, -1)}]`;
}

/** No generator: that would not close `rest` if it is closed before its first piece. */
function after(first: string, rest: AsyncIterable<string | Uint8Array>): AsyncIterableIterator<string | Uint8Array> {
  const [pieces, unsent] = [rest[Symbol.asyncIterator](), [first]];
  return {
    next: async () => {
      const value = unsent.pop();
      return value === undefined ? pieces.next() : { value };
    },
    return: async () => (await pieces.return?.()) ?? { done: true, value: undefined },
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}
