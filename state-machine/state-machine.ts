/**
 * The state machine of a node: contracts, and the demo's commands, which are texts and run the contract demo/juno.
 *
 * In    a command's payload, its client and its log index
 * Out   an outcome's canonical bytes
 * Rule  the same commands in the same order give the same outcomes and the same state on every node
 */

import type { Rules } from "../hopper/ir/rules.ts";
import { bytesOfText, textOfBytes } from "../hopper/run/codec/canonical.ts";
import type { Evaluator } from "../hopper/run/machine.ts";
import { type ClientUse, fullestClients, setPayer } from "../hopper/run/quota.ts";
import type { FrozenState } from "../hopper/run/tables/freeze.ts";
import { freezeMachine } from "../hopper/run/tables/state-bytes.ts";
import { agreedState, lastReport, type ReportedState } from "./agreed-state.ts";
import { agreedTime, asksTime, keepReachedTime, lastReportedTime } from "./agreed-time.ts";
import { type CallRecord, gasIn, takeRecord } from "./ahead/call-record.ts";
import { bytesOf, gasOf } from "./applied-bytes.ts";
import { answerAuthority } from "./authority-listing.ts";
import {
  appointConsortium,
  forgetApplied,
  forgetValidators,
  type KeyChange,
  type Members,
  reclaimKey,
  replaceKey,
} from "./change-members.ts";
import { isContractCommand } from "./contract-command.ts";
import {
  type ContractOptions,
  type Contracts,
  changeContractRules,
  createContracts,
  exportContracts,
  importContracts,
  runContractCommand,
  type SignatureCheck,
} from "./contracts.ts";
import { demoRefusal, turnDemoOff } from "./demo-access.ts";
import { appliedBy, type Reporters, timedUpTo } from "./entry-times.ts";
import { answerListing } from "./module-listing.ts";
import { failed, type Outcome } from "./outcome.ts";
import { encodeOutcomeInPlace } from "./outcome-bytes.ts";
import { answerQuestion, decodeQuestion } from "./query.ts";
import type { Applied } from "./show-outcome.ts";
import type { Verified } from "./signed-command.ts";
import { startDemo } from "./start-demo.ts";

export type StateMachineOptions = Members & {
  readonly sha256: (bytes: Uint8Array) => Uint8Array;
  readonly evaluator?: Evaluator;
  /** The rules in force at first, or those that computed `state`; the newest by default. */
  readonly rules?: Rules;
  /** The source of the module demo/juno. */
  readonly demo: string;
  /** Whether an empty state refuses the demo's commands until the admins allow them. Default: false. */
  readonly beginsWithDemoOff?: boolean;
  readonly signatures: SignatureCheck;
  /** The result of `snapshot`. Without it, the state is empty. */
  readonly state?: Uint8Array;
};

export type StateMachine = {
  /**
   * Applies a client's command at a log index. The outcome's bytes are valid until the next call. Total. `verified` is the result of
   * `verifyCommand` for this payload, and `record` that of `runAhead`: both save time, and change no outcome.
   */
  readonly apply: (
    payload: Uint8Array,
    client: number,
    index: number,
    verified?: Verified,
    record?: CallRecord,
  ) => Uint8Array;
  /** From rules 4 on, the gas that the last outcome names; otherwise 0. It decides where checkpoints are made. */
  readonly lastGas: () => number;
  /** Other rules decide about commands from now on (see ir/rules.ts). */
  readonly changeRules: (rules: Rules) => void;
  /** Other members and keys are in force from now on. `replaced` are the keys whose owners have signed for a new one. */
  readonly changeMembers: (members: Members, replaced: readonly KeyChange[]) => void;
  /** Answers a question about the current state (see query.ts). The bytes are valid until the next call. Total; changes nothing. */
  readonly query: (question: Uint8Array) => Uint8Array;
  /** Read only. */
  readonly contracts: Contracts;
  /** Who signs a client's plain commands, in the form of `CommandContext`. */
  readonly signersOf: (client: number) => ReadonlySet<string>;
  /** The same for all clients that are no validators. */
  readonly callers: () => ReadonlyMap<number, ReadonlySet<string>>;
  /** The clients that are closest to their quotas, the closest first. */
  readonly fullestClients: () => readonly ClientUse[];
  /** The time that contracts see now, in milliseconds since 1970. */
  readonly now: () => number;
  /** The same, or NaN while reading it faults. */
  readonly knownTime: () => number;
  /** 32 bytes. Takes time in proportion to the state, once after each change. */
  readonly stateHash: () => Uint8Array;
  /** This validator's last report of its clock, in milliseconds since 1970, or 0; undefined while no contract uses the time. */
  readonly clockShown: (validator: number) => number | undefined;
  /** From rules 4 on: this validator's newest report, with zeros before the first. */
  readonly reported: (validator: number) => { readonly time: number; readonly index: number };
  /** The highest index that a quorum has reported. This sorts all validators' reports. */
  readonly timedUpTo: () => number;
  /** The whole state as canonical bytes. */
  readonly snapshot: () => Uint8Array;
  /** A snapshot of this moment, encoded piece by piece while commands go on. It ends an earlier freeze. */
  readonly freeze: () => FrozenState;
  /** The newest state on which all validators but `faulty` agree. */
  readonly agreed: () => ReportedState | undefined;
  /** The index of this validator's newest report of its state; 0 before the first. */
  readonly saidUpTo: (validator: number) => number;
};

/** What follows from the members: who signs for whom, and what validators agree on. */
type InForce = {
  /** SHA-256 of the retired keys. */
  readonly retired: ReadonlySet<string>;
  readonly members: Members;
  readonly signersOf: ReadonlyMap<number, ReadonlySet<string>>;
  readonly honest: number;
  readonly reporters: Reporters;
  /** A cache of `demoRefusal` by client, so that transfers get no slower. Any command for contracts may change a policy. */
  readonly demoRefusals: Map<number, Outcome | null>;
};

function inForce(members: Members, sha256: StateMachineOptions["sha256"]): InForce {
  const { clients, validators, faulty, quorum = validators.size - faulty, since = 0 } = members;
  const reporters = { faulty, quorum, since };
  const signersOf = new Map([...clients].map(([id, key]) => [id, new Set([textOfBytes(sha256(key))])]));
  const retired = new Set([...(members.retired ?? [])].map((key) => textOfBytes(sha256(bytesOfText(key)))));
  return { members, retired, signersOf, honest: validators.size - faulty, reporters, demoRefusals: new Map() };
}

/** Each becomes two series of metrics. */
const clientsReportedMax = 20;

const nobody: ReadonlySet<string> = new Set();

function refusalOfDemo({ machine }: Contracts, present: InForce, client: number): Outcome | null {
  const { members, signersOf, demoRefusals } = present;
  const known = demoRefusals.get(client);
  if (known !== undefined) return known;
  const refusal = demoRefusal(machine, signersOf.get(client) ?? nobody, members.validators.has(client));
  demoRefusals.set(client, refusal);
  return refusal;
}

/** Throws an error with a message of one line if this version of Juno cannot continue from `state`. */
export function createStateMachine(options: StateMachineOptions): StateMachine {
  const { sha256, evaluator, rules, demo, signatures } = options;
  let present = inForce(options, sha256);
  const contracts = contractsOf(options.state, {
    sha256,
    signatures: {
      ...signatures,
      verify: (signature, message, key) =>
        present.members.retired?.has(textOfBytes(key)) !== true && signatures.verify(signature, message, key),
    },
    ...(evaluator === undefined ? {} : { evaluator }),
    ...(rules === undefined ? {} : { rules }),
  });
  const runDemo = startDemo(contracts, demo);
  if (options.state === undefined) appointConsortium(contracts.machine, options);
  if (options.state === undefined && options.beginsWithDemoOff === true) turnDemoOff(contracts.machine);
  const { modules, own, home } = contracts.machine;
  let now = agreedTime(own.clocks, options.faulty);
  let agreed = agreedState(own.states, present.honest);
  let hash: Uint8Array | undefined;
  let lastGas = 0;
  const needsTime = timeWatcher(modules);
  // Rules before 4 give contracts the year 1970 until validators have reported.
  const knownTime = (): number => (now === 0 && contracts.machine.rules.number >= 4 ? Number.NaN : now);

  function applyContract(payload: Uint8Array, client: number, index: number, verified?: Verified): Applied {
    if (present.demoRefusals.size > 0) present.demoRefusals.clear();
    const validator = present.members.validators.get(client);
    const outcome = runContractCommand(contracts, payload, {
      signers: present.signersOf.get(client) ?? nobody,
      now: knownTime(),
      index,
      validator,
      reporters: present.reporters,
      retired: present.retired,
      verified,
    });
    if (validator !== undefined && outcome.ok) {
      now = agreedTime(own.clocks, present.members.faulty);
      agreed = agreedState(own.states, present.honest) ?? agreed;
    }
    if (contracts.machine.rules.number >= 4) lastGas = gasOf(outcome);
    return outcome;
  }

  return {
    contracts,
    signersOf: (client) => present.signersOf.get(client) ?? nobody,
    callers: () => new Map([...present.signersOf].filter(([client]) => !present.members.validators.has(client))),
    fullestClients: () => fullestClients(contracts.machine, clientsReportedMax),
    now: () => now,
    knownTime,
    lastGas: () => lastGas,
    apply: (payload, client, index, verified, record) => {
      hash = undefined;
      lastGas = 0;
      home.openRows.trim();
      setPayer(contracts.machine, client);
      const taken = record && takeRecord(record, contracts.revision, knownTime());
      if (record !== undefined && taken !== undefined) {
        lastGas = gasIn(record);
        return taken;
      }
      if (isContractCommand(payload)) return bytesOf(contracts, applyContract(payload, client, index, verified));
      const refusal = refusalOfDemo(contracts, present, client);
      return refusal === null ? runDemo(payload) : encodeOutcomeInPlace(refusal);
    },
    changeRules: (next) => {
      hash = undefined;
      contracts.revision++;
      changeContractRules(contracts, next);
      appointConsortium(contracts.machine, present.members);
      present.demoRefusals.clear();
      if (next.number >= 3) now = agreedTime(own.clocks, present.members.faulty);
    },
    changeMembers: (next, replaced) => {
      hash = undefined;
      lastGas = 0;
      contracts.revision++;
      setPayer(contracts.machine, undefined);
      for (const keys of replaced)
        if (keys.isReclaimed) reclaimKey(contracts.machine, keys);
        else replaceKey(contracts.machine, keys, now, present.retired);
      forgetValidators(own, present.members, next, now);
      forgetApplied(contracts.machine, now);
      // Under rules 1 and 2 the time stays as it is until a validator's next command, and may then go back.
      if (contracts.machine.rules.number >= 3) {
        if (next.faulty > present.members.faulty) keepReachedTime(own.clocks, now);
        now = agreedTime(own.clocks, next.faulty);
      }
      appointConsortium(contracts.machine, next);
      present = inForce(next, sha256);
    },
    query: (bytes) => {
      home.openRows.trim();
      return answerBytes(contracts, bytes, knownTime());
    },
    clockShown: (validator) => (needsTime() ? (lastReportedTime(own.clocks, validator) ?? 0) : undefined),
    reported: (validator) => ({
      time: lastReportedTime(own.clocks, validator) ?? 0,
      index: appliedBy(contracts.machine.applied, validator),
    }),
    timedUpTo: () => timedUpTo(contracts.machine.applied, present.reporters.quorum),
    snapshot: () => exportContracts(contracts),
    freeze: () => freezeMachine(contracts.machine),
    agreed: () => agreed,
    saidUpTo: (validator) => lastReport(own.states, validator)?.index ?? 0,
    stateHash: () => {
      hash ??= sha256(exportContracts(contracts));
      return hash;
    },
  };
}

/** A query changes nothing, so even after an error in Juno itself the node can go on. */
function answerBytes(contracts: Contracts, bytes: Uint8Array, now: number): Uint8Array {
  const question = decodeQuestion(bytes);
  if (question === undefined)
    return encodeOutcomeInPlace(
      answerListing(contracts, bytes) ??
        answerAuthority(contracts.machine, bytes) ??
        failed("Error: not a question for contracts"),
    );
  try {
    return encodeOutcomeInPlace(answerQuestion(contracts, question, now));
  } catch {
    return encodeOutcomeInPlace(failed(unansweredText));
  }
}

export const unansweredText = "Error: a bug in Juno keeps this query from being answered; please report the query";

/** Returns a function that tells whether any module uses the time. Modules are never removed, so it looks only at new ones. */
function timeWatcher(modules: Contracts["machine"]["modules"]): () => boolean {
  let seen = 0;
  let found = false;
  return () => {
    if (seen < modules.size) {
      found ||= modules
        .values()
        .drop(seen)
        .some(({ linked }) => asksTime(linked.ir));
      seen = modules.size;
    }
    return found;
  };
}

function contractsOf(state: Uint8Array | undefined, options: ContractOptions): Contracts {
  if (state === undefined) return createContracts(options);
  const restored = importContracts(state, options);
  if (!restored.ok) throw new Error(restored.reason);
  return restored.contracts;
}
