/** Reads the commands in a request's body: plain text, or a JSON document. */

import type { FindModule } from "../client/contracts/encode-call.ts";
import { isTable } from "../cluster/settings/layers.ts";
import { parse } from "../state-machine/demo/parse.ts";
import type { Checked } from "../wire/types.ts";
import { encodeCall } from "./contract-call.ts";
import { batchCommandsMax } from "./limits.ts";

/** A command that can be sent; `position` is that of a mistake in its text, from 0. */
export type ReadCommand =
  | { readonly ok: true; readonly payload: Uint8Array }
  | { readonly ok: false; readonly reason: string; readonly position?: number };

/** The contracts that can be called, besides the standard modules. */
export type Published = () => FindModule;

const forms = 'write a command as plain text, {"command":"..."} or {"call":{"module":"...","command":"..."}}';

/** A body that is no JSON document is plain text, whatever its type says: `curl -d` sends another type. */
export function readCommand(body: Uint8Array, published: Published): ReadCommand {
  const text = decode(body);
  if (text === undefined) return { ok: false, reason: "the body is not UTF-8" };
  if (!text.trimStart().startsWith("{")) return readText(text.trim());
  const document = readJson(text);
  return document.ok ? readDocument(document.value, published) : document;
}

/** Reads `{"commands":[...]}`, whose items are texts or documents as for a single command. */
export function readBatch(
  body: Uint8Array,
  published: Published,
): readonly ReadCommand[] | { readonly reason: string } {
  const text = decode(body);
  const document = text === undefined ? undefined : readJson(text);
  if (document === undefined) return { reason: "the body is not UTF-8" };
  if (!document.ok) return document;
  const items = isTable(document.value) ? document.value.commands : undefined;
  if (!Array.isArray(items) || items.length < 1 || items.length > batchCommandsMax) {
    return { reason: `write {"commands":[...]} with 1 to ${batchCommandsMax} commands` };
  }
  return items.map((item: unknown) => (typeof item === "string" ? readText(item) : readDocument(item, published)));
}

function readDocument(document: unknown, published: Published): ReadCommand {
  if (isTable(document) && typeof document.command === "string") return readText(document.command);
  if (isTable(document) && isTable(document.call)) {
    const payload = encodeCall(document.call, published());
    return payload.ok ? { ok: true, payload: payload.value } : payload;
  }
  return { ok: false, reason: forms };
}

/** A mistyped command is not sent: it would only be refused. */
export function readText(text: string): ReadCommand {
  const parsed = parse(text);
  if (parsed.ok) return { ok: true, payload: new TextEncoder().encode(text) };
  const reason = parsed.hint === "" ? parsed.text : `${parsed.text}; ${parsed.hint}`;
  return { ok: false, reason, position: parsed.position };
}

export function readJson(text: string): Checked<unknown> {
  try {
    return { ok: true, value: JSON.parse(text) };
  } catch (error) {
    return { ok: false, reason: `not JSON: ${error instanceof Error ? error.message : String(error)}` };
  }
}

function decode(body: Uint8Array): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(body);
  } catch {
    return undefined;
  }
}
