/**
 * The commands that this gateway signs: those under way, and the newest results. A caller that stops waiting does not stop its command.
 *
 * In    payloads, and envelopes that were signed before
 * Out   results that f+1 validators agree on
 * Owns  the numbers and results of its commands, and their rows in keys.sqlite
 * Rule  a command is signed again only if its last envelope can never take effect
 */
import type { JunoClient } from "../../client/client.ts";
import { type AgreedResult, type OnSigned, TooOldToTell } from "../../client/job.ts";
import { open } from "../../wire/envelope.ts";
import type { ClientId, Digest, RequestId } from "../../wire/types.ts";
import type { RelayLimits } from "../callers/scopes.ts";
import { type Failure, failureOf, notSent, undecided } from "../http/command-answers.ts";
import { inSlices } from "../in-slices.ts";
import { resultsBytesMax, resultsMax } from "../limits.ts";
import type { SearchLog } from "../replica/search-log.ts";
import { createForkGate, type ForkGate, passGate } from "./fork-gate.ts";
import { addLatency, createGrouping, type Grouping } from "./grouping.ts";
import { type Keys, queueFailure, queueResult, queueSigned } from "./keys.ts";

/** One command. It is under way while it has neither receipt nor failure. */
export type Sent = {
  readonly submission: Submission;
  readonly position: number;
  /** The number under which it was last sent; undefined until it is signed. */
  request: RequestId | undefined;
  /** Its signed bytes, for as long as they may have to be sent again. */
  envelope: Uint8Array | undefined;
  receipt: AgreedResult | undefined;
  failure: Failure | undefined;
};

/** The commands of one request. */
export type Submission = {
  readonly key: string;
  /** The hash of the request's commands. */
  readonly body: Uint8Array;
  /** By position. */
  readonly sent: Sent[];
  /** False while it is only in memory, because its caller gave no key. */
  isStored: boolean;
  /** True if its results are wanted without rows and events. They are then also kept that way. */
  isShort: boolean;
  /** Number of its commands under way. */
  underWay: number;
  /** Resolves once the last command has its number, or none is under way. */
  readonly signed: PromiseWithResolvers<void>;
  /** Resolves once none is under way. */
  readonly settled: PromiseWithResolvers<void>;
  /** Takes the commands back; only before the first is signed. */
  readonly cancel: AbortController;
};

type Parts = {
  readonly relayLimits?: RelayLimits;
  readonly client: JunoClient;
  readonly cluster: Digest;
  readonly keys: Keys;
  /** Why the gateway cannot read its key. Nodes refuse a key that was replaced, which looks like a missing quorum. */
  readonly keyFailure?: () => string | undefined;
  readonly searchLog: SearchLog;
  readonly progress: ForkGate["progress"];
  /** From then on, commands under way stay unfinished on disk: the next start sends them again. */
  readonly stopped: AbortSignal;
  readonly onSettled: (receipt: AgreedResult) => void;
};

export type Commands = Parts & {
  /** The submissions under way, by key. */
  readonly active: Map<string, Submission>;
  /** By request, oldest first. A command's address with a former number stays valid. */
  readonly known: Map<number, Sent>;
  underWay: number;
  readonly grouping: Grouping;
  readonly gate: ForkGate;
  resultBytes: number;
  /** Resolves when nothing of an earlier process is under way any more: until then no command may get a number. */
  recovered: Promise<unknown>;
};

export function createCommands(parts: Parts): Commands {
  return {
    ...parts,
    active: new Map(),
    known: new Map(),
    underWay: 0,
    grouping: createGrouping(),
    gate: createForkGate({
      timeoutScale: parts.client.timeoutScale,
      ...parts,
      isConnected: () => parts.client.status().preferred !== undefined,
    }),
    resultBytes: 0,
    recovered: Promise.resolve(),
  };
}

export function createSubmission(key: string, body: Uint8Array, isStored: boolean): Submission {
  const [signed, settled] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  return { key, body, isStored, isShort: false, sent: [], underWay: 0, signed, settled, cancel: new AbortController() };
}

export function addCommand(submission: Submission, known: Partial<Sent> = {}): Sent {
  const blank = { request: undefined, envelope: undefined, receipt: undefined, failure: undefined };
  const sent: Sent = { submission, position: submission.sent.length, ...blank, ...known };
  submission.sent.push(sent);
  return sent;
}

export function isUnderWay({ receipt, failure }: Sent): boolean {
  return receipt === undefined && failure === undefined;
}

/** Adds the payloads to the submission, and sends them in their order. */
export function sendPayloads(commands: Commands, submission: Submission, payloads: readonly Uint8Array[]): void {
  const sent = payloads.map(() => addCommand(submission));
  for (const one of sent) begin(commands, one);
  // The rest of a batch takes effect after its beginning.
  const earlier = sendAgain(commands, submission.sent);
  void Promise.all([passGate(commands.gate, submission.cancel), commands.recovered, earlier]).then(([fork]) => {
    if (fork === undefined) void sign(commands, sent, payloads);
    else for (const one of sent) end(commands, one, notSent("read-only", fork));
  });
}

/** Sends those envelopes again that wait for their caller, and resolves at their end. The same bytes take effect at most once. */
export async function sendAgain(commands: Commands, all: readonly Sent[]): Promise<void> {
  const waiting = all.filter(({ envelope, failure }) => envelope !== undefined && failure !== undefined);
  for (const sent of waiting) {
    begin(commands, sent);
    queueFailure(commands.keys, sent.submission.key, sent.position, null);
  }
  if (waiting.length > 0) await passAll(commands, waiting);
}

/** Takes the commands back if none is signed yet, so that they can never take effect. */
export function cancelUnsigned(commands: Commands, { sent, cancel }: Submission): void {
  if (sent.some(({ request }) => request !== undefined)) return;
  const noQuorum = notSent("no-quorum", commands.keyFailure?.() ?? "too few validators are connected");
  for (const one of sent) end(commands, one, noQuorum);
  cancel.abort();
}

function begin(commands: Commands, sent: Sent): void {
  const { submission, request } = sent;
  sent.failure = undefined;
  commands.underWay++;
  submission.underWay++;
  commands.active.set(submission.key, submission);
  if (request !== undefined) commands.known.set(request, sent);
}

async function sign(commands: Commands, all: readonly Sent[], payloads: readonly Uint8Array[]): Promise<void> {
  const [first] = all;
  if (first === undefined) return;
  const refusals: Promise<void>[] = [];
  const refused = new Set<number>();
  try {
    await commands.client.flood(payloads, {
      batched: payloads.length > 1,
      short: first.submission.isShort,
      signal: first.submission.cancel.signal,
      onSigned: recorder(commands, all),
      onReceipt: (receipt, position) => end(commands, all[position] ?? first, receipt),
      onRefusal: (error, position) => {
        refused.add(position);
        refusals.push(endWithError(commands, all[position] ?? first, error));
      },
    });
  } catch (error) {
    const failure = failureOf(error);
    for (const sent of all.filter((_, position) => !refused.has(position)))
      end(commands, sent, sent.request === undefined ? { ...failure, effect: "never" } : failure);
  }
  await Promise.all(refusals);
}

/** If validators no longer know a command, the gateway's copy of the log may show its result, or that it has none. */
async function endWithError(commands: Commands, sent: Sent, error: unknown): Promise<void> {
  const own = error instanceof TooOldToTell ? ownCommandOf(commands, sent) : undefined;
  const found = own === undefined ? "unknown" : await commands.searchLog(own);
  if (found !== "never") end(commands, sent, found === "unknown" ? failureOf(error) : found);
  else if (own !== undefined) await sign(commands, [sent], [own.payload]);
}

/** Notes each new number, on disk too, before the command is sent. */
function recorder({ keys, known }: Commands, all: readonly Sent[]): OnSigned {
  return (signed) => {
    for (const { position, request, envelope } of signed) {
      const sent = all[position];
      if (sent === undefined) throw new Error("assert: the client signs only what it was given");
      const { key, body, isStored } = sent.submission;
      if (isStored) queueSigned(keys, key, body, { position: sent.position, request, envelope });
      sent.request = request;
      sent.envelope = envelope;
      known.set(request, sent);
      if (sent === sent.submission.sent.at(-1)) sent.submission.signed.resolve();
    }
    return all[0]?.submission.isStored ? keys.makeDurable : undefined;
  };
}

async function passAll(commands: Commands, all: readonly Sent[]): Promise<void> {
  const ends: Promise<void>[] = [];
  for await (const sent of inSlices(all)) ends.push(pass(commands, sent));
  await Promise.all(ends);
}

async function pass(commands: Commands, sent: Sent): Promise<void> {
  const own = ownCommandOf(commands, sent);
  if (own === undefined) return end(commands, sent, undecided("gone", "it was sent with another client's key"));
  try {
    for (const receipt of commands.client.pass([own.envelope], { onSigned: recorder(commands, [sent]) }))
      end(commands, sent, await receipt);
  } catch (error) {
    await endWithError(commands, sent, error);
  }
}

type OwnCommand = {
  readonly client: ClientId;
  readonly request: RequestId;
  readonly payload: Uint8Array;
  readonly envelope: Uint8Array;
};

function ownCommandOf({ cluster, client }: Commands, { envelope = new Uint8Array(0) }: Sent): OwnCommand | undefined {
  const opened = open(envelope, cluster);
  if (!opened.ok || opened.value.body.$case !== "command" || opened.value.signer !== client.id) return undefined;
  return { ...opened.value.body.value, envelope };
}

function end(commands: Commands, sent: Sent, how: AgreedResult | Failure): void {
  if (!isUnderWay(sent)) return;
  const { submission, position } = sent;
  const { key, isStored } = submission;
  if ("outcome" in how) {
    sent.receipt = how;
    sent.envelope = undefined;
    if (isStored) queueResult(commands.keys, key, position, how);
    commands.resultBytes += how.outcome.length;
    addLatency(commands.grouping, how.latencyMs);
    commands.onSettled(how);
  } else {
    sent.failure = how;
    const hasRow = isStored && sent.request !== undefined;
    if (hasRow && !commands.stopped.aborted) queueFailure(commands.keys, key, position, how.detail);
  }
  commands.underWay--;
  if (--submission.underWay > 0) return;
  // After the queued rows are written, since the next request reads them.
  queueMicrotask(() => commands.active.delete(key));
  submission.signed.resolve();
  submission.settled.resolve();
  forgetOldest(commands);
}

/** Drops the oldest results beyond the limits from memory; commands under way stay. */
function forgetOldest(commands: Commands): void {
  const { known } = commands;
  if (known.size <= resultsMax && commands.resultBytes <= resultsBytesMax) return;
  // A tenth at a time: each pass over a map begins by skipping the entries that were deleted before.
  for (const [request, sent] of known) {
    if (known.size <= 0.9 * resultsMax && commands.resultBytes <= 0.9 * resultsBytesMax) return;
    if (isUnderWay(sent)) continue;
    known.delete(request);
    if (sent.receipt?.request === request) commands.resultBytes -= sent.receipt.outcome.length;
  }
}
