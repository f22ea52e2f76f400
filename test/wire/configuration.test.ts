/** Changes of the configuration: which are accepted, what they lead to, and the proofs that others follow. */
import test from "ava";
import { checkPublicKey, publicKeyOf } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { endorsementsOf, statementBytes } from "../../wire/certificate.ts";
import { chainer, leafHash } from "../../wire/chain.ts";
import {
  approvalInput,
  type Change,
  consentInput,
  encodeChange,
  encodeReady,
  possessionInput,
  type Step,
} from "../../wire/change.ts";
import { commandWriter } from "../../wire/command-writer.ts";
import {
  approversOf,
  changerIdOf,
  configurationOf,
  decodeConfiguration,
  encodeConfiguration,
  type InForce,
  inForceAtFirst,
  isConfigurationCommand,
  signersOf,
  standbyClientOf,
  thresholdOf,
} from "../../wire/configuration.ts";
import { followProof } from "../../wire/configuration-proof.ts";
import type { Node } from "../../wire/gen/juno.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { nextConfiguration } from "../../wire/next-configuration.ts";
import { quorumOf } from "../../wire/quorum.ts";
import type {
  Checked,
  ClientId,
  Configuration,
  ConfigurationProof,
  Digest,
  LogIndex,
  Member,
  NodeId,
  RequestId,
  Signature,
  Term,
} from "../../wire/types.ts";
import { engine } from "./cluster.ts";

const at = (index: number): LogIndex => index as LogIndex;

const seedOf = (number: number): Uint8Array => new Uint8Array(32).fill(number);
const node = (id: number, key = id): Node => ({
  id,
  name: `node${id}`,
  publicKey: publicKeyOf(seedOf(key)),
  peers: `tcp://n${id}:1`,
  clients: "",
});
const member = (name: string, id: number, key: number): Member => ({ id, name, publicKey: publicKeyOf(seedOf(key)) });
const listed = ({ id, name, publicKey }: Node): Member => ({ id, name, publicKey });

const genesis = {
  name: "books",
  validators: [listed(node(1))],
  clients: [member("shop", 0, 50)],
  admins: [member("ada", 0, 60), member("ben", 1, 61), member("eve", 2, 62)],
};
const cluster = clusterIdOf(sha256, genesis);
const first = configurationOf(genesis);
const checks = {
  cluster,
  verify: engine.verify,
  flawOfKey: (key: Uint8Array) => {
    const verdict = checkPublicKey(key);
    return verdict.ok ? undefined : verdict.reason;
  },
};

const keyOfAdmin = (id: number): Uint8Array => seedOf(60 + id);
const putStep = (role: string, one: Member, key: number): Extract<Step, { $case: "put" }> => {
  const possession = engine.sign(possessionInput(cluster, one.publicKey), seedOf(key));
  const value = { role, member: { peers: "", clients: "", ...one }, possession, consent: new Uint8Array() };
  return { $case: "put", value };
};
const standby = (id: number, key = id): Step => putStep("standby", node(id, key), key);
const joinStep = (join: number[], leave: number[] = []): Step => ({ $case: "join", value: { join, leave, ready: [] } });

/** A change by admin 0 with the approvals of others. */
function changeOf(base: number, steps: readonly Step[], approvers = [1]): Change {
  const change = { base, steps: steps.map((step) => ({ step })), approvals: [] };
  const input = approvalInput(cluster, change);
  return { ...change, approvals: approvers.map((id) => ({ node: id, signature: engine.sign(input, keyOfAdmin(id)) })) };
}

const after = (current: Configuration, steps: readonly Step[], approvers?: number[]): Checked<Configuration> => {
  const payload = encodeChange(changeOf(current.index, steps, approvers));
  return nextConfiguration(checks, current, { client: changerIdOf(0), payload }, at(current.index + 10));
};
function must<T>(outcome: Checked<T>): T {
  if (outcome.ok) return outcome.value;
  throw new Error(`refused: ${outcome.reason}`);
}
const ready = (current: Configuration, id: number, base = current.index): Checked<Configuration> =>
  nextConfiguration(
    checks,
    current,
    { client: standbyClientOf(id as NodeId), payload: encodeReady({ base }) },
    at(current.index + 1),
  );
const ids = (members: readonly Member[]): number[] => members.map(({ id }) => id);

test("a cluster grows from 1 to 4 validators in one step, and one node replaces another", (t) => {
  const waiting = must(after(first, [standby(2), standby(3), standby(4), joinStep([2, 3, 4])]));
  t.deepEqual([ids(waiting.validators), ids(waiting.standbys)], [[1], [2, 3, 4]]);
  const one = must(ready(waiting, 3));
  const two = must(ready(one, 2));
  t.deepEqual(ids(two.validators), [1]);
  t.like(ready(two, 2), { ok: false, reason: "node 2 is not expected to join" });
  t.like(ready(two, 4, one.index), { ok: false });
  const four = must(ready(two, 4));
  t.deepEqual([ids(four.validators), four.standbys, four.joining], [[1, 2, 3, 4], [], undefined]);

  const replacing = must(after(four, [standby(5), joinStep([5], [1])]));
  const replaced = must(ready(replacing, 5));
  t.deepEqual(ids(replaced.validators), [2, 3, 4, 5]);
  t.deepEqual(replaced.retired, [{ role: "node", id: 1, publicKey: node(1).publicKey, lastIndex: replaced.index }]);
  const retired = replaced.retired.map((one) => ({
    ...one,
    isPrincipal: undefined,
    name: undefined,
    isReclaimed: undefined,
    lostIndex: undefined,
  }));
  t.deepEqual(decodeConfiguration(encodeConfiguration(replaced)), { ...replaced, retired });
});

test("a new key signs from the next entry on, and the old one never again", (t) => {
  const shop = member("shop", 0, 51);
  const rotate = putStep("client", shop, 51);
  const consent = engine.sign(consentInput(cluster, rotate.value), seedOf(50));
  const rotated = must(after(first, [{ ...rotate, value: { ...rotate.value, consent } }]));
  t.deepEqual(rotated.clients, [shop]);
  t.deepEqual(signersOf(rotated).get(0 as ClientId), shop.publicKey);
  t.like(after(rotated, [putStep("client", member("shop", 0, 50), 50)]), {
    reason: 'the key of "shop" belongs or belonged to another member',
  });
  const wrong = engine.sign(consentInput(cluster, rotate.value), seedOf(51));
  t.like(after(first, [{ ...rotate, value: { ...rotate.value, consent: wrong } }]), {
    reason: 'the old key of "shop" did not sign this replacement',
  });
});

const fresh = (name: string, id: number, key: number): Step => putStep("client", member(name, id, key), key);
const refused: readonly [string, Step[], number[], string][] = [
  ["one approval too few", [fresh("till", 1, 70)], [], "1 of 2 approvals"],
  ["an approval twice", [fresh("till", 1, 70)], [1, 1], "approvals are not of different members by ascending id"],
  ["the signer's approval", [fresh("till", 1, 70)], [0], "approvals are not of different members by ascending id"],
  ["a stranger's approval", [fresh("till", 1, 70)], [7], "an approval by 7, who cannot approve changes"],
  ["no step", [], [1], "a change without steps"],
  ["an id that is taken", [standby(1, 9)], [1], 'the id 1 of "node1" belongs or belonged to another node'],
  ["a key that is taken", [fresh("till", 1, 50)], [1], 'the key of "till" belongs or belonged to another member'],
  [
    "a key without owner",
    [putStep("client", member("till", 1, 70), 71)],
    [1],
    'the new key of "till" did not sign its card',
  ],
  [
    "a validator that never was a standby",
    [putStep("validator", node(2), 2)],
    [1],
    '"node2" is no validator: add it as a standby, then let it join',
  ],
  ["a join of a stranger", [joinStep([2])], [1], "a node that joins is no standby"],
  ["nobody joins", [joinStep([], [1])], [1], "no node joins: remove the others instead"],
  [
    "the last validator",
    [{ $case: "remove", value: { role: "validator", id: 1 } }],
    [1],
    "0 validators would remain, not 1 to 64",
  ],
  ["a high threshold", [{ $case: "threshold", value: 4 }], [1], "4 of 3 admins cannot approve a change"],
  ["old rules", [{ $case: "rules", value: 1 }], [1], "rules 1 are in force already"],
  ["an unknown role", [{ $case: "remove", value: { role: "king", id: 1 } }], [1], 'unknown role "king"'],
];
for (const [what, steps, approvers, reason] of refused) {
  test(`refused: ${what}`, (t) => t.deepEqual(after(first, steps, approvers), { ok: false, reason }));
}

test("a change names the configuration that it changes", (t) => {
  const second = must(after(first, [fresh("till", 1, 70)]));
  const payload = encodeChange(changeOf(0, [fresh("bar", 2, 71)]));
  t.deepEqual(nextConfiguration(checks, second, { client: changerIdOf(0), payload }, at(20)), {
    ok: false,
    reason: "this change is for configuration #0, but #10 is in force: create it again",
  });
  const damaged = nextConfiguration(checks, second, { client: changerIdOf(0), payload: payload.subarray(1) }, at(20));
  t.deepEqual(damaged, { ok: false, reason: "malformed change" });
});

test("one admin stops the cluster, and a majority starts it again", (t) => {
  const on: Step = { $case: "readOnly", value: "stolen key" };
  const off: Step = { $case: "readOnly", value: "" };
  const stopped = must(after(first, [on], []));
  t.is(stopped.readOnly, "stolen key");
  t.like(after(stopped, [on], [1]), { reason: "the cluster is already read-only: stolen key" });
  t.like(after(stopped, [off], []), { reason: "1 of 2 approvals" });
  t.is(must(after(stopped, [off])).readOnly, "");
  t.like(after(first, [on, fresh("till", 1, 70)], []), { reason: "1 of 2 approvals" });
});

test("without admins, a quorum of the validators decides", (t) => {
  const four = configurationOf({ ...genesis, admins: [], validators: [1, 2, 3, 4].map((id) => listed(node(id))) });
  t.deepEqual([ids(approversOf(four)), thresholdOf(four)], [[1, 2, 3, 4], 3]);
});

test("a cluster whose ids are in the way of changes keeps working, and accepts none", (t) => {
  const old = configurationOf({ ...genesis, clients: [member("shop", 0xfffe_0001, 50)] });
  t.deepEqual(signersOf(old).get(0xfffe_0001 as ClientId), old.clients[0]?.publicKey);
  t.false(isConfigurationCommand(old, 0xfffe_0001 as ClientId));
  t.like(after(old, [fresh("till", 1, 70)]), { ok: false });
});

/** The change as an entry, with a certificate of the given validators. */
function proofOf(
  { configuration, origin }: InForce,
  steps: readonly Step[],
  signers: readonly number[],
): ConfigurationProof {
  const index = at(origin.index + 5);
  const write = commandWriter(cluster, changerIdOf(0), (message) => engine.sign(message, keyOfAdmin(0)));
  const command = write(1 as RequestId, encodeChange(changeOf(configuration.index, steps)));
  const prevHash = sha256(new Uint8Array([index])) as Digest;
  const term = 2 as Term;
  const point = {
    term: 3 as Term,
    index,
    hash: chainer(sha256)(prevHash, index, term, leafHash(sha256, command)),
    endorsements: [],
  };
  const statement = { kind: "commit", certificate: point } as const;
  const sign = (id: number): Signature =>
    engine.sign(statementBytes(origin.hash, statement, id as NodeId), seedOf(id)) as Signature;
  const signatures = signers.map((id): [NodeId, Signature] => [id as NodeId, sign(id)]);
  const endorsements = endorsementsOf(new Map(signatures), quorumOf(configuration.validators.length));
  return { prevHash, entry: { term, command }, commit: { ...point, endorsements } };
}

test("anyone with the genesis can follow the configurations, and refuses a false proof", (t) => {
  const start = inForceAtFirst(genesis, cluster);
  const proof = proofOf(start, [fresh("till", 1, 70)], [1]);
  const second = must(followProof(sha256, checks, start, proof));
  t.deepEqual([second.configuration.index, second.origin.index, ids(second.configuration.clients)], [5, 5, [0, 1]]);
  const third = must(followProof(sha256, checks, second, proofOf(second, [fresh("bar", 2, 71)], [1])));
  t.deepEqual(ids(third.configuration.clients), [0, 1, 2]);

  const reasonFor = (known: InForce, changed: object): string | undefined => {
    const outcome = followProof(sha256, checks, known, { ...proof, ...changed });
    return outcome.ok ? undefined : outcome.reason;
  };
  t.is(reasonFor(second, {}), "entry 5 is not after the configuration of entry 5");
  t.is(reasonFor(start, { prevHash: new Uint8Array(32) }), "the certificate is for another entry");
  t.is(reasonFor(start, { commit: { ...proof.commit, endorsements: [] } }), "0 of 1 signatures");
  t.is(reasonFor(start, { entry: { ...proof.entry, term: 1 } }), "the certificate is for another entry");
  // The votes of a configuration count only in it.
  const elsewhere = { ...start, origin: { ...start.origin, hash: second.origin.hash } };
  t.is(reasonFor(elsewhere, {}), "validator 1's signature is not valid");
});
