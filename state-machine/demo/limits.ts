/**
 * All limits of the demo's ledger.
 *
 * The original had none. Sums of fractions with unrelated denominators grow without bound, and a text that lists every
 * account makes each command O(n) on every node.
 */

/** Bytes of a command in UTF-8. The longest useful one, a full route of full names, needs 8.4 KB. */
export const commandBytesMax: number = 16 * 1024;
/** Code points of an account name. */
export const nameCodePointsMax = 64;
/** Decimal digits of a number in a command, including leading zeros. */
export const amountDigitsMax = 64;
/**
 * Bits of a balance's numerator, and of its denominator. Each sum of fractions with different denominators multiplies these, so without
 * a limit small commands could make all later ones slow. 512 bits suffice for a balance that has met two of the worst denominators, and
 * keep every balance within the range of a double.
 */
export const balanceBitsMax = 512;
/** Accounts named in one transfer. */
export const routeNamesMax = 32;
/** A transfer prints the whole ledger up to this many accounts; with more, it prints only those that it touched. */
export const wholeLedgerAccountsMax = 32;
/** Accounts printed by ObserveAccounts. Its result stays below 75 KB, whatever the names are. */
export const observedAccountsMax = 256;
/**
 * Accounts of a ledger. A state hash visits all of them: 100,000 take some 15 ms of the applier's thread, and 30 MB of memory. More of
 * them would need a hash that is updated with each change.
 */
export const accountsMax = 100_000;

function requireThat(condition: boolean, what: string): void {
  if (!condition) throw new Error(`limits contradict each other: ${what}`);
}
requireThat(
  routeNamesMax * (4 * nameCodePointsMax + 2) + 2 * amountDigitsMax + 16 <= commandBytesMax,
  "a full route of full names fits into one command",
);
requireThat(2 * Math.ceil(amountDigitsMax * 3.33) <= balanceBitsMax, "two worst amounts fit into one balance");
requireThat(routeNamesMax <= wholeLedgerAccountsMax, "a large ledger is never printed longer than a small one");
requireThat(wholeLedgerAccountsMax <= observedAccountsMax, "ObserveAccounts shows at least what a transfer shows");
