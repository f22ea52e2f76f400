/**
 * Decides what a request with commands leads to. Each key takes effect once, also if the gateway is killed between sending a command and
 * answering.
 *
 * Rule  a known key is answered before anything else is checked: the gateway's load, mode and modules may have changed since
 */

import { randomUUID } from "node:crypto";
import { mayNameMembers } from "../../client/contracts/encode-call.ts";
import { ReadOnly } from "../../client/job.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { Effect } from "../../sdk/types.ts";
import { sameBytes } from "../../wire/types.ts";
import type { Caller } from "../callers/callers.ts";
import { flawOfRelaying, flawOfScopes } from "../callers/scopes.ts";
import { memberDoubts, untilMembersAreCurrent } from "../current-members.ts";
import { type Failure, noRoom, notSent, stopping, undecided } from "../http/command-answers.ts";
import { recoverMs, signMs, slowMs, underWayMax } from "../limits.ts";
import { waitForReplica } from "../replica/fresh-reads.ts";
import type { ReplicaLink } from "../replica/replica-link.ts";
import { waitFor } from "../wait-for.ts";
import {
  addCommand,
  type Commands,
  cancelUnsigned,
  createSubmission,
  type Sent,
  type Submission,
  sendAgain,
  sendPayloads,
} from "./commands.ts";
import { joinGroup } from "./grouping.ts";
import {
  commandOfRequest,
  commandsOfKey,
  hasRoom,
  type KeyedCommand,
  queueFailure,
  queueSigned,
  unfinishedCommands,
} from "./keys.ts";
import { encodeCommands, type GivenCommand, hashOfCommands, type Reading } from "./read-command.ts";

export type Sender = Reading & { readonly commands: Commands; readonly replica: ReplicaLink };

type Request = {
  readonly given: readonly GivenCommand[];
  readonly signal: AbortSignal;
  readonly caller: Caller;
  /** The caller needs no rows and events. */
  readonly isShort: boolean;
  /** How long the caller waits. */
  readonly waitMs?: number;
  /** The Idempotency-Key, with the request's body. */
  readonly keyed?: { readonly key: string; readonly bytes: Uint8Array } | undefined;
};

const noBody = new Uint8Array(0);

/** Sends again what an earlier process has sent without getting a result. Nothing else is sent before that has its results. */
export function recoverCommands(commands: Commands): void {
  const rows = unfinishedCommands(commands.keys);
  const submissions = new Map(
    [...new Set(rows.map(({ key }) => key))].map((key) => [key, submissionOf(commands, key)]),
  );
  const unfinished = rows.flatMap(({ key, position }) => submissions.get(key)?.sent[position] ?? []);
  // After that long, new commands may make these too old for the validators; the log then shows their results.
  commands.recovered = waitFor(
    sendAgain(commands, unfinished),
    recoverMs * commands.client.timeoutScale,
    commands.stopped,
  );
}

/** The commands that a key stands for, under way or on disk. */
export function submissionOf({ active, keys }: Commands, key: string): Submission | undefined {
  const known = active.get(key);
  if (known !== undefined) return known;
  const rows = commandsOfKey(keys, key);
  return rows[0] === undefined ? undefined : restore(createSubmission(key, rows[0].body, true), rows);
}

function restore(submission: Submission, rows: readonly KeyedCommand[]): Submission {
  for (const { position, request, envelope, receipt, failure = "its result is unknown" } of rows) {
    // Version 0.2 forgot the beginning of a batch before its end.
    while (submission.sent.length < position)
      addCommand(submission, { failure: undecided("gone", "its result is forgotten") });
    if (receipt !== undefined) addCommand(submission, { request, receipt });
    else
      addCommand(submission, {
        request,
        failure: undecided("gone", failure),
        envelope: envelope.length > 0 ? envelope : undefined,
      });
  }
  return submission;
}

export function effectOf(submission: Submission | undefined): Effect {
  if (submission === undefined || submission.sent.every(({ failure }) => failure?.effect === "never")) return "never";
  return submission.sent.every(({ receipt }) => receipt !== undefined) ? "done" : "unknown";
}

/** For a request whose commands are unknown. They may be those of a key without an owner (key-owners.ts). */
export function effectOfKey(commands: Commands, { keyPrefix }: Caller, key: string): Effect {
  const own = submissionOf(commands, keyPrefix + key);
  return own === undefined && submissionOf(commands, key) !== undefined ? "unknown" : effectOf(own);
}

/** Sends those of the request's commands that its key does not stand for yet. */
export async function submit(sender: Sender, request: Request): Promise<Submission | Failure> {
  const { given, signal, keyed, caller } = request;
  const { commands } = sender;
  await joinGroup(commands.grouping, commands.underWay);
  const body = keyed === undefined ? noBody : await hashOfCommands(given, sender.commands.client.hasApplication);
  const isSame = (one: Submission): boolean =>
    sameBytes(one.body, body) || sameBytes(one.body, sha256(keyed?.bytes ?? noBody));
  const lookUp = (): Submission | undefined => {
    const own = keyed && submissionOf(commands, caller.keyPrefix + keyed.key);
    if (own !== undefined || keyed === undefined || caller.keyPrefix === "") return own;
    const ownerless = submissionOf(commands, keyed.key);
    return ownerless !== undefined && isSame(ownerless) ? ownerless : undefined;
  };
  const needsPayloads = (one: Submission | undefined): boolean =>
    one === undefined || (isSame(one) && isCutShort(commands, one, given.length));
  let known = lookUp();
  let payloads: readonly Uint8Array[] | Failure = [];
  // A key without an owner does not show that this caller may send its commands.
  if (needsPayloads(known) || known?.key.startsWith(caller.keyPrefix) === false) {
    payloads = await prepare(sender, request);
    // Another request with this key may have come meanwhile.
    known = lookUp();
  }
  if (known !== undefined && !isSame(known)) {
    return {
      code: "key-reused",
      detail: "this Idempotency-Key was first sent with other commands",
      effect: effectOf(known),
    };
  }
  const isForbidden = "code" in payloads && payloads.code === "no-scope";
  if (known !== undefined && !needsPayloads(known) && !isForbidden) return resume(commands, known);
  const effect = known === undefined ? "never" : "unknown";
  if ("code" in payloads) return { ...payloads, effect };
  const refusal = lackOfRoom(commands, given.length, signal);
  if (refusal !== undefined) return { ...refusal, effect };
  // No header can contain a line feed.
  const key = caller.keyPrefix + (keyed?.key ?? `\n${randomUUID()}`);
  const submission = known ?? createSubmission(key, body, keyed !== undefined);
  submission.isShort = request.isShort;
  sendPayloads(commands, submission, payloads.slice(submission.sent.length));
  return submission;
}

/** Of a large batch, only the beginning may have been signed when the gateway was killed. If a part is lost, so may the rest be. */
function isCutShort({ active }: Commands, { key, sent }: Submission, count: number): boolean {
  return (
    sent.length < count &&
    !active.has(key) &&
    sent.every(({ receipt, envelope }) => (receipt ?? envelope) !== undefined)
  );
}

function resume(commands: Commands, submission: Submission): Submission {
  if (!commands.active.has(submission.key)) void sendAgain(commands, submission.sent);
  return submission;
}

/** In read-only mode nothing is signed, so that the caller gets a certain answer. The replica may not have seen the mode's end yet. */
async function prepare(sender: Sender, request: Request): Promise<readonly Uint8Array[] | Failure> {
  const { given, signal, caller } = request;
  const { replica } = sender;
  const reason = (): string => replica.newest().configuration.readOnly;
  const isWritable = await waitForReplica(
    replica,
    () => reason() === "" || replica.progress().isBehind,
    signMs,
    signal,
  );
  if (!isWritable) return notSent("read-only", new ReadOnly([], reason()).message);
  const hasNames = given.some((one) => typeof one !== "string" && one.call !== undefined && mayNameMembers(one.call));
  const unsure = hasNames && sender.refusal === undefined ? await untilMembersAreKnown(sender, request) : undefined;
  if (unsure !== undefined) return unsure;
  return encodeCommands(
    { ...sender, hasApplication: sender.commands.client.hasApplication },
    given,
    signal,
    (payload) =>
      flawOfScopes(caller.scopes, payload, "gateway") ?? flawOfRelaying(sender.commands.relayLimits ?? {}, payload),
  );
}

/** A name would otherwise stand for a key that was replaced meanwhile. */
async function untilMembersAreKnown(
  { commands: { client }, replica }: Sender,
  { signal, waitMs = 0 }: Request,
): Promise<Failure | undefined> {
  const isPatient = (waitedMs: number): boolean =>
    waitedMs <
    Math.max(waitMs, signMs * client.timeoutScale) +
      (client.status().preferred === undefined ? 0 : slowMs * client.timeoutScale);
  const doubt = await untilMembersAreCurrent(replica, isPatient, signal);
  if (doubt === memberDoubts.unanswered)
    return notSent("no-quorum", "too few validators have said who the members are");
  return doubt && notSent("behind", `the gateway ${doubt}`);
}

function lackOfRoom({ underWay, keys }: Commands, count: number, signal: AbortSignal): Failure | undefined {
  if (signal.aborted) return stopping;
  if (underWay + count > underWayMax) return notSent("busy", `${underWayMax} commands are under way`);
  return hasRoom(keys) ? undefined : noRoom;
}

/** Waits for the results. Commands that found no connection by then are taken back, and those that go on are written down. */
export async function waitForResults(
  commands: Commands,
  submission: Submission,
  ms: number,
  signal: AbortSignal,
): Promise<void> {
  const { signed, settled, sent } = submission;
  const { timeoutScale } = commands.client;
  const isUnsigned = (): boolean => submission.underWay > 0 && sent.at(-1)?.request === undefined;
  if (submission.underWay > 0 && ms > 0) await waitFor(settled.promise, ms, signal);
  if (isUnsigned() && ms < signMs * timeoutScale) await waitFor(signed.promise, signMs * timeoutScale, signal);
  // The cluster is connected, and only this process or the validators' answers about used numbers are slow.
  if (isUnsigned() && commands.client.status().preferred !== undefined)
    await waitFor(signed.promise, slowMs * timeoutScale, signal);
  cancelUnsigned(commands, submission);
  if (!submission.isStored) store(commands, submission);
}

/** A caller without a key asks at the command's address, which then works after a restart too. */
function store({ keys }: Commands, submission: Submission): void {
  const { key, body, sent } = submission;
  for (const { position, request, envelope, failure } of sent) {
    if (request === undefined || envelope === undefined) continue;
    submission.isStored = true;
    queueSigned(keys, key, body, { position, request, envelope });
    if (failure !== undefined) queueFailure(keys, key, position, failure.detail);
  }
}

/** The command at this address, also of an earlier process. If it waits for its caller, it is sent again. */
export function findCommand(commands: Commands, client: number, request: number): Sent | undefined {
  if (client !== commands.client.id || !Number.isSafeInteger(request)) return undefined;
  const known = commands.known.get(request);
  if (known !== undefined && known.failure === undefined) return known;
  const row = commandOfRequest(commands.keys, known?.request ?? request);
  if (row === undefined) return known;
  const { key, body, position, receipt } = row;
  if (receipt !== undefined)
    return addCommand(createSubmission(key, body, true), { position, request: row.request, receipt });
  const submission = submissionOf(commands, key);
  return submission && resume(commands, submission).sent[position];
}
