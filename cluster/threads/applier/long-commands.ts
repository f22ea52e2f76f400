/**
 * Notices that a ledger's commands take long, where the state machine shares its thread with all other actors. A file in the data folder
 * then tells the next start to give the applier a thread of its own.
 */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Commands that are applied at once and take more processor time than this delay votes by as much. */
const longMs = 20;
/** A long list of quick commands is no reason: it is as long in a flood. */
const longEachMs = 2;
/** Single cases do not count: the first commands after a start take long too, before they are compiled. */
const casesMax = 10;

const fileIn = (dataFolder: string): string => join(dataFolder, "long-commands");

export function hadLongCommands(dataFolder: string): boolean {
  return existsSync(fileIn(dataFolder));
}

/** The returned function is to be called with the number of commands applied at once, and the processor time that they took. */
export function watchLongCommands(
  dataFolder: string,
  warn: (text: string) => void,
): (commands: number, ms: number) => void {
  let cases = 0;
  return (commands, ms) => {
    if (ms < longMs || ms < commands * longEachMs || ++cases !== casesMax) return;
    warn(
      "slow commands are delaying votes: from the next start on, the layout auto runs commands on a thread of their own",
    );
    try {
      writeFileSync(
        fileIn(dataFolder),
        "Commands of this ledger took long, so the node runs them on a thread of their own. To let it choose again, remove this file.\n",
      );
    } catch {
      // The next start measures again.
    }
  };
}
