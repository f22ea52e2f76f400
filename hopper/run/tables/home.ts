/** What the tables of a machine share. */
import type { FindModule } from "../codec/decode.ts";
import { OpenRows } from "./open-rows.ts";
import type { Row } from "./row.ts";
import type { Table } from "./table.ts";

/** Hears of changes to tables, also of those that are rolled back. It must not change anything. */
export type Watcher = {
  readonly beforeChange: (row: Row, isRemoval: boolean) => void;
  /** A version of its module has come into force, which may have migrated all rows. */
  readonly onReshape: (table: Table) => void;
};

export type Home = {
  readonly sha256: (bytes: Uint8Array) => Uint8Array;
  readonly openRows: OpenRows;
  /** Finds the modules of stored functions. */
  readonly findModule: FindModule;
  watcher: Watcher | undefined;
};

/** For tables without stored functions. */
export function homeOf(sha256: Home["sha256"], openRowsMax?: number): Home {
  return { sha256, openRows: new OpenRows(openRowsMax), findModule: () => undefined, watcher: undefined };
}
