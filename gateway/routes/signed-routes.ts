/**
 * Commands that their senders sign themselves, for clients that do not trust this gateway.
 *
 * Rule  of the envelopes that come with one key, only the first is passed on, until it is certain that it can never take effect
 */

import { base64 } from "@scure/base";
import { z } from "zod";
import type { Agreement } from "../../client/core/matching.ts";
import { errorOf, TooOldToTell } from "../../client/job.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { Pending, Result } from "../../sdk/types.ts";
import { validatorsMax } from "../../wire/limits.ts";
import { sameBytes } from "../../wire/types.ts";
import type { Caller } from "../callers/callers.ts";
import { flawOfScopes, relayingScopes } from "../callers/scopes.ts";
import type { Commands } from "../commands/commands.ts";
import { hasRoom, readNote, syncKeys, writeNote } from "../commands/keys.ts";
import { readEnvelope, readSigned, type SignedCommand } from "../commands/read-signed.ts";
import type { ProveResult } from "../commands/receipts.ts";
import { type RelayedClients, relayCommand } from "../commands/relayed-clients.ts";
import {
  commandAnswers,
  type Failure,
  failureAnswer,
  failureOf,
  jsonOfResult,
  noRoom,
  notSent,
  resultAnswer,
  resultOf,
  undecided,
} from "../http/command-answers.ts";
import { problem } from "../http/problems.ts";
import { type Answer, type Call, json, type Route, route } from "../http/route.ts";
import { base64 as base64Schema, receiptParameter, waitParameter } from "../http/schemas.ts";
import { keyCharactersMax, waitDefault } from "../limits.ts";
import { beforeShowing } from "../replica/fresh-reads.ts";
import type { ReplicaLink } from "../replica/replica-link.ts";
import { waitFor } from "../wait-for.ts";

type Parts = Pick<Commands, "keys" | "searchLog" | "cluster"> & {
  readonly replica: ReplicaLink;
  readonly relayedClients: RelayedClients;
  readonly prove: ProveResult;
};

/** The key is in the body, since that of a batch's command has characters that a header cannot carry. */
const bodySchema = z.object({
  signed: base64Schema.describe("The command's envelope."),
  greetings: z.array(base64Schema).max(validatorsMax).describe("The client's HELLO to each validator."),
  key: z
    .string()
    .min(1)
    .max(2 * keyCharactersMax)
    .optional()
    .describe("Names the command. If it is signed again under another number, it still takes effect once."),
  exclusive: z
    .boolean()
    .optional()
    .describe("Refuses the envelope if it first came with another key: two programs have signed equal commands."),
});

export function signedRoutes(parts: Parts): readonly Route[] {
  return [
    route({
      id: "sendSigned",
      method: "POST",
      path: "/v1/signed",
      scope: relayingScopes,
      summary: "Passes on a command that its sender has signed",
      about:
        "Send the same bytes as often as you like: they take effect once. `answers` are what f+1 validators signed, so the sender can check the result.",
      query: { wait: waitParameter(waitDefault), receipt: receiptParameter() },
      body: { about: "See docs/reference/wire-format.md.", schema: bodySchema },
      answers: commandAnswers,
      effectIfUnread: () => "unknown",
      onMalformed: async ({ reason }) => problem("malformed", reason, { effect: "unknown" }),
      handle: (call) => answerOf(parts, call),
    }),
  ];
}

async function answerOf(
  parts: Parts,
  { body, query, signal, caller, onIndexes }: Call<{ wait: number; receipt: number }, z.output<typeof bodySchema>>,
): Promise<Answer> {
  const { members, inForce } = parts.relayedClients.config();
  const configuration = inForce.origin.index;
  const command = readSigned(members, body);
  // The sender may know only earlier members, under which these bytes were valid.
  if (!command.ok) return problem("malformed", command.reason, { effect: "unknown", configuration });
  const { client, request, envelope, payload } = command.value;
  const lack = flawOfScopes(caller.scopes, payload, "sender");
  if (lack !== undefined) return problem("no-scope", lack, { effect: "unknown" });
  const key =
    body.key === undefined
      ? keyOf(client, base64.encode(sha256(envelope)))
      : ownKeyOf(parts, caller, keyOf(client, body.key), payload);
  const ending = passOnce(parts, key, { ...command.value, isExclusive: body.exclusive === true }).then(async (end) => {
    if (end !== undefined) onIndexes([("ok" in end ? end : end.result)?.index]);
    return query.receipt === 1 && end !== undefined && "ok" in end ? { ...end, ...(await parts.prove(key, end)) } : end;
  });
  await waitFor(ending, query.wait * 1000, signal);
  const end = await Promise.race([ending, undefined]);
  if (end === undefined) return json({ client, request, pending: true } satisfies Pending, 202);
  // Also for a result that was stored before a restart, or found in the log.
  await beforeShowing(parts.replica, ["ok" in end ? end : end.result]);
  return "ok" in end ? resultAnswer(end) : failureAnswer(end);
}

/** No header can contain a line feed, so these differ from the keys of other routes. */
function keyOf(client: number, name: string): string {
  return `\n${client}\n${name}`;
}

/** The caller's own key, unless the same command came with this key before callers were named (key-owners.ts). */
function ownKeyOf({ keys, cluster }: Parts, { keyPrefix }: Caller, key: string, payload: Uint8Array): string {
  if (keyPrefix === "" || readNote(keys, keyPrefix + key, "signed") !== undefined) return keyPrefix + key;
  const ownerless = readEnvelope(cluster, readNote(keys, key, "signed") ?? "");
  return ownerless !== undefined && sameBytes(ownerless.payload, payload) ? key : keyPrefix + key;
}

type Given = SignedCommand & { readonly isExclusive: boolean };

/** Notes the first envelope of a key, and the first key of that envelope. Undefined if the envelope may be passed on. */
function noteEnvelope({ keys }: Parts, key: string, { client, envelope, isExclusive }: Given): Failure | undefined {
  const ofEnvelope = keyOf(client, base64.encode(sha256(envelope)));
  const owner = readNote(keys, ofEnvelope, "key");
  if (isExclusive && owner !== undefined && owner !== key)
    return notSent("key-reused", "another program has signed the same command under the same number; send it again");
  const isNoted =
    hasRoom(keys) &&
    (owner !== undefined || writeNote(keys, ofEnvelope, "key", key)) &&
    writeNote(keys, key, "signed", base64.encode(envelope));
  // The same bytes may have reached the validators by another way.
  return isNoted ? undefined : { ...noRoom, effect: "unknown" };
}

/** Goes on if the caller stops waiting, so that the validators' answers are stored. Undefined if they give none. */
async function passOnce(parts: Parts, key: string, given: Given): Promise<Result | Failure | undefined> {
  const { keys, cluster } = parts;
  const own = base64.encode(given.envelope);
  const first = readNote(keys, key, "signed") || undefined;
  const refusal = first === undefined ? noteEnvelope(parts, key, given) : undefined;
  if (refusal !== undefined) return refusal;
  const signed = first ?? own;
  const command = readEnvelope(cluster, signed);
  if (command === undefined)
    return undecided("gone", "this key was first sent to another cluster, or by several callers");
  const stored = readNote(keys, key, "result");
  if (!sameBytes(command.payload, given.payload)) {
    return {
      code: "key-reused",
      detail: "this key was first sent with another command",
      effect: stored === undefined ? "unknown" : "done",
    };
  }
  // Renews the key: it must not expire while its caller still asks for the result.
  if (first !== undefined && stored === undefined) writeNote(keys, key, "signed", first);
  const end: Result | Failure | undefined =
    stored === undefined ? await pass(parts, key, { ...given, ...command }) : JSON.parse(stored);
  if (end === undefined) return undefined;
  if ("ok" in end) return signed === own ? end : { ...end, signed };
  if (end.effect !== "never") return end;
  // Another request may have put its envelope there already.
  const now = readNote(keys, key, "signed");
  if (now === signed && !writeNote(keys, key, "signed", "")) return { ...noRoom, effect: "unknown" };
  return signed === own && (now === own || now === "") ? end : passOnce(parts, key, given);
}

async function pass(parts: Parts, key: string, command: SignedCommand): Promise<Result | Failure | undefined> {
  const { keys, relayedClients, replica } = parts;
  await syncKeys(keys);
  const agreed = await relayCommand(relayedClients, command);
  if (agreed === undefined) return undefined;
  if (agreed === "busy") return undecided("busy", "too many signed commands are under way");
  const answers = agreed.answers.map(base64.encode);
  if (agreed.refusal !== undefined) return { ...(await refusalOf(parts, command, agreed)), answers };
  const result = { ...(await resultOf(command.client, agreed)), answers };
  writeNote(keys, key, "result", await jsonOfResult(result));
  await beforeShowing(replica, [agreed]);
  return result;
}

async function refusalOf({ searchLog }: Parts, command: SignedCommand, agreed: Agreement): Promise<Failure> {
  if (agreed.refusal === "readOnly") return failureOf(errorOf(agreed));
  const found = agreed.refusal === "void" ? "never" : await searchLog(command);
  if (found === "never") {
    const detail =
      "this request number is used or too low, so these bytes never take effect; sign the command under a higher one";
    return { ...notSent("gone", detail), mayHaveTakenEffect: false };
  }
  if (found === "unknown") return { ...failureOf(new TooOldToTell(command.request)), mayHaveTakenEffect: true };
  const detail = "the validators no longer sign this result, so `result` is from the gateway's copy of the log";
  return {
    code: "gone",
    detail,
    effect: "done",
    mayHaveTakenEffect: true,
    result: await resultOf(command.client, found),
  };
}
