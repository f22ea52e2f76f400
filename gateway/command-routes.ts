/** Sending commands, and asking for their results. */

import { z } from "zod";
import { ReadOnly, RequestTaken, StillPending } from "../client/job.ts";
import {
  type CommandResult,
  type Commands,
  hasRoomFor,
  ResultLost,
  resultOf,
  type Sending,
  type Sent,
  waitUntilSigned,
  wasNeverSent,
} from "./commands.ts";
import { findCommand, type KeyedCommands, sendWithKey, sendWithoutKey } from "./keyed-commands.ts";
import { keyCharactersMax, signMs, underWayMax, waitDefault, waitMax } from "./limits.ts";
import { problem } from "./problems.ts";
import { type Published, readBatch, readCommand } from "./read-command.ts";
import { type Answer, type Call, json, type Route, route } from "./route.ts";
import { callSchema, pendingSchema, problemSchema, resultSchema } from "./schemas.ts";
import { waitFor } from "./wait-for.ts";

type Parts = {
  readonly commands: Commands;
  readonly keyed: KeyedCommands;
  readonly published: Published;
  /** Why unsigned commands are refused; undefined if they are accepted. */
  readonly refusal: string | undefined;
};

const wait = (seconds: number) =>
  z.int().min(0).max(waitMax).default(seconds).describe("Seconds to wait for the result.");
const commandSchema = z.object({ command: z.string().optional(), call: callSchema.optional() });

const outcomes: Route["answers"] = {
  200: { about: "The command took effect.", schema: resultSchema },
  202: {
    about: "No agreement yet: the command may still take effect. Ask at the address in Location.",
    schema: pendingSchema,
  },
  422: {
    about: "The ledger refused the command: it is in the log and changed nothing. `result` is its result.",
    schema: problemSchema,
    type: "application/problem+json",
  },
};

const keyHeader = {
  "Idempotency-Key":
    "Any text, new for each command, such as a UUID. Repeat a request with the same key and body as often as you like: it takes effect once.",
};

export function commandRoutes(parts: Parts): readonly Route[] {
  const { commands } = parts;
  return [
    route({
      id: "sendCommand",
      method: "POST",
      path: "/v1/commands",
      summary: "Sends a command and waits for its result",
      about: "The result is what f+1 validators agree on.",
      query: { wait: wait(waitDefault) },
      headers: keyHeader,
      body: {
        about: "The command as plain text or in `command`; or a call of a contract.",
        schema: commandSchema,
        parse: (text) => (text.trimStart().startsWith("{") ? JSON.parse(text) : { command: text }),
      },
      answers: outcomes,
      handle: (call) => sendOne(parts, call),
    }),
    route({
      id: "sendBatch",
      method: "POST",
      path: "/v1/batch",
      summary: "Sends up to 1,000 commands in one message",
      about: "They take effect in their order; each has its own result.",
      query: { wait: wait(waitDefault) },
      headers: keyHeader,
      body: {
        about: "The commands, each in one of the forms of /v1/commands.",
        schema: z.object({ commands: z.array(z.union([z.string(), commandSchema])) }),
      },
      answers: {
        200: { about: "Every command has its result, in `results`, in the order of the commands." },
        202: { about: "Some of `results` are pending." },
      },
      handle: (call) => sendAll(parts, call),
    }),
    route({
      id: "getResult",
      method: "GET",
      path: "/v1/commands/{client}/{request}",
      params: { client: z.string(), request: z.string() },
      summary: "The result of a command that was sent before",
      query: { wait: wait(0) },
      answers: outcomes,
      handle: async ({ params, query, signal }) => {
        const request = Number(params.client) === commands.id ? Number(params.request) : Number.NaN;
        const sent = Number.isSafeInteger(request) ? findCommand(parts.keyed, request) : undefined;
        if (sent === undefined) return problem("not-found", "this gateway knows no such command, or not any more");
        await waitFor(sent.settled, query.wait * 1000, signal);
        return answerOf(commands, sent);
      },
    }),
  ];
}

async function sendOne(parts: Parts, call: Call<{ wait: number }>): Promise<Answer> {
  const command = readCommand(call.bytes, parts.published);
  if (!command.ok) return malformed(command);
  const sent = await sendAndWait(parts, call, [command.payload]);
  if ("status" in sent) return sent;
  const [one] = sent;
  if (one === undefined) throw new Error("assert: each payload is sent");
  return answerOf(parts.commands, one);
}

/**
 * Sends the payloads, and waits for results as long as the caller wants. If nothing was sent, the answer has the
 * reason.
 */
async function sendAndWait(
  { commands, keyed, refusal }: Parts,
  { headers, bytes: body, query, signal }: Call<{ wait: number }>,
  payloads: readonly Uint8Array[],
): Promise<readonly Sent[] | Answer> {
  if (refusal !== undefined) return problem("unsigned", refusal);
  if (!hasRoomFor(commands, payloads.length)) {
    return problem("busy", `${underWayMax} commands are under way; nothing was sent`);
  }
  const key = headers["idempotency-key"]?.toString();
  if (key !== undefined && (key === "" || key.length > keyCharactersMax)) {
    return problem("malformed", `an Idempotency-Key has 1 to ${keyCharactersMax} characters`);
  }
  const sending = key === undefined ? sendWithoutKey(keyed, payloads) : sendWithKey(keyed, key, body, payloads);
  if (sending === "reused")
    return problem("key-reused", "this Idempotency-Key was sent with another body; use a new key");
  await waitForAll(commands, sending, query.wait, signal);
  sending.keep?.();
  return sending.sent;
}

async function sendAll(parts: Parts, call: Call<{ wait: number }>): Promise<Answer> {
  const batch = readBatch(call.bytes, parts.published);
  if ("reason" in batch) return problem("malformed", batch.reason);
  const payloads = batch.flatMap((one) => (one.ok ? [one.payload] : []));
  const flaw = batch.findIndex(({ ok }) => !ok);
  const flawed = batch[flaw];
  if (flawed?.ok === false)
    return malformed({ ...flawed, reason: `command ${flaw}: ${flawed.reason}` }, { command: flaw });
  const sent = await sendAndWait(parts, call, payloads);
  if ("status" in sent) return sent;
  if (sent.some(wasNeverSent)) return notSent;
  const refused = sent.find(({ failure }) => failure instanceof ReadOnly)?.failure;
  if (refused !== undefined) return failureOf(refused);
  const results = sent.map((one) => resultOf(parts.commands, one) ?? pending(parts.commands, one));
  return json({ results }, results.some((one) => "pending" in one) ? 202 : 200);
}

/** Waits for the results. Commands that found no connection by then are taken back, so that they can never take effect. */
async function waitForAll(commands: Commands, sending: Sending, seconds: number, signal: AbortSignal): Promise<void> {
  const startedAt = performance.now();
  const settled = Promise.all(sending.sent.map((one) => one.settled));
  await waitUntilSigned(commands, sending, Math.max(signMs, seconds * 1000), signal);
  const leftMs = seconds * 1000 - (performance.now() - startedAt);
  if (sending.cancel()) await settled;
  else if (leftMs > 0) await waitFor(settled, leftMs, signal);
}

const notSent: Answer = problem("no-quorum", "too few validators are connected; nothing was sent");

function answerOf(commands: Commands, sent: Sent): Answer {
  const result = resultOf(commands, sent);
  if (result !== undefined) return answerWith(result);
  if (wasNeverSent(sent)) return notSent;
  if (sent.failure !== undefined) return failureOf(sent.failure);
  const body = pending(commands, sent);
  return json(body, 202, { Location: `/v1/commands/${body.client}/${body.request}` });
}

function failureOf(failure: Error): Answer {
  if (failure instanceof RequestTaken) return problem("busy", `${failure.message}; the command took no effect`);
  if (failure instanceof ReadOnly) return problem("read-only", failure.message);
  if (failure instanceof StillPending || failure instanceof ResultLost) return problem("gone", failure.message);
  return problem("internal", `the command was not sent: ${failure.message}`);
}

function answerWith(result: CommandResult): Answer {
  return result.ok ? json(result) : problem("refused", result.text, { result });
}

type Pending = { readonly client: number; readonly request: number | null; readonly pending: true };

function pending({ id }: Commands, { request }: Sent): Pending {
  return { client: id, request: request ?? null, pending: true };
}

function malformed(
  { reason, position }: { readonly reason: string; readonly position?: number },
  more: Readonly<Record<string, unknown>> = {},
): Answer {
  return problem("malformed", reason, { ...(position === undefined ? {} : { position }), ...more });
}
