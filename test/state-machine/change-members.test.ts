/** A change of the members keeps the agreed time and what keys own, and removed keys sign nothing any more. */
import test from "ava";
import { encode, textOfBytes } from "../../hopper/run/codec/canonical.ts";
import { nobleEngine } from "../../pools/noble.ts";
import { publicKeyOf } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { Members } from "../../state-machine/change-members.ts";
import { type ContractCommand, encodeContractCommand, signingBytes } from "../../state-machine/contract-command.ts";
import type { Outcome } from "../../state-machine/outcome.ts";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { createStateMachine, type StateMachine } from "../../state-machine/state-machine.ts";
import { clientIdOf } from "../../wire/commanders.ts";
import { faultyMax } from "../../wire/quorum.ts";
import type { NodeId } from "../../wire/types.ts";
import { demoSource } from "./demo/start-front.ts";
import { signatures } from "./step-contracts.ts";

const seed = (number: number): Uint8Array => new Uint8Array(32).fill(number);
const key = (number: number): Uint8Array => publicKeyOf(seed(number));
const hashOf = (number: number): string => textOfBytes(sha256(key(number)));

/** Validators by id with the number of their key, and client 1 with its own. */
function members(nodes: Readonly<Record<number, number>>, client: number, retired: readonly number[] = []): Members {
  const of = Object.entries(nodes).map(([id, number]) => ({
    id: Number(id),
    by: clientIdOf(Number(id) as NodeId),
    number,
  }));
  return {
    clients: new Map([[1, key(client)], ...of.map(({ by, number }): [number, Uint8Array] => [by, key(number)])]),
    validators: new Map(of.map(({ id, by }) => [by, id])),
    faulty: faultyMax(of.length),
    retired: new Set(retired.map((number) => textOfBytes(key(number)))),
  };
}

function start(given: Members, state?: Uint8Array): StateMachine {
  return createStateMachine({
    sha256,
    demo: demoSource,
    signatures,
    ...given,
    ...(state === undefined ? {} : { state }),
  });
}

function step(stateMachine: StateMachine, client: number, command: ContractCommand, index = 100): Outcome {
  const decoded = decodeOutcome(stateMachine.apply(encodeContractCommand(command), client, index).slice());
  if (!decoded.ok) throw new Error(decoded.reason);
  return decoded.outcome;
}

test("the agreed time counts present validators only, and does not go back when they change", (t) => {
  const before = members({ 0: 10, 1: 11, 2: 12, 3: 13 }, 1);
  const stateMachine = start(before);
  const say = (node: number, time: number) =>
    t.true(step(stateMachine, clientIdOf(node as NodeId), { kind: "clock", time }).ok);
  const hash = textOfBytes(seed(5));
  for (const node of [0, 1, 2]) {
    say(node, 5_000 - node);
    const state = { kind: "state", index: 7, format: 1, hash } as const;
    t.true(step(stateMachine, clientIdOf(node as NodeId), state).ok);
  }
  t.is(stateMachine.now(), 4_999);
  t.is(stateMachine.agreed()?.index, 7);

  const after = members({ 2: 20, 3: 13, 4: 14, 5: 15 }, 1, [10, 11, 12]);
  stateMachine.changeMembers(after, []);
  t.is(stateMachine.now(), 4_999);
  t.is(stateMachine.saidUpTo(2), 0, "a new key has to report the state again");
  say(4, 9_000);
  t.is(stateMachine.now(), 4_999, "with only one other clock, the time would be 4998");
  say(5, 6_000);
  t.is(stateMachine.now(), 6_000);
  const gone = step(stateMachine, clientIdOf(0 as NodeId), { kind: "clock", time: 9_000 });
  t.is(gone.text, "Error: only validators say what clocks show and what the state is");

  const restored = start(after, stateMachine.snapshot());
  t.is(restored.now(), 6_000);
  t.deepEqual(restored.stateHash(), stateMachine.stateHash());
});

test("a client's new key signs for the old one's principal if its owner agreed; the old one signs nothing any more", (t) => {
  const source = "module vault\ncommand open (owner : Principal) signed by owner = 1\n";
  const args = [encode([0, { bytes: hashOf(1) }], { of: "Principal" }, [])];
  const open = { kind: "call", module: "vault", command: "open", args, gasLimit: 1000, expect: [] } as const;
  const unsigned = { kind: "signed", inner: open, until: 200, keys: [textOfBytes(key(1))] } as const;
  const message = signingBytes(signatures.cluster, unsigned);
  const signed = { ...unsigned, signatures: [textOfBytes(nobleEngine.sign(message, seed(1)))] };

  for (const consents of [true, false]) {
    const stateMachine = start(members({ 0: 10 }, 1));
    t.true(step(stateMachine, 1, { kind: "publish", path: "vault", source }).ok);
    t.regex(step(stateMachine, 1, open).text, /^1 for/);
    stateMachine.changeMembers(members({ 0: 10 }, 2, [1]), consents ? [{ from: hashOf(1), to: hashOf(2) }] : []);
    t.regex(step(stateMachine, 1, open).text, consents ? /^1 for/ : /^Fault NotSigned/);
    t.regex(step(stateMachine, 1, signed).text, /^Error: the signature of key 1 is not valid/);
  }
});

test("a key that another policy speaks for keeps that policy when its owner replaces it", (t) => {
  const stateMachine = start(members({ 0: 10 }, 1));
  const who = (number: number) => [0, { bytes: hashOf(number) }] as const;
  t.true(step(stateMachine, 1, { kind: "policy", who: who(1), policy: who(3) }).ok);
  const { own } = stateMachine.contracts.machine;
  const policy = () => own.policies.row(who(1))?.value;
  t.deepEqual(policy(), who(3));
  stateMachine.changeMembers(members({ 0: 10 }, 2, [1]), [{ from: hashOf(1), to: hashOf(2) }]);
  t.deepEqual(policy(), who(3));
});
