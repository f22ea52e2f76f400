/** A state machine with named keys: clients, admins, a validator, and an end user who is no member. */

import { readSource } from "../../client/find-source.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import { rulesOf } from "../../hopper/ir/rules.ts";
import { textOfBytes } from "../../hopper/run/codec/canonical.ts";
import { type Data, principal } from "../../hopper/run/value.ts";
import { pathOf } from "../../hopper/tools/load-modules.ts";
import { loadEngine } from "../../pools/engine.ts";
import { opensslEngine } from "../../pools/openssl.ts";
import { publicKeyOf } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { Members } from "../../state-machine/change-members.ts";
import {
  type ContractCommand,
  encodeContractCommand,
  type PlainCommand,
  type SignedCommand,
  signingBytes,
} from "../../state-machine/contract-command.ts";
import type { Outcome } from "../../state-machine/outcome.ts";
import { createStateMachine, type StateMachine } from "../../state-machine/state-machine.ts";
import { readCall } from "../client/read-call.ts";
import { demoSource } from "./demo/start-front.ts";

const senders = ["bank", "eve", "validator"];
const { verify } = await loadEngine("openssl");
const signatures = { cluster: new Uint8Array(32).fill(7), verify };
const seedOf = (name: string) => sha256(Buffer.from(name));
export const publicKeyNamed = (name: string): Uint8Array => publicKeyOf(seedOf(name));

export function keyOf(name: string): Data {
  return [principal.key, { bytes: textOfBytes(sha256(publicKeyNamed(name))) }];
}

/** Replaces each `@name` by that key's principal. */
export function withKeys(text: string): string {
  return text.replaceAll(/@(\w+)/g, (_, name) => `key("${Buffer.from(sha256(publicKeyNamed(name))).toString("hex")}")`);
}

export function membersWith(admins: readonly string[], threshold: number): Members {
  const clients = new Map(senders.map((name, id) => [id, publicKeyNamed(name)]));
  return {
    clients,
    validators: new Map([[2, 0]]),
    faulty: 0,
    approvers: { keys: admins.map(publicKeyNamed), threshold },
  };
}

export function standard(path: string): string {
  const source = readSource(path);
  if (!source.ok) throw new Error(source.reason);
  return source.value.text;
}

export function publish(source: string): PlainCommand {
  return { kind: "publish", path: pathOf(source) ?? "", source: withKeys(source) };
}

export function call(source: string, text: string): Extract<PlainCommand, { kind: "call" }> {
  const read = readCall({ file: "called.hop", text: withKeys(source) }, [], withKeys(text), 100_000);
  if (!read.ok) throw new Error(read.reason);
  return read.value;
}

export function signedBy(names: readonly string[], inner: PlainCommand, until = 1000): SignedCommand {
  const unsigned = { kind: "signed", inner, until, keys: names.map(publicKeyNamed).map(textOfBytes) } as const;
  const message = signingBytes(signatures.cluster, unsigned);
  return { ...unsigned, signatures: names.map((name) => textOfBytes(opensslEngine.sign(message, seedOf(name)))) };
}

export type KeyedLedger = {
  readonly machine: StateMachine;
  readonly send: (sender: string, command: ContractCommand | string) => Outcome;
  readonly ask: (question: string) => string;
  /** A ledger that continues from this one's snapshot. */
  readonly restored: () => KeyedLedger;
};

/** Two of the admins ada, ben and cy approve changes. */
export function keyedLedger(rules: number, from?: { readonly state: Uint8Array; readonly index: number }): KeyedLedger {
  const members = membersWith(["ada", "ben", "cy"], 2);
  const machine = createStateMachine({
    sha256,
    demo: demoSource,
    signatures,
    rules: rulesOf(rules),
    ...members,
    ...from,
  });
  let index = from?.index ?? 0;
  return {
    machine,
    send: (sender, command) => {
      const payload = typeof command === "string" ? Buffer.from(command) : encodeContractCommand(command);
      return showOutcome(machine.apply(payload, senders.indexOf(sender), ++index));
    },
    ask: (question) => showOutcome(machine.query(Buffer.from(withKeys(question)))).text,
    restored: () => keyedLedger(machine.contracts.machine.rules.number, { state: machine.snapshot(), index }),
  };
}
