/**
 * The routes of the original Juno, for programs that were written for it. They always answer 200, and say in `status` whether a request
 * was understood. SWIFT messages and queries of the ledger are not among them.
 */

import { z } from "zod";
import { isTable, type Table } from "../cluster/settings/layers.ts";
import type { Checked } from "../wire/types.ts";
import { type Commands, hasRoomFor, resultOf, sendCommands, waitUntilSigned } from "./commands.ts";
import { signMs, waitMax } from "./limits.ts";
import { type ReadCommand, readJson, readText } from "./read-command.ts";
import { json, plainText, type Route } from "./route.ts";
import { waitFor } from "./wait-for.ts";

type Parts = { readonly commands: Commands; readonly refusal: string | undefined };

const malformed = "Malformed input, could not decode input JSON.";

export function oldRoutes(parts: Parts): readonly Route[] {
  const old = (
    path: string,
    summary: string,
    payload: string,
    handle: (payload: Table) => Promise<unknown>,
  ): Route => ({
    id: path,
    method: "POST",
    path: `/api/juno/v1/${path}`,
    summary: `${summary}, as in the original Juno`,
    body: { schema: z.unknown(), about: `\`{"payload":${payload}}\`` },
    answers: { 200: { about: "`status` is `Success` or `Failure`." } },
    handle: async ({ bytes: body }) => {
      const document = readJson(new TextDecoder().decode(body));
      const content = document.ok && isTable(document.value) ? document.value.payload : undefined;
      return json(isTable(content) ? await handle(content) : failure(malformed));
    },
  });
  const one = (payload: Table) => submit(parts, [commandOf(payload)]);
  return [
    {
      id: "hopper",
      method: "POST",
      path: "/hopper",
      summary: "Sends a command and returns its text, as in the original Juno",
      body: { schema: z.unknown(), about: "The command.", type: "text/plain" },
      answers: { 200: { about: "Its result, or why it was not sent.", type: "text/plain" } },
      handle: async ({ bytes: body, signal }) =>
        plainText(await textOf(parts, new TextDecoder().decode(body).trim(), signal)),
    },
    old("accounts/create", "Makes an account", '{"account":"Acct1"}', one),
    old("accounts/adjust", "Adds to an account", '{"account":"Acct1","amount":1.5}', one),
    old("transact", "Sends a command", '{"code":"transfer(A->B, 1%1)","data":""}', one),
    old("cmd/batch", "Sends several of these payloads, each as JSON text", '{"cmds":["..."]}', ({ cmds }) =>
      submit(parts, Array.isArray(cmds) ? cmds.map(commandOfText) : []),
    ),
    old("poll", "Says what became of commands", '{"cmdids":["2-1"]}', async ({ cmdids }) => ({
      results: (Array.isArray(cmdids) ? cmdids : []).flatMap((id) =>
        id === "" ? [] : poll(parts.commands, String(id)),
      ),
    })),
  ];
}

/** Answers as soon as the commands are sent. The id of several is that of the last one, which takes effect after the others. */
async function submit({ commands, refusal }: Parts, read: readonly ReadCommand[]): Promise<object> {
  const payloads = read.flatMap((one) => (one.ok ? [one.payload] : []));
  const flaw = read.find((one) => !one.ok);
  if (flaw?.ok === false) return failure(flaw.reason);
  if (payloads.length === 0) return failure(malformed);
  if (refusal !== undefined) return failure(refusal);
  if (!hasRoomFor(commands, payloads.length)) return failure("too many commands are under way");
  const sending = sendCommands(commands, payloads);
  const last = sending.sent.at(-1);
  await waitUntilSigned(commands, sending, signMs);
  if (sending.cancel() || last?.request === undefined) return failure("too few validators are connected");
  return { status: "Success", cmdid: `${commands.id}-${last.request}`, message: "" };
}

function failure(message: string): object {
  return { status: "Failure", cmdid: "", message };
}

function commandOfText(text: unknown): ReadCommand {
  const document = readJson(String(text));
  return document.ok && isTable(document.value) ? commandOf(document.value) : { ok: false, reason: malformed };
}

function commandOf({ account, amount, code }: Table): ReadCommand {
  if (typeof code === "string") return readText(code);
  if (typeof account !== "string") return { ok: false, reason: malformed };
  if (amount === undefined) return readText(`CreateAccount ${account}`);
  const fraction = fractionOf(amount);
  return fraction.ok ? readText(`AdjustAccount ${account} ${fraction.value}`) : fraction;
}

/** The ledger has exact fractions: 1.25 is 125%100. */
function fractionOf(amount: unknown): Checked<string> {
  if (typeof amount === "string") return { ok: true, value: amount };
  const [, whole, part = ""] = /^(-?\d+)(?:\.(\d+))?$/.exec(String(amount)) ?? [];
  return whole === undefined
    ? { ok: false, reason: "write the amount as a number, or as a fraction such as 3%2" }
    : { ok: true, value: `${whole}${part}%1${"0".repeat(part.length)}` };
}

function poll(commands: Commands, cmdid: string): object {
  const [client, request] = cmdid.split("-").map(Number);
  const sent = client === commands.id ? commands.known.get(request ?? 0) : undefined;
  const result = sent === undefined ? undefined : resultOf(commands, sent);
  if (result !== undefined) {
    return { status: "ACCEPTED", cmdid, logidx: result.index, message: "", payload: result.text };
  }
  const isPending = sent !== undefined && sent.failure === undefined;
  const message = sent === undefined ? "unknown command" : (sent.failure?.message ?? "");
  return { status: isPending ? "PENDING" : "ERROR", cmdid, logidx: -1, message, payload: "" };
}

async function textOf({ commands, refusal }: Parts, text: string, signal: AbortSignal): Promise<string> {
  const read = readText(text);
  if (!read.ok) return read.reason;
  if (refusal !== undefined) return refusal;
  if (!hasRoomFor(commands, 1)) return "too many commands are under way";
  const { sent, cancel } = sendCommands(commands, [read.payload]);
  const [one] = sent;
  if (one === undefined) throw new Error("assert: each payload is sent");
  await waitFor(one.settled, waitMax * 1000, signal);
  if (cancel()) return "too few validators are connected";
  return resultOf(commands, one)?.text ?? `request ${one.request} may still take effect`;
}
