/** The first words of commands, and the likely intention behind a mistyped one. */
import { editDistance } from "../edit-distance.ts";

export const commandWords = [
  "CreateAccount",
  "AdjustAccount",
  "ObserveAccount",
  "ObserveAccounts",
  "transfer",
] as const;
export type CommandWord = (typeof commandWords)[number];

/** An example of each command, for hints. */
export const commandExamples: { readonly [word in CommandWord]: string } = {
  CreateAccount: "CreateAccount Acct1",
  AdjustAccount: "AdjustAccount Acct1 100000%1",
  ObserveAccount: "ObserveAccount Acct1",
  ObserveAccounts: "ObserveAccounts",
  transfer: "transfer(Acct1->Acct2, 1%1)",
};

export function isCommandWord(word: string): word is CommandWord {
  return commandWords.some((known) => known === word);
}

const typosMax = 2;

/** The known word within two typos, ignoring the case of ASCII letters; null if there is none. */
export function nearestCommandWord(word: string): CommandWord | null {
  let nearest: CommandWord | null = null;
  let fewest = typosMax + 1;
  for (const known of commandWords) {
    if (Math.abs(known.length - word.length) > typosMax) continue;
    const typos = editDistance(lowerAscii(word), lowerAscii(known));
    if (typos < fewest) {
      nearest = known;
      fewest = typos;
    }
  }
  return nearest;
}

function lowerAscii(text: string): string {
  return text.replace(/[A-Z]/g, (letter) => String.fromCharCode(letter.charCodeAt(0) + 32));
}
