/** Tables of the machine itself. Their lineage is a word, and those of modules are hashes, so their names never clash. */
import type { IrTable } from "../../ir/ir.ts";
import type { Home } from "./home.ts";
import { Table } from "./table.ts";

const lineage = "chain";

export type OwnTables = {
  /** Who signs for a principal whose key was changed, and for a role. */
  readonly policies: Table;
  /** Hashes of separately signed commands that have run, with their last log index. */
  readonly spent: Table;
  /** Each validator's newest report of its clock. */
  readonly clocks: Table;
  /** Each validator's newest report of the state: its log index, format and hash. */
  readonly states: Table;
};

/** Each validator's newest report of the entries that it has applied: the report's own index, the last applied one, and the time. */
export function createAppliedTable(home: Home): Table {
  const value = { of: "tuple", items: [{ of: "Nat" }, { of: "Nat" }, { of: "Time" }] } as const;
  return new Table(
    `${lineage}/applied`,
    { name: "applied", key: { of: "Nat" }, value, withFunctions: false },
    [],
    home,
  );
}

/** By path, the hashes of the keys that have signed a version of that module (state-machine/module-publishers.ts). */
export function createPublishersTable(home: Home): Table {
  const value = { of: "list", item: { of: "Bytes" } } as const;
  return new Table(
    `${lineage}/publishers`,
    { name: "publishers", key: { of: "Text" }, value, withFunctions: false },
    [],
    home,
  );
}

export function createOwnTables(home: Home): OwnTables {
  const table = (shape: IrTable): Table => new Table(`${lineage}/${shape.name}`, shape, [], home);
  return {
    policies: table({ name: "policy", key: { of: "Principal" }, value: { of: "Principal" }, withFunctions: false }),
    spent: table({ name: "spent", key: { of: "Bytes" }, value: { of: "Nat" }, withFunctions: false }),
    clocks: table({ name: "clock", key: { of: "Nat" }, value: { of: "Time" }, withFunctions: false }),
    states: table({
      name: "state",
      key: { of: "Nat" },
      value: { of: "tuple", items: [{ of: "Nat" }, { of: "Nat" }, { of: "Bytes" }] },
      withFunctions: false,
    }),
  };
}
