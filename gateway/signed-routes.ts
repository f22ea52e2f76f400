/** Commands that their senders sign themselves, for clients that do not trust this gateway. */
import { z } from "zod";
import { showOutcome } from "../client/shown-outcome.ts";
import { isTable } from "../cluster/settings/layers.ts";
import { reasonStart } from "../wire/refusal.ts";
import { type GuestResult, type Guests, sendForGuest } from "./guests.ts";
import { waitDefault, waitMax } from "./limits.ts";
import { problem } from "./problems.ts";
import { readJson } from "./read-command.ts";
import { readSigned, type SignedCommand } from "./read-signed.ts";
import { type Answer, type Call, json, type Route, route } from "./route.ts";
import { base64, pendingSchema, problemSchema, resultSchema } from "./schemas.ts";

export function signedRoutes(guests: Guests): readonly Route[] {
  return [
    route({
      id: "sendSigned",
      method: "POST",
      path: "/v1/signed",
      summary: "Passes on a command that its sender has signed",
      about:
        "Send it again as often as you like: it takes effect once. `answers` are what f+1 validators signed, so the sender can check the result.",
      query: {
        wait: z.int().min(0).max(waitMax).default(waitDefault),
      },
      body: {
        about:
          "The envelope of the command, and the client's HELLO to each validator: see docs/reference/wire-format.md.",
        schema: z.object({ signed: base64, greetings: z.array(base64) }),
      },
      answers: {
        200: { about: "The command took effect. The result has `answers` besides.", schema: resultSchema },
        202: { about: "No agreement yet: send it again to wait longer.", schema: pendingSchema },
        422: {
          about: "The ledger refused the command: it is in the log and changed nothing. `result` is its result.",
          schema: problemSchema,
          type: "application/problem+json",
        },
      },
      handle: (call) => passOn(guests, call),
    }),
  ];
}

async function passOn(guests: Guests, { bytes: body, query, signal }: Call<{ wait: number }>): Promise<Answer> {
  const document = readJson(new TextDecoder().decode(body));
  if (!document.ok) return problem("malformed", document.reason);
  if (!isTable(document.value)) return problem("malformed", 'write {"signed":"...","greetings":["..."]}');
  const { members, configuration } = guests.config();
  const command = readSigned(members, document.value);
  // The sender may know only earlier members.
  if (!command.ok) return problem("malformed", command.reason, { configuration });
  const { client, request } = command.value;
  const result = await sendForGuest(guests, command.value, query.wait * 1000, signal);
  if (result === "busy") return problem("busy", "too many signed commands are under way; nothing was sent");
  if (result === "pending") return json({ client, request, pending: true }, 202);
  return answerOf(command.value, result);
}

function answerOf(
  { client }: SignedCommand,
  { request, index, refused, outcome, nodes, answers }: GuestResult,
): Answer {
  if (refused?.refusal === "readOnly") {
    return problem("read-only", new TextDecoder().decode(outcome.subarray(reasonStart)));
  }
  if (refused !== undefined) {
    const detail = "this request number is used, or too old; sign the command again under a higher one";
    return problem("gone", detail, { mayHaveTakenEffect: refused.refusal === "old" });
  }
  const { ok, text, diff: changes } = showOutcome(outcome);
  const signed = answers.map((frame) => Buffer.from(frame).toString("base64"));
  const result = { client, request, index, ok, text, nodes, changes, answers: signed };
  return ok ? json(result) : problem("refused", text, { result });
}
