/**
 * The state machine of a cluster with an application. Clients' commands go to the user's module; the validators' reports and the members
 * stay with the built-in machine.
 *
 *   state = length of the built-in state u32, big-endian || the built-in state || the module's snapshot
 *
 * While another version than that of the genesis is in force, four zero bytes and its SHA-256 come first.
 */

import { createHash } from "node:crypto";
import { inspect } from "node:util";
import { bytesToHex, concatBytes, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { QueryLimit } from "../../actors/applier/applier-state.ts";
import type { FrozenState } from "../../hopper/run/tables/freeze.ts";
import {
  type Application,
  type ApplicationContext,
  type ApplicationModule,
  applicationPath,
  applicationText,
  contractsOffText,
  startApplication,
  WrongShape,
} from "../../state-machine/application.ts";
import { failed, type Outcome } from "../../state-machine/outcome.ts";
import { encodeOutcomeInPlace } from "../../state-machine/outcome-bytes.ts";
import { decodeQuestion } from "../../state-machine/query.ts";
import { createStateMachine, type StateMachine, type StateMachineOptions } from "../../state-machine/state-machine.ts";
import type { TriedStep } from "../../wire/application-version.ts";
import { validatorClientsFrom } from "../../wire/commanders.ts";
import { type Checked, sameBytes, textOfBytes } from "../../wire/types.ts";
import { stuckMs } from "../http/limits.ts";
import type { HungQueries } from "./hung-queries.ts";
import { TimedOut, withTimeLimit } from "./time-limit.ts";
import { isRandom, watchClockAndRandomness, withSkewedRandom } from "./watch-globals.ts";

/** Versions are named by their SHA-256 in hex. */
export type HostedApplication = {
  /** The version of the genesis. */
  readonly first: string;
  /** Throws if this process lacks the version. */
  readonly moduleOf: (hash: string) => ApplicationModule;
  readonly warn: (text: string) => void;
  /** Default: as long as a thread may take before it counts as stuck. */
  readonly queryMsMax?: number;
  /** Absent in a replay, which no client can ask again. */
  readonly hung?: HungQueries | undefined;
};

export type Versions = {
  readonly first: string;
  readonly inForce: () => string;
  readonly commandMs: () => number;
  /** The size of the last snapshot; 0 before the first. */
  readonly snapshotBytes: () => number;
  /** Tries the step to this version, and says why nodes could not all take it alike. Changes nothing. */
  readonly trial: (hash: string) => Checked<readonly TriedStep[]>;
  /** Returns false, and changes nothing, if the version cannot continue from the present state. */
  readonly change: (hash: string, index: number) => boolean;
  /** From now on snapshots name no version: a successor's genesis does. */
  readonly forget: () => void;
};

export type ApplicationMachine = StateMachine & { readonly versions: Versions; readonly queryLimit: QueryLimit };

type Running = HostedApplication & {
  version: string;
  module: ApplicationModule;
  /** Questions that took too long, each with the time until which it is refused. */
  readonly endless: Map<string, number>;
  /** True from a timeout that the query may not have caused until the end of its second run. */
  isSpared: boolean;
  /** True while the time limit runs. */
  isLimited: boolean;
  /** The question that the module is answering. */
  asked: Uint8Array | undefined;
  application: Application;
  /** The last snapshot and the commands since then, which rebuild the state if `apply` throws halfway. */
  base: Uint8Array | undefined;
  journal: (readonly [Uint8Array, ApplicationContext])[];
  journalBytes: number;
  failures: number;
};

const questionPrefix = utf8ToBytes(`${applicationPath}\n`);
const lengthBytes = 4;
const versionBytes = lengthBytes + 32;
/** A program that repeats an endless query leaves the admins this long to remove it. */
const refusedMs = 600_000;
const hungText =
  "Error: the application hung in this query before a restart; if it was only slow, delete hung-queries in the data folder, and restart";
const pieceBytes = 32 * 1024;
/** A snapshot replaces the journal once that exceeds both this and the last snapshot, so its cost per command stays constant. */
const journalBytesMin = 16 * 1024 * 1024;
/** About the memory that a command takes in the journal, besides its payload. */
const entryBytes = 300;
/** A rollback runs the journal again while all clients wait, so its declared time has a limit too. */
const journalMsMin = 1000;
/** That limit grows by 1 ms for so many bytes of the snapshot. At 100 MB a second, snapshots then add 5 % to the commands' time. */
const snapshotBytesPerMs = 5000;

/** Throws if the module cannot continue from `options.state`. Its functions throw only if the module cannot write or read a snapshot. */
export function createApplicationMachine(options: StateMachineOptions, hosted: HostedApplication): ApplicationMachine {
  const [state, base, version = hosted.first] = options.state === undefined ? [] : splitState(options.state);
  const builtIn = createStateMachine({ ...options, ...(state && { state }) });
  const module = hosted.moduleOf(version);
  const application = essential("create", () => startApplication(module.create, base));
  const own: Running = {
    ...hosted,
    version,
    module,
    endless: new Map(),
    isSpared: false,
    isLimited: false,
    asked: undefined,
    application,
    base,
    journal: [],
    journalBytes: 0,
    failures: 0,
  };
  const snapshot = (): Uint8Array => joinState(builtIn.snapshot(), rebase(own), own);
  return {
    ...builtIn,
    versions: versionsOf(own),
    apply: (payload, client, index) =>
      client >= validatorClientsFrom
        ? builtIn.apply(payload, client, index)
        : encodeOutcomeInPlace(applyCommand(own, payload, { client, index, time: builtIn.now() })),
    query: (question) => {
      if (isForApplication(question))
        return encodeOutcomeInPlace(answer(own, question.subarray(questionPrefix.length)));
      if (decodeQuestion(question) === undefined) return builtIn.query(question);
      return encodeOutcomeInPlace(failed(`Error: ${contractsOffText}; query the module "${applicationPath}"`));
    },
    queryLimit: { covers: isForApplication, run: (queries) => runLimited(own, queries) },
    clockShown: (validator) => builtIn.reported(validator).time,
    snapshot,
    freeze: () => inPieces(snapshot()),
    stateHash: () => options.sha256(snapshot()),
  };
}

function versionsOf(own: Running): Versions {
  return {
    first: own.first,
    inForce: () => own.version,
    commandMs: () => own.module.commandMs,
    snapshotBytes: () => own.base?.length ?? 0,
    trial: (hash) => trial(own, own.moduleOf(hash)),
    change: (hash, index) => {
      const next = continueWith(own, hash);
      if (next.ok) Object.assign(own, next.value, { journal: [], journalBytes: 0, failures: 0, endless: new Map() });
      else own.warn(`the application's new version failed at index ${index}, so the old one stays: ${next.reason}`);
      return next.ok;
    },
    forget: () => {
      own.version = own.first;
    },
  };
}

/** The new version must also read its own snapshot, or no node could restart. */
function continueWith(
  own: Running,
  version: string,
): Checked<Pick<Running, "version" | "module" | "application" | "base">> {
  const module = own.moduleOf(version);
  try {
    const base = startApplication(module.create, own.application.snapshot()).snapshot();
    return { ok: true, value: { version, module, base, application: startApplication(module.create, base) } };
  } catch (error) {
    return { ok: false, reason: described(error).toWellFormed() };
  }
}

/** Busy nodes try different states, so they also try the empty one, which they all share. */
function trial(own: Running, module: ApplicationModule): Checked<readonly TriedStep[]> {
  const present = tryStep(module, own.application.snapshot);
  if (!present.ok) return present;
  const empty = tryStep(module, () => startApplication(own.module.create).snapshot());
  // If the module keeps its state outside of `create`, that call has emptied it.
  if (!hasSnapshot(own.application, present.value.from)) rollBack(own, "after a trial");
  // A migration may rely on data that the present state has.
  return { ok: true, value: empty.ok ? [present.value, empty.value] : [present.value] };
}

function hasSnapshot(application: Application, hash: string): boolean {
  try {
    return createHash("sha256").update(application.snapshot()).digest("hex") === hash;
  } catch {
    return false;
  }
}

function tryStep({ create }: ApplicationModule, snapshot: () => Uint8Array): Checked<TriedStep> {
  try {
    const before = snapshot();
    const calls = new Set<string>();
    using _watching = watchClockAndRandomness((name) => calls.add(name));
    const step = (side: "low" | "high", state: Uint8Array): Uint8Array =>
      withSkewedRandom(side, () => startApplication(create, state).snapshot());
    const migrated = step("low", before);
    const again = step("high", before);
    const restored = step("low", migrated);
    const isRepeatable =
      sameBytes(migrated, again) && (calls.size === 0 || sameBytes(restored, step("high", migrated)));
    const random = calls.values().find(isRandom);
    const impure = calls.values().find((name) => !isRandom(name) || !isRepeatable);
    if (impure !== undefined) return { ok: false, reason: `it calls ${impure}, which differs between nodes` };
    if (!isRepeatable) return { ok: false, reason: "two runs of its migration give different snapshots" };
    const from = createHash("sha256").update(before).digest("hex");
    const to = createHash("sha256").update(migrated).update(restored).digest("hex");
    return { ok: true, value: { from, to, ...(random && { random }) } };
  } catch (error) {
    return { ok: false, reason: described(error).toWellFormed() };
  }
}

function applyCommand(own: Running, payload: Uint8Array, context: ApplicationContext): Outcome {
  // Only a faulty leader lets a command pass before the validators' first reports.
  if (context.time === 0) return failed("Error: the validators have not agreed on a time yet; send the command again");
  if (isJournalFull(own)) rebase(own);
  try {
    const { ok, text } = own.application.apply(payload, context);
    own.journal.push([new Uint8Array(payload), context]);
    own.journalBytes += entryBytes + payload.length;
    return { ok, text, diff: [] };
  } catch (error) {
    const outcome = refusal(own, `at index ${context.index}`, error);
    rollBack(own, `at index ${context.index}`);
    return outcome;
  }
}

function isJournalFull({ journal, journalBytes, base, module }: Running): boolean {
  const snapshotBytes = base?.length ?? 0;
  const isLarge = journalBytes > Math.max(journalBytesMin, snapshotBytes);
  const isSlow = journal.length * module.commandMs > Math.max(journalMsMin, snapshotBytes / snapshotBytesPerMs);
  return isLarge || isSlow;
}

function rollBack(own: Running, where: string): void {
  essential(`rollback ${where}`, () => {
    own.application = startApplication(own.module.create, own.base);
    for (const command of own.journal) own.application.apply(...command);
  });
  if (own.journal.length > 0) rebase(own);
}

function isForApplication(question: Uint8Array): boolean {
  return sameBytes(question.subarray(0, questionPrefix.length), questionPrefix);
}

function answer(own: Running, question: Uint8Array): Outcome {
  const { endless, hung, version } = own;
  if (hung?.has(version, question)) return failed(hungText);
  for (const [known, until] of endless) if (until < performance.now()) endless.delete(known);
  if (endless.size > 0 && endless.has(textOfBytes(question))) return failed(`Error: ${tooLongText(own)}`);
  if (own.isLimited) return askModule(own, question);
  let outcome: Outcome | undefined;
  runLimited(own, () => {
    outcome = askModule(own, question);
  });
  return outcome ?? answer(own, question);
}

function askModule(own: Running, question: Uint8Array): Outcome {
  own.asked = question;
  own.hung?.begin(own.version, question);
  try {
    return { ...own.application.query(question), diff: [] };
  } catch (error) {
    return refusal(own, "in a query", error);
  } finally {
    own.hung?.end();
    own.asked = undefined;
    own.isSpared = false;
  }
}

function runLimited(own: Running, queries: () => void): "spared" | undefined {
  const msMax = own.queryMsMax ?? stuckMs;
  const startedAt = performance.now();
  const before = process.threadCpuUsage();
  own.isLimited = true;
  try {
    withTimeLimit(msMax, queries);
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
    const { user, system } = process.threadCpuUsage(before);
    const idleMs = performance.now() - startedAt - (user + system) / 1000;
    // The time can also run out between two queries, if the process was suspended.
    if (own.asked !== undefined) endQuery(own, own.asked, idleMs > 0.9 * msMax);
  } finally {
    own.isLimited = false;
  }
  return own.isSpared ? "spared" : undefined;
}

/** A query that was idle for nearly the whole limit may have been suspended with its process. Only a second run shows that it blocks. */
function endQuery(own: Running, question: Uint8Array, wasIdle: boolean): void {
  own.hung?.end();
  own.asked = undefined;
  own.isSpared = wasIdle && !own.isSpared;
  if (!own.isSpared) {
    own.endless.set(textOfBytes(question), performance.now() + refusedMs);
    own.warn(`${tooLongText(own)}: ${JSON.stringify(applicationText(question).slice(0, 100))}`);
  }
  // It was stopped at any point, perhaps while it filled a cache.
  rollBack(own, "after a query");
}

function tooLongText({ queryMsMax = stuckMs }: Running): string {
  return `the application did not answer this query within ${queryMsMax / 1000} s`;
}

/** The outcome leaves out an exception's message, which may differ between versions of Node.js. */
function refusal(own: Running, where: string, error: unknown): Outcome {
  // A client that repeats its mistake must not fill the disk.
  if (++own.failures <= 100 || own.failures % 1000 === 0)
    own.warn(`the application failed ${where}: ${described(error)}`);
  return failed(
    error instanceof WrongShape
      ? `Error: the application's ${error.message}`
      : "Error: the application threw an exception; see a node's log",
  );
}

function rebase(own: Running): Uint8Array {
  own.base = essential("snapshot", own.application.snapshot);
  own.journal = [];
  own.journalBytes = 0;
  return own.base;
}

function essential<T>(step: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw new Error(
      `the application's ${step} failed: ${described(error)}; see docs/clients/state-machine.md, Mistakes`,
    );
  }
}

/** One line, with the places in the module. */
function described(error: unknown): string {
  if (error instanceof WrongShape) return error.message;
  return inspect(error).split(/\n\s*/).slice(0, 4).join(" ").slice(0, 1000);
}

function joinState(builtIn: Uint8Array, snapshot: Uint8Array, { version, first }: Running): Uint8Array {
  const head = version === first ? [] : [new Uint8Array(lengthBytes), hexToBytes(version)];
  const length = new Uint8Array(lengthBytes);
  new DataView(length.buffer).setUint32(0, builtIn.length);
  return concatBytes(...head, length, builtIn, snapshot);
}

function splitState(
  state: Uint8Array,
  version?: string,
): readonly [builtIn: Uint8Array, snapshot: Uint8Array, version: string | undefined] {
  const length = new DataView(state.buffer, state.byteOffset).getUint32(0);
  if (length === 0)
    return splitState(state.subarray(versionBytes), bytesToHex(state.subarray(lengthBytes, versionBytes)));
  const end = lengthBytes + length;
  return [state.subarray(lengthBytes, end), new Uint8Array(state.subarray(end)), version];
}

function inPieces(state: Uint8Array): FrozenState {
  let offset = 0;
  function* pieces(): Generator<Uint8Array, void> {
    for (; offset < state.length; offset += pieceBytes) yield state.slice(offset, offset + pieceBytes);
  }
  return {
    bytesMin: state.length,
    piecesLeft: () => Math.ceil((state.length - offset) / pieceBytes),
    pieces: pieces(),
  };
}
