/** The state machine of a node reads changes of the configuration at their place in the log. */
import test from "ava";
import { createNodeStateMachine } from "../../../cluster/replica/node-state-machine.ts";
import { textOfBytes } from "../../../hopper/run/codec/canonical.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { encodeContractCommand } from "../../../state-machine/contract-command.ts";
import { decodeOutcome } from "../../../state-machine/outcome-bytes.ts";
import { encodeChange, type Step } from "../../../wire/change.ts";
import { changerIdOf, configurationOf } from "../../../wire/configuration.ts";
import type { Digest } from "../../../wire/types.ts";

const member = (id: number, key: number) => ({ id, name: `m${id}`, publicKey: new Uint8Array(32).fill(key) });
const genesis = { name: "t", validators: [member(0, 1)], clients: [member(0, 2)], admins: [member(0, 3)] };
const cluster = new Uint8Array(32) as Digest;

test("a change brings other keys and rules, and a restored state continues alike", (t) => {
  const machine = createNodeStateMachine(cluster, configurationOf(genesis));
  const put = { role: "client", possession: new Uint8Array(64), consent: new Uint8Array(64) };
  const steps: readonly Step[] = [
    { $case: "put", value: { ...put, member: { ...member(0, 4), peers: "", clients: "" } } },
    { $case: "rules", value: 2 },
    { $case: "readOnly", value: "maintenance" },
  ];
  const payload = encodeChange({ base: 0, steps: steps.map((step) => ({ step })), approvals: [] });
  t.deepEqual([machine.isChange(changerIdOf(0)), machine.isChange(0), machine.readOnly()], [true, false, ""]);
  const outcome = decodeOutcome(machine.apply(payload, changerIdOf(0), 7).slice());
  t.like(outcome, { ok: true, outcome: { ok: true, text: "Configuration 7 is in force" } });
  t.like(machine.configuration(), { index: 7, rules: 2, readOnly: "maintenance", clients: [member(0, 4)] });
  t.is(machine.contracts.machine.rules.number, 2);

  // The old key's principal now follows the new key.
  const who = (key: number) => [0, { bytes: textOfBytes(sha256(new Uint8Array(32).fill(key))) }] as const;
  t.deepEqual(machine.contracts.machine.own.policies.row(who(2))?.value, who(4));
  const restored = createNodeStateMachine(cluster, machine.configuration(), machine.snapshot());
  t.deepEqual(restored.stateHash(), machine.stateHash());

  // An entry that no honest quorum commits.
  t.throws(() => machine.apply(payload, changerIdOf(0), 8), { message: /invalid change at index 8/ });
});

test("from rules 4 on, the gas of each outcome counts towards the next checkpoint", (t) => {
  const source = "module probe\n\ncommand twice (n : Nat) = n + n\n";
  const call = (gasLimit: number) =>
    encodeContractCommand({ kind: "call", module: "probe", command: "twice", args: ["\x04"], gasLimit, expect: [] });
  const payloads = [encodeContractCommand({ kind: "publish", path: "probe", source }), call(10_000), call(1)];
  for (const rules of [3, 4]) {
    const machine = createNodeStateMachine(cluster, { ...configurationOf(genesis), rules });
    for (const [i, payload] of payloads.entries()) {
      const decoded = decodeOutcome(machine.apply(payload, 0, i + 1).slice());
      const text = decoded.ok ? decoded.outcome.text : "";
      const named = Number(/for (\d+) gas/.exec(text)?.[1]);
      t.true(named > 0, text);
      t.is(machine.lastGas(), rules === 4 ? named : 0, text);
    }
    machine.apply(new TextEncoder().encode("CreateAccount a"), 0, 4);
    t.is(machine.lastGas(), 0);
  }
});
