/** A state machine as one of its hosts runs it, and the entries of a log for it. */
import { limits } from "../../../hopper/ir/cost-table.ts";
import { rulesOf } from "../../../hopper/ir/rules.ts";
import { encodeInt } from "../../../hopper/run/codec/canonical.ts";
import type { Evaluator } from "../../../hopper/run/machine.ts";
import { sha256 } from "../../../pools/sha256.ts";
import type { Members } from "../../../state-machine/change-members.ts";
import {
  type ContractCommand,
  decodeContractCommand,
  encodeContractCommand,
} from "../../../state-machine/contract-command.ts";
import type { Outcome } from "../../../state-machine/outcome.ts";
import { decodeOutcome } from "../../../state-machine/outcome-bytes.ts";
import { createStateMachine, type StateMachine } from "../../../state-machine/state-machine.ts";
import { clientIdOf } from "../../../wire/commanders.ts";
import { frameBytesMax, payloadBytesMax } from "../../../wire/limits.ts";
import { faultyMax } from "../../../wire/quorum.ts";
import type { NodeId } from "../../../wire/types.ts";
import { demoSource } from "../demo/start-front.ts";
import { signatures } from "../step-contracts.ts";

export type Sent = { readonly kind: "command"; readonly client: number; readonly payload: Uint8Array };
export type Entry = Sent | { readonly kind: "change"; readonly validators: number; readonly rules: number };

export type Setup = {
  readonly rules: number;
  readonly validators: number;
  readonly evaluator?: Evaluator;
  readonly openRowsMax?: number;
};

export type Host = { setup: Setup; machine: StateMachine; index: number };

const client = 1;
const keyOf = (id: number): Uint8Array => sha256(Buffer.from(`key ${id}`));
/** The client that sends all commands, as a module names it. */
export const owner: string = `key("${Buffer.from(sha256(keyOf(client))).toString("hex")}")`;

function membersOf(count: number): Members {
  const validators = new Map(Array.from({ length: count }, (_, node) => [clientIdOf(node as NodeId), node]));
  const clients = new Map([client, ...validators.keys()].map((id) => [id, keyOf(id)]));
  return { clients, validators, faulty: faultyMax(count) };
}

function machineOf(
  { rules, validators, evaluator = "compiled", openRowsMax }: Setup,
  state?: Uint8Array,
): StateMachine {
  const options = { sha256, demo: demoSource, signatures, evaluator, rules: rulesOf(rules), ...membersOf(validators) };
  const machine = createStateMachine(state === undefined ? options : { ...options, state });
  if (openRowsMax !== undefined) machine.contracts.machine.home.openRows.max = openRowsMax;
  return machine;
}

export function startHost(setup: Setup): Host {
  return { setup, machine: machineOf(setup), index: 0 };
}

/** Continues from a snapshot. All rows are bytes afterwards. */
export function restore(host: Host): void {
  host.machine = machineOf(host.setup, host.machine.snapshot());
}

/** Turns all open rows into bytes. The host needs `openRowsMax: 0`. */
export function pack({ machine }: Host): void {
  const { openRows } = machine.contracts.machine.home;
  while (openRows.count > 0) openRows.trim();
}

/** Throws if a client could not receive or read the outcome. */
export function apply(host: Host, entry: Entry): Outcome {
  const { machine, setup } = host;
  host.index++;
  if (entry.kind === "command") return outcomeOf(machine.apply(entry.payload, entry.client, host.index));
  const { validators, rules } = entry;
  machine.changeMembers(membersOf(validators), []);
  if (rules !== setup.rules) machine.changeRules(rulesOf(rules));
  host.setup = { ...setup, validators, rules };
  return { ok: true, text: "Changed", diff: [] };
}

export function ask({ machine }: Host, module: string, expression: string): string {
  return outcomeOf(machine.query(Buffer.from(`${module}\n${expression}`))).text;
}

function outcomeOf(bytes: Uint8Array): Outcome {
  if (bytes.length > frameBytesMax - 1024) throw new Error(`an outcome of ${bytes.length} bytes fits no frame`);
  const decoded = decodeOutcome(bytes);
  if (!decoded.ok) throw new Error(`a client refuses the outcome: ${decoded.reason}`);
  return decoded.outcome;
}

export function sent(command: ContractCommand | Uint8Array, by: number = client): Sent {
  const payload = command instanceof Uint8Array ? command : encodeContractCommand(command);
  if (payload.length > payloadBytesMax) throw new Error(`no command has ${payload.length} bytes`);
  return { kind: "command", client: by, payload };
}

/** `body` is the module without its first line. */
export function publish(path: string, body: string): Sent {
  return sent({ kind: "publish", path, source: `module ${path} upgrade by ${owner}\n${body}\n` });
}

export function call(module: string, command: string, ...numbers: readonly number[]): Sent {
  return sent({ kind: "call", module, command, args: numbers.map(encodeInt), gasLimit: limits.gas, expect: [] });
}

/** With less gas, a call has a lower price. */
export function withGas(entry: Entry, gasLimit: number): Entry {
  const command = entry.kind === "command" ? decodeContractCommand(entry.payload) : undefined;
  return entry.kind === "command" && command?.kind === "call" ? sent({ ...command, gasLimit }, entry.client) : entry;
}

export function clock(validator: number, time: number): Sent {
  return sent({ kind: "clock", time }, clientIdOf(validator as NodeId));
}

export function many(count: number, one: (i: number) => string, between = "\n"): string {
  return Array.from({ length: count }, (_, i) => one(i)).join(between);
}
