/**
 * The results of the demo's commands, with the exact texts of Juno's release S. Texts that S lacked are marked as ours.
 *
 * Release S (April 2016) is the original's only version in which a transfer cannot create money: accounts must exist, and
 * cannot be overdrawn. Here AdjustAccount cannot overdraw either. The texts keep Haskell's quoting, the misspelling
 * "transfered" and the fake signature. Amounts are exact fractions, printed as Haskell shows a Double, since JavaScript
 * prints some doubles differently. Unlike in S, a text does not grow with the ledger (limits.ts). The original's
 * Transmatic programs, SWIFT messages and ledger queries are not supported.
 */
import type { Rat } from "../../hopper/run/value.ts";
import { accountsMax, balanceBitsMax } from "./limits.ts";
import { showMaybeRational, showRational, showText } from "./show.ts";
import { showDouble } from "./show-double.ts";

export const accountExists = "Account Already Exists";

export function created(name: string): string {
  return `Created Account: ${showText(name)}`;
}

/** Ours: S had no limit. */
export const ledgerFull: string = `Error: the ledger is full, it holds ${accountsMax} accounts`;

export function adjusted(name: string, amount: Rat): string {
  return `Adjusted Account ${showText(name)} by ${showRational(amount)}`;
}

export function noSuchAccount(name: string): string {
  return `Error: Account ${showText(name)} does not exist!`;
}

/** Ours: S let an adjustment make a balance negative, and then every transfer from that account failed. */
export function adjustOverdraws(name: string, balance: Rat, amount: Rat): string {
  return `Error: Account ${showText(name)} may not be overdrawn: it holds ${showRational(balance)}, adjusting by ${showRational(amount)}`;
}

/** Ours: S had no limit. */
export function balanceTooPrecise(name: string): string {
  return `Error: the balance of ${showText(name)} would need a fraction of more than ${balanceBitsMax} bits`;
}

export function observed(balance: Rat | null): string {
  return showMaybeRational(balance);
}

export function invalidAccounts(from: string, to: string): string {
  return executionIssue(`invalid account(s)(${showText(from)},${showText(to)})`);
}

/** The spelling is that of S. */
export const sourceTooSmall: string = executionIssue("source balance is less than amount to be transfered");

/** S printed its error value, so the quotes around names are escaped once more. */
function executionIssue(reason: string): string {
  return `Execution issue InL (InR (PrimFailure ${showText(reason)}))`;
}

/** A printed ledger: a line feed, two lines of heading, a line for each account, and the number of accounts left out, if any. */
export function ledgerText(lines: Iterable<string>, countLeftOut: number): string {
  let text = "\nAccount: Amount\n----------------------\n";
  for (const line of lines) text += line;
  if (countLeftOut === 0) return text;
  // Ours: S printed all accounts.
  return `${text}(and ${countLeftOut} more account${countLeftOut === 1 ? "" : "s"})\n`;
}

/** The space after the first heading is also in S. */
export function transferred(route: readonly string[], amount: Rat, before: string, after: string): string {
  return `Success\n## Transaction Log ##\n${transferLines(route, amount)}\n## Previous Ledger ## ${before}\n## New Ledger ##${after}`;
}

/** One line for each hop. In routes of three or more hops, S spelled the first hop's signature differently. */
function transferLines(route: readonly string[], amount: Rat): string {
  const shown = showDouble(amount);
  let lines = "";
  for (let hop = 1; hop < route.length; hop++) {
    const signature = hop === 1 && route.length > 3 ? "cryptoSig" : "cryptSig";
    lines += `Transfer ${shown} from ${route[hop - 1]} to ${route[hop]} with signature: ${signature}\n`;
  }
  return lines;
}

export function notUtf8(position: number): string {
  return `Parse error: not UTF-8 from byte ${position + 1} on`;
}

export function tooLong(bytes: number, bytesMax: number): string {
  return `Parse error: the command has ${bytes} bytes, more than ${bytesMax}`;
}
