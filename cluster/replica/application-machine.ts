/**
 * The state machine of a cluster with an application. Clients' commands go to the user's module; the validators' reports and the members
 * stay with the built-in machine.
 *
 *   state = length of the built-in state u32, big-endian || the built-in state || the module's snapshot
 */
import { inspect } from "node:util";
import { concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { FrozenState } from "../../hopper/run/tables/freeze.ts";
import {
  type Application,
  type ApplicationContext,
  applicationPath,
  type CreateApplication,
  contractsOffText,
  startApplication,
  WrongShape,
} from "../../state-machine/application.ts";
import { failed, type Outcome } from "../../state-machine/outcome.ts";
import { encodeOutcomeInPlace } from "../../state-machine/outcome-bytes.ts";
import { decodeQuestion } from "../../state-machine/query.ts";
import { createStateMachine, type StateMachine, type StateMachineOptions } from "../../state-machine/state-machine.ts";
import { validatorClientsFrom } from "../../wire/commanders.ts";
import { sameBytes } from "../../wire/types.ts";

export type HostedApplication = { readonly create: CreateApplication; readonly warn: (text: string) => void };

type Running = HostedApplication & {
  application: Application;
  /** The last snapshot and the commands since then, which rebuild the state if `apply` throws halfway. */
  base: Uint8Array | undefined;
  journal: (readonly [Uint8Array, ApplicationContext])[];
  journalBytes: number;
  failures: number;
};

const questionPrefix = utf8ToBytes(`${applicationPath}\n`);
const lengthBytes = 4;
const pieceBytes = 32 * 1024;
/** A snapshot replaces the journal once that exceeds both this and the last snapshot, so its cost per command stays constant. */
const journalBytesMin = 16 * 1024 * 1024;
/** About the memory that a command takes in the journal, besides its payload. */
const entryBytes = 300;

/** Throws if the module cannot continue from `options.state`. Its functions throw only if the module cannot write or read a snapshot. */
export function createApplicationMachine(options: StateMachineOptions, hosted: HostedApplication): StateMachine {
  const [state, base] = options.state === undefined ? [] : splitState(options.state);
  const builtIn = createStateMachine({ ...options, ...(state && { state }) });
  const application = essential("create", () => startApplication(hosted.create, base));
  const own: Running = { ...hosted, application, base, journal: [], journalBytes: 0, failures: 0 };
  const snapshot = (): Uint8Array => joinState(builtIn.snapshot(), rebase(own));
  return {
    ...builtIn,
    apply: (payload, client, index) =>
      client >= validatorClientsFrom
        ? builtIn.apply(payload, client, index)
        : encodeOutcomeInPlace(applyCommand(own, payload, { client, index, time: builtIn.now() })),
    query: (question) => {
      if (sameBytes(question.subarray(0, questionPrefix.length), questionPrefix))
        return encodeOutcomeInPlace(answer(own, question.subarray(questionPrefix.length)));
      if (decodeQuestion(question) === undefined) return builtIn.query(question);
      return encodeOutcomeInPlace(failed(`Error: ${contractsOffText}; query the module "${applicationPath}"`));
    },
    clockShown: (validator) => builtIn.reported(validator).time,
    snapshot,
    freeze: () => inPieces(snapshot()),
    stateHash: () => options.sha256(snapshot()),
  };
}

function applyCommand(own: Running, payload: Uint8Array, context: ApplicationContext): Outcome {
  // Only a faulty leader lets a command pass before the validators' first reports.
  if (context.time === 0) return failed("Error: the validators have not agreed on a time yet; send the command again");
  if (own.journalBytes > Math.max(journalBytesMin, own.base?.length ?? 0)) rebase(own);
  try {
    const { ok, text } = own.application.apply(payload, context);
    own.journal.push([new Uint8Array(payload), context]);
    own.journalBytes += entryBytes + payload.length;
    return { ok, text, diff: [] };
  } catch (error) {
    const outcome = refusal(own, `at index ${context.index}`, error);
    essential(`rollback at index ${context.index}`, () => {
      own.application = startApplication(own.create, own.base);
      for (const command of own.journal) own.application.apply(...command);
    });
    if (own.journal.length > 0) rebase(own);
    return outcome;
  }
}

function answer(own: Running, question: Uint8Array): Outcome {
  try {
    return { ...own.application.query(question), diff: [] };
  } catch (error) {
    return refusal(own, "in a query", error);
  }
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

function joinState(builtIn: Uint8Array, snapshot: Uint8Array): Uint8Array {
  const state = concatBytes(new Uint8Array(lengthBytes), builtIn, snapshot);
  new DataView(state.buffer).setUint32(0, builtIn.length);
  return state;
}

function splitState(state: Uint8Array): readonly [builtIn: Uint8Array, snapshot: Uint8Array] {
  const end = lengthBytes + new DataView(state.buffer, state.byteOffset).getUint32(0);
  return [state.subarray(lengthBytes, end), new Uint8Array(state.subarray(end))];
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
