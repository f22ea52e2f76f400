/** A large state consists of few objects, since collecting garbage stops a node for longer the more there are. Nobody else sees a difference. */
import { queryObjects } from "node:v8";
import test from "ava";
import { encodeInt } from "../../hopper/run/codec/canonical.ts";
import { Row } from "../../hopper/run/tables/row.ts";
import type { ContractCommand } from "../../state-machine/contract-command.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";
import { seeded } from "../chaos/seeded.ts";
import { isLongForm } from "../search-size.ts";
import { withValidators } from "./with-validators.ts";

const source = `module rows
data Owner = Owner { name : Text, at : (Nat, Text) }
table owners : (what : Text, i : Nat) => Owner
command fill (from, count : Nat) =
  for i in range(count), acc = () { put owners["row", from + i] = Owner("somebody", (from + i, "here")) }
command change (i, n : Nat) =
  let old = take owners["row", i] or Owner("nobody", (0, ""))
  let (_, place) = old.at
  put owners["row", i] = Owner(old.name, (n, place))
command remove (i : Nat) =
  let _ = take owners["row", i] else None
  ()
command read (i : Nat) = get owners["row", i] else None
`;

const call = (command: string, ...args: readonly number[]): ContractCommand => {
  return { kind: "call", module: "rows", command, args: args.map(encodeInt), gasLimit: 10_000_000, expect: [] };
};

/** `max` rows may stay objects. */
function start(max?: number): StateMachine {
  const { stateMachine, step } = withValidators(1);
  const { openRows } = stateMachine.contracts.machine.home;
  if (max !== undefined) openRows.max = max;
  const published = step(1, { kind: "publish", path: "rows", source });
  if (!published.ok) throw new Error(published.text);
  return stateMachine;
}

const utf8 = new TextEncoder();
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

test("of 20,000 rows, hardly more stay objects than may", (t) => {
  const machine = start(1000);
  const apply = (payload: Uint8Array): void => void machine.apply(payload, 1, 1);
  for (let from = 0; from < 20_000; from += 4000) apply(encodeContractCommand(call("fill", from, 4000)));
  for (let i = 0; i < 500; i++) apply(utf8.encode(`CreateAccount a${i}`));
  for (let i = 0; i < 500; i++) apply(utf8.encode(`transfer(a${i}->a${(i * 7) % 500}, 0%1)`));
  const rows = [...machine.contracts.machine.tables.values()].reduce((sum, { size }) => sum + size, 0);
  t.true(rows > 20_000);
  t.true(machine.contracts.machine.home.openRows.count <= 1000);
  // The demo's caches hold some that are bytes again.
  const objects = queryObjects(Row, { format: "count" });
  t.true(objects < 4000, `${objects}`);
});

test("outcomes and states are the same whether rows are objects or bytes", (t) => {
  for (let seed = 1; seed <= (isLongForm ? 3 : 1); seed++) {
    const random = seeded(seed);
    const [open, packed] = [start(Number.POSITIVE_INFINITY), start(0)];
    const account = (): string => `a${random.between(0, 40)}`;
    const next = (): Uint8Array => {
      const [kind, i] = [random.between(0, 9), random.between(0, 3000)];
      if (kind < 2) return encodeContractCommand(call("change", i, random.between(0, 70_000)));
      if (kind < 4) return encodeContractCommand(call("read", i));
      if (kind === 4) return encodeContractCommand(call("remove", i));
      if (kind === 5) return utf8.encode(`CreateAccount ${account()}`);
      if (kind === 6)
        return utf8.encode(`AdjustAccount ${account()} ${random.between(-5, 300)}%${random.between(1, 3)}`);
      return utf8.encode(`transfer(${account()}->${account()}, ${random.between(0, 3)}%1)`);
    };
    for (let i = 0; i < 3000; i++) {
      const command = i === 0 ? encodeContractCommand(call("fill", 0, 2500)) : next();
      t.is(hex(packed.apply(command, 1, i + 2)), hex(open.apply(command, 1, i + 2)));
      if (i % 1000 === 500) t.deepEqual(packed.stateHash(), open.stateHash());
    }
    t.true(packed.contracts.machine.home.openRows.count < 10);
    t.deepEqual(packed.snapshot(), open.snapshot());
  }
});

test("the demo prints current balances when some of its rows are objects and others bytes", (t) => {
  const [open, packed] = [start(Number.POSITIVE_INFINITY), start(0)];
  const random = seeded(1);
  const names = ["a", "b", "c"];
  const texts = names.flatMap((name) => [`CreateAccount ${name}`, `AdjustAccount ${name} 5000%1`]);
  for (let i = 0; i < 1000; i++) texts.push(`transfer(${random.pick(names)}->${random.pick(names)}, 1%1)`);
  const outcomesOf = (machine: StateMachine): string[] =>
    texts.map((text, i) => {
      // With some room, the few rows that are not borrowed stay objects.
      if (machine === packed) machine.contracts.machine.home.openRows.max = i % 100 < 5 ? 0 : 100;
      return Buffer.from(machine.apply(utf8.encode(text), 1, i + 2)).toString();
    });
  t.deepEqual(outcomesOf(packed), outcomesOf(open));
});
