/** A freeze gives the state of its moment, whatever happens to the rows before it is read. Pages and caches are small here. */
import test from "ava";
import { checkModule } from "../../../hopper/check/module.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { createMachine, execute, type Machine } from "../../../hopper/run/machine.ts";
import { install } from "../../../hopper/run/run-tests.ts";
import { exportState, freezeMachine } from "../../../hopper/run/tables/state-bytes.ts";
import type { Table } from "../../../hopper/run/tables/table.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { seeded } from "../../chaos/seeded.ts";
import { cases, isLongForm, searchSeed } from "../../search-size.ts";

const source = `module a
table t : Nat => Nat
command set (key : Nat, value : Nat) =
  put t[key] = value`;
const checked = checkModule(source, "a", () => undefined);
if (!checked.ok) throw new Error(JSON.stringify(checked.diagnostics[0]));
const ir = lowerModule(checked.module);

type Random = ReturnType<typeof seeded>;
type World = { readonly machine: Machine; readonly table: Table; readonly keys: number; readonly random: Random };

function worldOf(seed: number): World {
  const random = seeded(seed);
  const machine = createMachine({ sha256 });
  install(machine, ir, []);
  machine.home.openRows.max = random.between(0, 3) * random.between(0, 12);
  machine.home.openRows.pageRowsMax = random.between(2, 8);
  const table = [...machine.tables.values()].find(({ shape }) => shape.name === "t");
  if (table === undefined) throw new Error("the module has a table");
  return { machine, table, keys: random.between(8, 80), random };
}

/** Changes, inserts or removes the rows of a range of keys, so that whole pages split or go; or migrates all rows. */
function change({ machine, table, keys, random }: World): void {
  const kind = random.between(0, 99);
  if (kind < 4) {
    for (const row of table.rowsFrom("")) table.stage(row, { value: (row.value as number) + 1, weight: 1 });
    table.endUpgrade(kind > 0);
    return;
  }
  const first = random.between(0, 3) === 0 ? 0 : random.between(0, keys);
  const last = Math.min(keys, first + random.between(0, 1) * random.between(0, keys));
  const step = random.between(1, 3);
  for (let key = first; key <= last; key += step) {
    machine.home.openRows.trim();
    if (kind < 35) {
      const row = table.row(key);
      if (row !== undefined) table.remove(row);
      continue;
    }
    // Values have several lengths. A command without enough gas is undone.
    const gasLimit = kind < 45 ? random.between(0, 200) : 100_000;
    const value = random.between(0, 3) * random.between(0, 200);
    execute(machine, "a", "set", [key, value], { signers: new Set(), now: 0, gasLimit });
  }
  machine.home.openRows.trim();
}

/** Calls `meanwhile` before each page that a freeze reads. A piece has too many rows to stop between small pages. */
function beforeEachPage(table: Table, meanwhile: () => void): void {
  const freeze = table.freeze.bind(table);
  table.freeze = () => {
    const frozen = freeze();
    return {
      ...frozen,
      read: () => {
        meanwhile();
        return frozen.read();
      },
    };
  };
}

test("a freeze equals the state of its moment, whatever changes, inserts, removals, splits and packing follow", (t) => {
  for (let run = 0; run < cases(isLongForm ? 600 : 150); run++) {
    const seed = searchSeed * 1_000_000 + run;
    const world = worldOf(seed);
    const { machine, random } = world;
    const changeSome = (): void => {
      for (let left = random.between(0, 3); left > 0; left--) change(world);
    };
    beforeEachPage(world.table, changeSome);
    for (let round = 0; round < 3; round++) {
      changeSome();
      const expected = Buffer.from(exportState(machine));
      const { pieces } = freezeMachine(machine);
      changeSome();
      // The next freeze ends one that nobody has read.
      if (random.between(0, 5) === 0) continue;
      t.true(Buffer.concat([...pieces]).equals(expected), `seed ${seed}, freeze ${round}`);
    }
  }
});
