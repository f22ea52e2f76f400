/**
 * Writes the message of an import that stops because a bank's export allows two readings.
 *
 * Rule  it names every row and posting in doubt, since `--allow-similar` answers for all of them
 * Rule  reversals come last, since a payment that the file lacks may be real
 */
import { commandLine } from "../../config/juno-command.ts";
import { showAmount } from "../../sdk/decimals.ts";
import { visible } from "../print-data.ts";
import { shiftDay } from "./days.ts";
import { type FileJob, wordsOf } from "./file-job.ts";
import { type Balances, type Doubts, type Pair, pairsOf, type Twins } from "./find-doubts.ts";
import { negated } from "./look-up.ts";
import {
  amountOf,
  type BankMatch,
  type BookLine,
  hasSameReference,
  newRowsOf,
  returnedOf,
  sumOf,
} from "./match-bank.ts";
import { unusedPrefix } from "./references.ts";
import { askDirection } from "./sheet/find-sides.ts";
import { quoted } from "./sheet/mistakes.ts";
import type { CheckedPosting } from "./sheet/staging.ts";

/** Of the postings that one row may be. */
const listedMax = 10;

/** Undefined if there is no doubt. */
export function explainDoubts(job: FileJob, match: BankMatch, doubts: Doubts, file: string): string | undefined {
  const { lacksDirection, differing, lacking, outdated, unproven, entered, received } = doubts;
  if (lacksDirection) return explainDirection(job, match.rows, file);
  const named = [
    ...section(
      "The file lacks these imported payments. Keep each one that the bank still has, as on another statement or card:",
      describeLacking(match, lacking),
    ),
    ...section(
      "A newer export has not brought these rows. Delete each one that the bank has cancelled or changed since:",
      outdated.filter(({ line }) => !match.revived.has(line)).map(describeRow),
    ),
    ...section(
      "The book has reversed these payments. Delete each row that the bank has cancelled, or that the book has in another form:",
      outdated.flatMap((row) => describeRevived(row, match.revived.get(row.line))),
    ),
    ...section(
      "These rows equal imported payments, but nothing shows that the exports overlap. Export from an earlier day, or delete each row that is the same payment:",
      unproven.map((pair) => `${describeRow(pair.row)} may be ${describeLine(pair)}`),
    ),
    ...section(
      "These rows have the amounts of postings by hand, or of transfers from another account's export. Delete each row that is the same payment:",
      entered.map((twins) => describeTwins(twins, describeLine)),
    ),
    ...section(
      "The counterparts of these rows have these amounts already. If a row is the same payment, give it the counterpart of that posting:",
      received.map((twins) =>
        describeTwins(twins, (line) => `${describeLine(line)} with the counterpart ${line.posting.legs[1]?.account}`),
      ),
    ),
  ];
  if (differing === undefined && named.length === 0) return undefined;
  return [
    `${file} allows two readings. Compare it with the bank's latest statement.`,
    ...(differing === undefined ? [] : explainBalances(job, match, differing, named.length === 0)),
    ...named,
    ...(named.length === 0 ? [] : adviseFlags(job, match, doubts)),
    ...section(
      "Only if the bank has cancelled or changed a lacking payment, or the file has it under another reference, reverse it and import the file again:",
      lacking.map((line) => reversingCommand(job, line)),
    ),
    "Nothing was sent.",
  ]
    .map(visible)
    .join("\n");
}

/** Empty unless the file goes in although it lacks imported payments of its days. */
export function noteNeighbouring({ neighbouring }: Doubts, file: string): readonly string[] {
  return section(
    `${file} lacks these imported payments of its days. They stay in the book, as part of another statement. Reverse one only if the bank has cancelled or changed it:`,
    neighbouring.map(describeLine),
  );
}

/** Quotes a balance with the sign that the file gives it. `units` has the book's sign. */
export function describeFileBalance({ book, checked }: FileJob, units: bigint): string {
  const shown = showAmount(units, book.decimals);
  return checked.balance?.isDebt ? `${showAmount(-units, book.decimals)}, read as a debt and so as ${shown}` : shown;
}

/** For a file whose balances have the opposite sign. */
export const debtWarning: string =
  "Read in this direction, the file's balance falls when money comes in, as a card's debt does. If it is no debt, every row has the wrong sign; use the opposite --money-in.";

export function explainDirection(job: FileJob, rows: Iterable<CheckedPosting>, file: string): string {
  const { account = "", hasSigns } = job.checked;
  const [first] = rows;
  const example = first === undefined ? "" : ` in ${describeRow(first)}`;
  return [
    `${file} does not show which way the money goes${example}. ${askDirection(account, hasSigns)}.`,
    "Nothing was sent.",
    "These commands only show the result. Remove --check from the one that fits:",
    ...["positive", "negative"].map((moneyIn) => `  ${job.previewWith({ moneyIn })}`),
  ]
    .map(visible)
    .join("\n");
}

function section(heading: string, items: readonly string[]): readonly string[] {
  return items.length === 0 ? [] : [heading, ...items.map((item) => `  ${item}`)];
}

function describeRow(row: CheckedPosting): string {
  return `line ${row.line} (${describe(row, amountOf(row))})`;
}

function describeTwins({ row, lines }: Twins, describeTwin: (line: BookLine) => string): string {
  const listed = lines.slice(0, listedMax).map(describeTwin).join(" or ");
  return `${describeRow(row)} may be ${listed}${lines.length > listedMax ? " or …" : ""}`;
}

function describeLine({ posting, amount }: BookLine): string {
  return `${quoted(posting.ref)} (${describe(posting, amount)})`;
}

function describe({ day, memo }: Pick<CheckedPosting, "day" | "memo">, amount: string): string {
  return `${day}, ${memo === "" ? "" : `${quoted(memo)}, `}${amount}`;
}

function describeRevived(row: CheckedPosting, line: BookLine | undefined): readonly string[] {
  return line === undefined ? [] : [`${describeRow(row)} was posted as ${quoted(line.posting.ref)}`];
}

function describeLacking(match: BankMatch, lacking: readonly BookLine[]): readonly string[] {
  if (lacking.length === 0) return [];
  const fresh = new Map(newRowsOf(match).map((row) => [`${row.day} ${amountOf(row)}`, row.line]));
  return lacking.flatMap((line) => {
    const equal = fresh.get(`${line.posting.day} ${line.amount}`);
    const opposite = fresh.get(`${line.posting.day} ${negated(line.amount)}`);
    return [
      `${describeLine(line)}${equal === undefined ? "" : `, which line ${equal} equals`}`,
      ...(opposite === undefined
        ? []
        : [`  If line ${opposite} is this payment, one import has the wrong --money-in.`]),
    ];
  });
}

/** A reversal on the posting's own day restores past balances too. */
function reversingCommand({ book, session }: FileJob, { posting: { ref, day } }: BookLine): string {
  const { dir, gateway, tokenFile, ca, keeper, client, config, viaGateway } = session.flags;
  const openDay = book.closed !== null && day <= book.closed ? shiftDay(book.closed, 1) : day;
  const flags = wordsOf({ day: openDay, dir, gateway, tokenFile, ca, keeper, client, config, viaGateway });
  const names = [book.name, ref];
  // A bank's identifier may look like a flag.
  const words = names.some((name) => name.startsWith("-")) ? [...flags, "--", ...names] : [...names, ...flags];
  return commandLine("books", "reverse", ...words);
}

/** Ignoring the balances could hide a named doubt, so that is advised only if `isOnlyDoubt`. */
function explainBalances(
  job: FileJob,
  match: BankMatch,
  { inFile, inBook }: Balances,
  isOnlyDoubt: boolean,
): readonly string[] {
  const { firstDay, lastDay, balance } = job.checked;
  const show = (units: bigint): string => showAmount(units, job.book.decimals);
  const fitsOpposite = inBook - sumOf(job, newRowsOf(match)) === -(balance?.opening ?? 0n) && balance?.opening !== 0n;
  return section(
    `At the end of ${lastDay}, ${match.account} would have ${show(inBook)}, but the file gives ${describeFileBalance(job, inFile)}, a difference of ${show(inFile - inBook)}.`,
    [
      fitsOpposite
        ? "The file fits the book in the other direction, so use the opposite --money-in."
        : balance?.isDebt === true && debtWarning,
      "If the book lacks an earlier export, import that first.",
      "If its opening balance is missing or wrong, correct that with juno books post.",
      `If a payment before ${firstDay} has changed, export from an earlier day.`,
      isOnlyDoubt &&
        `If the book is right, as when a cheque is not cleared yet, add --ignore ${(balance?.column.position ?? 0) + 1}.`,
    ].filter((sentence) => sentence !== false),
  );
}

/** The flags apply to the whole file, so this also names the other rows whose fate they decide. */
function adviseFlags(job: FileJob, match: BankMatch, { lacking, unproven }: Doubts): readonly string[] {
  const { checked } = job;
  const hasOwnReference = ({ row, posting }: Pair): boolean => hasSameReference(checked, row, posting);
  const inDoubt = new Set(unproven);
  const others = pairsOf(match).filter((pair) => !inDoubt.has(pair) && match.matched.get(pair.row.line) === pair);
  const returned = returnedOf(match);
  const prefix = `--prefix ${unusedPrefix(match.lines.map(({ posting }) => posting.ref))}`;
  const needsPrefix = unproven.some(hasOwnReference);
  const posted = others.filter((pair) => needsPrefix || !hasOwnReference(pair) || returned.has(pair.posting.ref));
  // A second card explains the lacking payments, and its fares can have the references of the first card's.
  const skipped =
    lacking.length === 0 || checked.hasIdentifiers ? [] : [...new Set(others).difference(new Set(posted))];
  const conditions = [
    lacking.length > 0 && "the bank still has the lacking payments",
    match.revived.size > 0 && "the bank has made the reversed payments after all",
    "the remaining rows are different payments",
  ].filter((condition) => condition !== false);
  return [
    `Delete any other row that the bank no longer has. If ${conditions.join(", and ")}, add --allow-similar${needsPrefix ? ` ${prefix}` : ""}.`,
    posted.length > 0 &&
      `That also posts ${listRows(posted)}, whose day and amount the book has. First delete each one that is the same payment.`,
    skipped.length > 0 &&
      `That still skips ${listRows(skipped)}. If some of these are different payments, as on a second card, delete the others, and also add ${prefix}.`,
    checked.balance !== undefined && `If you delete a row, also add --ignore ${checked.balance.column.position + 1}.`,
  ].filter((sentence) => sentence !== false);
}

function listRows(pairs: readonly Pair[]): string {
  const lines = pairs.map(({ row }) => row.line).sort((a, b) => a - b);
  return `${lines.length === 1 ? "line" : "lines"} ${lines.join(", ")}`;
}
