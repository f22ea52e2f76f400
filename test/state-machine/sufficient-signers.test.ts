/** Under rules 4, whatever others do to their policies, and however often keys rotate, those who suffice can sign, for bounded gas. */
import test from "ava";
import { newestRules, rules4 } from "../../hopper/ir/rules.ts";
import { textOfBytes } from "../../hopper/run/codec/canonical.ts";
import { clusterRole } from "../../hopper/run/consortium.ts";
import { type Bytes, type Data, principal } from "../../hopper/run/value.ts";
import { sha256 } from "../../pools/sha256.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";
import {
  call,
  type KeyedLedger,
  keyedLedger,
  keyOf,
  membersWith,
  publicKeyNamed,
  publish,
  signedBy,
} from "./keyed-ledger.ts";

const door = `module door
command pass (who : Principal) signed by who = ()
`;
const [joint, alone] = ["atLeast(2, [@eve, @ann, @bob])", "@ann"].map((who) => call(door, `pass(${who})`));
const admins = ["ada", "ben", "cy"];
const role = (of: string, name: string): Data => [principal.role, keyOf(of), name];
const atLeast = (count: number, items: readonly Data[]): Data => [principal.atLeast, count, { items }];

let until = 1_000_000;
function sendAs({ send }: KeyedLedger, names: string[], command: Parameters<typeof signedBy>[1] | undefined): string {
  if (command === undefined) throw new Error("no command");
  return send("bank", signedBy(names, command, until++)).text;
}
const gasOf = (text: string): number => Number(/^(?:\(\)|Policy set) for (\d+) gas/.exec(text)?.[1] ?? Number.NaN);

/** Rotates a member's key as a change of the configuration does, and returns the name of the last one. */
function rotate({ machine }: KeyedLedger, name: string, times: number, retired = new Set<string>()): string {
  const hashOf = (key: string): string => (keyOf(key)[1] as Bytes).bytes;
  let key = name;
  for (let i = 0; i < times; i++) {
    const next = `${name}${retired.size}`;
    retired.add(textOfBytes(publicKeyNamed(key)));
    machine.changeMembers({ ...membersWith(admins, 2), retired }, [{ from: hashOf(key), to: hashOf(next) }]);
    key = next;
  }
  return key;
}

type Layer = { readonly width: number; readonly nesting: number; readonly letters: number; readonly isCircle: boolean };

/** Gives a key layers of roles, each of which names the next one many times. */
function burden(ledger: KeyedLedger, name: string, layers: readonly Layer[]): void {
  let below = keyOf("nobody");
  for (const [i, { width, nesting, letters, isCircle }] of layers.entries()) {
    let long = role(name, "0".repeat(letters));
    for (let level = 0; level < nesting; level++) long = atLeast(1, [long]);
    const ways = Array.from({ length: width }, (_, count) => atLeast(count + 1, [below]));
    below = role(name, String(i));
    sendAs(ledger, [name], {
      kind: "policy",
      who: below,
      policy: atLeast(1, [...ways, long, ...(isCircle ? [keyOf(name)] : [])]),
    });
  }
  sendAs(ledger, [name], { kind: "policy", who: keyOf(name), policy: below });
}

const layers = fc.array(
  fc.record({
    width: fc.integer({ min: 1, max: 20 }),
    nesting: fc.nat(12),
    letters: fc.nat(2500),
    isCircle: fc.nat(9).map((n) => n === 9),
  }),
  { minLength: 1, maxLength: 20, size: "max" },
);

test("two of three sign for at most 1,000 gas, and one alone does not", async (t) => {
  const property = fc.property(layers, fc.nat(25), fc.nat(3), (hostile, ofAnn, ofBob) => {
    const ledger = keyedLedger(newestRules);
    ledger.send("bank", publish(door));
    const retired = new Set<string>();
    const [ann, bob] = [rotate(ledger, "ann", ofAnn, retired), rotate(ledger, "bob", ofBob, retired)];
    burden(ledger, "eve", hostile);
    burden(ledger, "cy", hostile);
    t.true(gasOf(sendAs(ledger, [ann, bob], joint)) <= 1000);
    t.regex(sendAs(ledger, [ann], joint), /^Fault NotSigned/);
    if (ofAnn > 0) t.regex(sendAs(ledger, ["ann", bob], joint), /^Error: the signature of key 1/);
    // The admins can also name the burdened keys.
    const policy = atLeast(1, [keyOf("eve"), keyOf("cy"), keyOf("ann")]);
    t.regex(
      sendAs(ledger, ["ada", "ben"], { kind: "policy", who: clusterRole(sha256, "publisher"), policy }),
      /^Policy set/,
    );
    t.regex(sendAs(ledger, [ann], publish("module next\n")), /^Published/);
  });
  await fc.assert(property, seededRuns(12));
});

test("rules 4 free those whom a policy or 17 rotations have locked out", (t) => {
  const ledger = keyedLedger(3);
  ledger.send("bank", publish(door));
  burden(ledger, "eve", [
    { width: 1, nesting: 7, letters: 3500, isCircle: false },
    ...Array(2).fill({ width: 15, nesting: 0, letters: 0, isCircle: false }),
  ]);
  t.regex(sendAs(ledger, ["ann", "bob"], joint), /^Fault OutOfGas/);
  const ann = rotate(ledger, "ann", 17);
  t.regex(sendAs(ledger, [ann], alone), /^Fault NotSigned/);
  ledger.machine.changeRules(rules4);
  t.regex(sendAs(ledger, [ann, "bob"], joint), /^\(\) for/);
});

test("a signature costs the same after 1 rotation and after 60", (t) => {
  const gas = [1, 60].map((times) => {
    const ledger = keyedLedger(newestRules);
    ledger.send("bank", publish(door));
    return gasOf(sendAs(ledger, [rotate(ledger, "ann", times)], alone));
  });
  t.true((gas[0] ?? 0) > 0);
  t.is(gas[1], gas[0]);
});

test("the admins end the roles of retired keys, but grant none, and end no others", (t) => {
  const ledger = keyedLedger(newestRules);
  const shared: Data = [principal.role, atLeast(2, [keyOf("ann"), keyOf("bob")]), "r"];
  const roles = [role("ann", "r"), role("bob", "r"), shared];
  for (const who of roles) sendAs(ledger, ["ann", "bob"], { kind: "policy", who, policy: keyOf("eve") });
  ledger.machine.changeMembers(
    { ...membersWith(admins, 2), retired: new Set([textOfBytes(publicKeyNamed("ann"))]) },
    [],
  );
  const maySet = (policy: Data, by: string[]) =>
    roles.map((who) => sendAs(ledger, by, { kind: "policy", who, policy }).startsWith("Policy set"));
  t.deepEqual(maySet(keyOf("ada"), ["ada", "ben"]), [false, false, false]);
  t.deepEqual(maySet(atLeast(1, []), ["ada"]), [false, false, false]);
  t.deepEqual(maySet(atLeast(1, []), ["ada", "ben"]), [true, false, false]);
});

test("a policy of nine keys on each of three levels signs, and one that names its own principal is refused", (t) => {
  const ledger = keyedLedger(newestRules);
  ledger.send("bank", publish(door));
  const keysBelow = (name: string): string[] => Array.from({ length: 9 }, (_, i) => `${name}.${i}`);
  const set = (name: string, policy: Data, who = keyOf(name)): string =>
    sendAs(ledger, [name], { kind: "policy", who, policy });
  for (const name of ["ann", "ann.8", "ann.8.8"]) set(name, atLeast(1, keysBelow(name).map(keyOf)));
  t.regex(sendAs(ledger, ["ann.8.8.8"], alone), /^\(\) for/);
  t.regex(set("ann.8.8.8", atLeast(1, [keyOf("bob"), keyOf("ann")])), /^Fault PolicyOfItself/);
  t.regex(set("bob", role("bob", "a"), role("bob", "b")), /^Policy set/);
  t.regex(set("bob", atLeast(1, [role("bob", "b")]), role("bob", "a")), /^Fault PolicyOfItself/);
});

test("an end user whose keys each name the next signs after 2,000 of them, and repairs a longer chain", (t) => {
  const ledger = keyedLedger(newestRules);
  ledger.send("bank", publish(door));
  const { policies } = ledger.machine.contracts.machine.own;
  const link = (i: number): Data => [principal.key, { bytes: String(i).padStart(32) }];
  policies.set(keyOf("ann"), link(1));
  for (let i = 1; i < 2000; i++) policies.set(link(i), i === 1999 ? keyOf("bob") : link(i + 1));
  t.regex(sendAs(ledger, ["bob"], alone), /^\(\) for/);
  t.regex(sendAs(ledger, ["bob"], { kind: "policy", who: keyOf("bob"), policy: link(2000) }), /^Policy set/);
  for (let i = 2000; i < 3000; i++) policies.set(link(i), i === 2999 ? keyOf("cy") : link(i + 1));
  t.regex(sendAs(ledger, ["cy"], alone), /^Fault NotSigned/);
  for (const who of [link(1500), keyOf("ann")])
    t.regex(sendAs(ledger, ["cy"], { kind: "policy", who, policy: keyOf("cy") }), /^Policy set/);
  t.true(gasOf(sendAs(ledger, ["cy"], alone)) < 500);
});

test("a check decodes no policy that it cannot pay for, and costs the same whether rows are open or packed", async (t) => {
  const part = fc.oneof(
    fc
      .bigInt(0n, 2n ** 80n)
      .map((count): Data => [principal.atLeast, count < 2 ** 53 ? Number(count) : count, { items: [] }]),
    fc.nat(40).map((letters) => role("ann", "é".repeat(letters))),
    fc.constant(keyOf("eve")),
  );
  const policiesOfMembers = fc.array(fc.array(part, { maxLength: 30, size: "max" }), {
    minLength: 1,
    maxLength: 40,
    size: "max",
  });
  const check = (members: readonly (readonly Data[])[]): number => {
    const ledger = keyedLedger(newestRules);
    ledger.send("bank", publish(door));
    const { policies } = ledger.machine.contracts.machine.own;
    const roles = members.map((_, i) => role("eve", String(i)));
    for (const [i, who] of roles.entries()) policies.set(who, atLeast(1, members[i] ?? []));
    policies.set(keyOf("ann"), atLeast(1, roles));
    const restored = ledger.restored();
    const { openRows } = restored.machine.contracts.machine.home;
    const before = openRows.weight;
    t.is(sendAs(restored, ["bob"], alone), sendAs(ledger, ["bob"], alone));
    return openRows.weight - before;
  };
  await fc.assert(
    fc.property(policiesOfMembers, (members) => void check(members)),
    seededRuns(8),
  );
  t.true(check(Array(80).fill(Array(400).fill(atLeast(1, [])))) < 10_000);
});
