/** Whatever happens to members and their keys, a name keeps its bearer, and a member's present key controls its accounts. */
import assert from "node:assert/strict";
import test from "ava";
import { anyOf, keysNamed } from "../../../hopper/json/member-names.ts";
import { principalNotation } from "../../../hopper/json/readable.ts";
import { generateKeyPair } from "../../../pools/public-key.ts";
import { principalOfKey } from "../../../sdk/named-members.ts";
import fc, { type Arbitrary } from "../../properties.ts";
import { seededRuns } from "../../search-size.ts";
import * as keyWorld from "./key-world.ts";

const memberNames = ["north", "north-client", "north-gateway", "shop", "shop-client", "shop-gateway", "ann", "node0"];
const thief = generateKeyPair();
const friend = generateKeyPair();

type Model = {
  readonly world: keyWorld.World;
  /** The keys for which each name has stood last. */
  readonly meanings: Map<string, readonly string[]>;
  /** Each principal that a member has had. */
  readonly accounts: Map<string, Set<string>>;
  /** The principals for which their owners let the friend sign. */
  delegated: Set<string>;
  backup?: keyWorld.Backup & { readonly delegated: ReadonlySet<string> };
};

const pick = fc.nat(9);
const steps = fc.oneof(
  fc.record({
    kind: fc.constant("add"),
    role: fc.constantFrom("client", "admin"),
    name: fc.constantFrom(...memberNames),
  }),
  fc.record({ kind: fc.constantFrom("remove", "backup"), pick }),
  fc.record({ kind: fc.constantFrom("rotate", "toggle policy"), pick }),
  fc.record({ kind: fc.constantFrom("rotate", "recover"), pick }),
  fc.record({
    kind: fc.constant("theft"),
    pick,
    backupAt: fc.constantFrom("never", "before rotation", "before reclaim"),
  }),
);
type Step = typeof steps extends Arbitrary<infer T> ? T : never;

const keyText = ({ publicKey }: { publicKey: Uint8Array }) => principalOfKey(publicKey);

function memberCalled({ world }: Model, name: string) {
  const key = keyText(keyWorld.keyOf(world, name));
  const member = keyWorld.membersIn(world).find((one) => one.key === key);
  assert(member !== undefined);
  return member;
}

function backUp(model: Model): void {
  model.backup = { ...keyWorld.backUp(model.world), delegated: new Set(model.delegated) };
}

function recover(model: Model): void {
  const { backup, world } = model;
  if (backup === undefined) return;
  keyWorld.recover(world, backup);
  const principals = new Set(keyWorld.membersIn(world).map(({ principal }) => principal));
  model.delegated = principals.intersection(backup.delegated);
  delete model.backup;
}

function togglePolicy(model: Model, name: string): void {
  const { principal } = memberCalled(model, name);
  if (model.delegated.delete(principal)) assert(keyWorld.setPolicyOf(model.world, friend, principal, principal));
  else {
    assert(keyWorld.setPolicyOf(model.world, keyWorld.keyOf(model.world, name), principal, keyText(friend)));
    model.delegated.add(principal);
  }
}

/** The thief takes every key that it can. Only this moves names, and only to the member's new key. */
function steal(model: Model, name: string, backupAt: string): void {
  const { world, meanings } = model;
  const { principal, key, former } = memberCalled(model, name);
  for (const taken of [...former, key]) keyWorld.setPolicyOf(world, keyWorld.keyOf(world, name), taken, keyText(thief));
  if (backupAt === "before rotation") backUp(model);
  const reclaim = keyWorld.rotate(world, name, true);
  if (backupAt === "before reclaim") backUp(model);
  reclaim();
  model.delegated.delete(principal);
  const fresh = keyText(keyWorld.keyOf(world, name));
  for (const [one, keys] of meanings)
    meanings.set(
      one,
      keys.map((old) => (old === principal ? fresh : old)),
    );
}

function run(model: Model, step: Step): void {
  const { world } = model;
  if (step.kind === "add") keyWorld.add(world, step.role, step.name);
  else if (step.kind === "backup") backUp(model);
  else if (step.kind === "recover") recover(model);
  else runOnMember(model, step, [...world.keys.keys()][step.pick % world.keys.size]);
}

function runOnMember(model: Model, step: Step, name: string | undefined): void {
  const { world } = model;
  if (name === undefined) return;
  if (step.kind === "remove") keyWorld.remove(world, name);
  else if (step.kind === "rotate") keyWorld.rotate(world, name, false)();
  else if (step.kind === "theft") steal(model, name, step.backupAt);
  else togglePolicy(model, name);
}

function checkNames({ world, meanings }: Model): void {
  const members = keyWorld.membersIn(world);
  const present = new Set([...world.keys.keys()].map((name) => keyText(keyWorld.keyOf(world, name))));
  for (const name of memberNames) {
    const had = meanings.get(name);
    const now = keysNamed(members, name);
    if (now.ok) {
      assert.deepEqual(now.value, had ?? now.value, `@${name} has passed to another principal`);
      meanings.set(name, now.value);
    } else if (had !== undefined) {
      assert(now.reason.includes(principalNotation(anyOf(had))), now.reason);
      const bearers = members.filter(({ principal }) => had.includes(principal));
      assert(
        bearers.some(({ key }) => !present.has(key)),
        `@${name} is refused, although nobody was removed`,
      );
    }
  }
}

function checkAccounts(model: Model): void {
  const { world, accounts, delegated } = model;
  for (const [name, key] of world.keys) {
    const { principal, former } = memberCalled(model, name);
    const owned = accounts.getOrInsert(name, new Set()).add(principal);
    assert.equal(former[0] ?? principal, [...owned][0], `the first principal of ${name}`);
    for (const owner of owned) {
      const isFriends = keyWorld.signsFor(world, friend, [owner]);
      assert.equal(keyWorld.signsFor(world, key, [owner]), !isFriends, `the present key of ${name}`);
      // An earlier principal leads to a later key, and follows the policy of that.
      const isAllowed =
        owner === principal ? isFriends === delegated.has(principal) : !isFriends || delegated.has(principal);
      assert(isAllowed, `the friend of ${name}`);
    }
  }
  const everything = [...accounts.values()].flatMap((owned) => [...owned]);
  assert(!keyWorld.signsFor(world, thief, everything), "the thief signs");
}

test("names keep their bearers, and present keys control the accounts, after each step", async (t) => {
  const seen = { recoveries: 0, refusals: 0 };
  const holds = fc.property(fc.array(steps, { minLength: 8, maxLength: 20 }), (sequence) => {
    const model: Model = {
      world: keyWorld.foundWorld(),
      meanings: new Map(),
      accounts: new Map(),
      delegated: new Set(),
    };
    for (const step of [undefined, ...sequence]) {
      if (step?.kind === "recover" && model.backup !== undefined) seen.recoveries++;
      if (step !== undefined) run(model, step);
      checkNames(model);
      checkAccounts(model);
    }
    if (!keysNamed(keyWorld.membersIn(model.world), "north").ok) seen.refusals++;
  });
  await fc.assert(holds, seededRuns(60));
  t.true(seen.recoveries >= 10 && seen.refusals >= 10, JSON.stringify(seen));
});
