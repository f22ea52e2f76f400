/** The contract of the history test. checker/replay.ts has the same rules in TypeScript. */

export type Payment = { readonly memo: string; readonly from: number; readonly to: number; readonly amount: number };

/** More than one page of an export. */
export const accountCount = 1_100;
export const openingBalance = 20;
/** Payments of this amount or more have a second event. */
export const largeAmount = 12;
/** Most payments are between these accounts, which lie on the first and the last page of the table. */
export const busyAccounts: readonly number[] = [0, 1, 2, 3, 500, 1_096, 1_097, 1_098, 1_099];

/** The memo of the payments at the end of a run. They pass the filter of every feed. */
export const closingMemo = "closing";

/** Each version has a field of its own with a fraction, so that a row shows its version. */
export function rateOf(version: number): { readonly field: string; readonly exact: string; readonly number: number } {
  return { field: `rate${version}`, exact: `1%${20 * version}`, number: 1 / (20 * version) };
}

/** A payment's serial number makes its result unique. An empty account has no row, and each upgrade adds 1 to every row. */
export function sourceOf(version: number, owner: string): string {
  const { field, exact } = rateOf(version);
  const migration = `data Old = Old { balance : Nat, serial : Nat, ${rateOf(version - 1).field} : Rat }
migrate table account (old : Old) = Account(old.balance + 1, old.serial, ${exact})`;
  return `module bank upgrade by key("${owner.replace("key:", "")}")
data Account = Account { balance : Nat, serial : Nat, ${field} : Rat }
table account : (n : Nat) => Account
table counter : (n : Nat) => Nat
event Paid { memo : Text, serial : Nat }
event Large { amount : Nat }
command open () = for n in range(${accountCount}), _ = () { put account[n] = Account(${openingBalance}, 0, ${exact}) }
command pay (memo : Text, from, to, amount : Nat) =
  let had = get account[from].balance or 0
  require amount <= had else Insufficient
  let serial = (get counter[0] or 0) + 1
  put counter[0] = serial
  let _ = take account[from] else Insufficient
  if amount < had then { put account[from] = Account(had - amount, serial, ${exact}) } else ()
  put account[to] = Account((get account[to].balance or 0) + amount, serial, ${exact})
  emit Paid { memo, serial }
  if amount >= ${largeAmount} then { emit Large { amount } } else ()
  serial
${version > 1 ? migration : ""}`;
}
