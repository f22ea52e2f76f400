/**
 * The times of entries in `results.sqlite`, from the stamps in the outcomes of validators' reports (state-machine/entry-times.ts).
 *
 * A row gives its time to the entries after the row before it, up to `last`. A row with the time 0 ends the entries under older rules,
 * which have none. Rows follow from the log alone, so they stay when chunks are read from the nodes again.
 */
import { type Columns, type Database, integerOf } from "../../ledger/sqlite.ts";
import { decodeContractCommand } from "../../state-machine/contract-command.ts";
import { stampIn, type TimeStamp } from "../../state-machine/entry-times.ts";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import type { CommandReader } from "../../wire/command-reader.ts";
import { validatorClientsFrom } from "../../wire/commanders.ts";
import type { Chunk } from "./chunk.ts";
import { checked, rowWriter } from "./results-file.ts";

/** A quorum has reported the entries up to `covered`; `entry` has the stamp. `last` is higher if only validators' entries lie between. */
export type TimeRow = {
  readonly last: number;
  readonly time: number;
  readonly covered: number;
  readonly entry: number;
};

export type StoredTimes = {
  /** Notes the first entry under rules that give times. */
  readonly begin: (first: number) => void;
  /** That entry; undefined if there is none yet. */
  readonly first: () => number | undefined;
  /** The last entry whose time is decided; undefined before `begin`. */
  readonly last: () => number | undefined;
  /** The row that decides about this entry. */
  readonly rowAt: (index: number) => TimeRow | undefined;
  /** For a chunk that follows the stored ones. `earlier` returns the command of one of those. */
  readonly add: (chunk: Chunk, earlier: (index: number) => Uint8Array | undefined) => void;
  readonly prune: (upTo: number) => void;
};

/** A report that comes after its round is complete gets the round's time, if its own clock is no later than by this. */
const roundMs = 1_000;

export function openStoredTimes(db: Database, reader: CommandReader): StoredTimes {
  const write = rowWriter(db, "time");
  const from = db.prepare("SELECT * FROM time WHERE last >= ? ORDER BY last LIMIT 1");
  const newest = db.prepare("SELECT * FROM time ORDER BY last DESC LIMIT 1");
  const remove = db.prepare("DELETE FROM time WHERE last BETWEEN ? AND ? AND time > 0");
  const rowAt = (index: number): TimeRow | undefined => rowOf(from.get(index));
  const isOfValidator = (command: Uint8Array | undefined): command is Uint8Array =>
    command !== undefined && reader.read(command, 0, command.length) && reader.client >= validatorClientsFrom;
  const add: StoredTimes["add"] = ({ first, commands, outcomes }, earlier) => {
    for (const [row, command] of commands.entries()) {
      const before = isOfValidator(command) ? rowOf(newest.get()) : undefined;
      if (before === undefined) continue;
      const [entry, stamp] = [first + row, stampOf(outcomes[row])];
      if (stamp !== undefined && entry > before.entry) {
        // No later report may come for the reports themselves.
        let last = Math.max(stamp.upTo, before.last);
        while (last < entry && isOfValidator(commands[last + 1 - first] ?? earlier(last + 1))) last++;
        if (last > before.last) write(last, stamp.time, stamp.upTo, entry);
      } else if (entry === before.last + 1 && before.time > 0) {
        const said = decodeContractCommand(command.subarray(reader.payloadStart, reader.payloadEnd));
        if (said?.kind !== "clock" || said.time > before.time + roundMs) continue;
        write(entry, before.time, before.covered, before.entry);
        remove.run(before.last, before.last);
      }
    }
  };
  return {
    begin: (first) => write(first - 1, 0, 0, 0),
    first: () => {
      const row = rowAt(0);
      return row && row.last + 1;
    },
    last: () => rowOf(newest.get())?.last,
    rowAt,
    add,
    // The newest row stays, for the reports that follow it.
    prune: (upTo) => void remove.run(0, upTo - 1),
  };
}

/** The stamp in the outcome of a validator's command. */
export function stampOf(outcome: Uint8Array | undefined): TimeStamp | undefined {
  const read = outcome && decodeOutcome(outcome);
  return read?.ok ? stampIn(read.outcome.text) : undefined;
}

function rowOf(columns: Columns | undefined): TimeRow | undefined {
  const row = checked("time", columns);
  const number = (name: keyof TimeRow): number => integerOf(row?.[name]) ?? 0;
  return row && { last: number("last"), time: number("time"), covered: number("covered"), entry: number("entry") };
}
