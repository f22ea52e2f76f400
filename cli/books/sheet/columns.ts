/** Finds out from a row of titles what each column of a file holds. */
import { type Currency, signOf } from "./amounts.ts";
import { type Column, type Mistake, quoted } from "./mistakes.ts";
import { type Role, roles } from "./roles.ts";

export type Columns = Readonly<Partial<Record<Role, Column>>>;

export type ColumnChoice = {
  /** The titles or numbers of the columns that the user has named. */
  readonly named: Readonly<Partial<Record<Role, string>>>;
  readonly currency: Currency;
  /** True if the rows get references by their numbers. */
  readonly isNumbered: boolean;
};

/** In the form of `normalTitle`. */
const titles: Readonly<Record<Role, string>> = {
  reference:
    "reference,ref,transaction,transaction id,txn,txnidx,id,entry,voucher,number,no,referenz,beleg,belegnummer,belegnr,buchungsnummer,piece,referencia,asiento,riferimento,referentie",
  date: "date,day,posting date,booking date,transaction date,datum,buchungsdatum,buchungstag,belegdatum,fecha,data,dato,日付,日期",
  account: "account,account name,full account name,konto,compte,cuenta,conto,conta,rekening,勘定科目,科目",
  amount: "amount,betrag,umsatz,montant,importe,importo,valor,bedrag,belopp,kwota,金額,金额",
  debit: "debit,debit amount,dr,soll,debe,dare,debito,debet,借方",
  credit: "credit,credit amount,cr,haben,haber,avere,credito,kredit,貸方,贷方",
  side: "side,d c,dr cr,debit credit,s h,soll haben,sens",
  from: "from,from account,payer,credit account,von,habenkonto",
  to: "to,to account,debit account,an,nach,sollkonto",
  memo: "memo,description,narration,note,notes,text,buchungstext,verwendungszweck,beschreibung,libelle,concepto,descripcion,descrizione,descricao,omschrijving,摘要",
  currency: "currency,commodity,wahrung,devise,moneda,moeda",
};

/** The columns that carry a posting's legs: a row for each leg, or a row for each payment. */
const shapes: readonly (readonly Role[])[] = [
  ["account", "amount"],
  ["account", "debit", "credit"],
  ["from", "to", "amount"],
];

/** Without case, accents, punctuation, and the book's currency as in "Amount (EUR)". */
function normalTitle(title: string, { signs }: Currency): string {
  const words =
    title
      .normalize("NFKD")
      .replaceAll(/\p{M}/gu, "")
      .toLowerCase()
      .match(/[\p{L}\p{N}\p{Sc}]+/gu) ?? [];
  const isCurrency = (word: string | undefined): boolean => signs.has(signOf(word ?? ""));
  return words
    .filter((word, i) => i === 0 || !(isCurrency(word) || (word === "in" && isCurrency(words[i + 1]))))
    .join(" ");
}

function candidatesOf(cells: readonly string[], { named, currency }: ColumnChoice): Record<Role, Column[]> {
  const columns = cells.map((title, position) => ({ title, position }));
  const isNamed = ({ title, position }: Column, name: string | undefined): boolean =>
    name !== undefined && (/^\d+$/.test(name) ? Number(name) === position + 1 : signOf(name) === signOf(title));
  const free = columns.filter((column) => !Object.values(named).some((name) => isNamed(column, name)));
  const titled = (wanted: string): Column[] =>
    free.filter(({ title }) => wanted.split(",").includes(normalTitle(title, currency)));
  const found = (role: Role): Column[] => {
    if (named[role] !== undefined) return columns.filter((column) => isNamed(column, named[role]));
    return role === "memo" && titled("memo").length > 0 ? titled("memo") : titled(titles[role]);
  };
  const all = Object.fromEntries(roles.map((role) => [role, found(role)])) as Record<Role, Column[]>;
  // Next to an amount and without an account, these two name accounts.
  const areAccounts = all.amount.length > 0 && [all.account, all.from, all.to].every(({ length }) => length === 0);
  return areAccounts ? { ...all, from: all.credit, to: all.debit, credit: [], debit: [] } : all;
}

/** How many kinds of columns this row names, if it is the row of titles. */
export function knownTitles(cells: readonly string[], choice: ColumnChoice): number {
  const isFilled = ({ title }: Column): boolean => /\p{L}/u.test(title);
  return Object.values(candidatesOf(cells, choice)).filter((columns) => columns.some(isFilled)).length;
}

export function columnsOf(cells: readonly string[], line: number, choice: ColumnChoice): Columns | Mistake {
  const { named, isNumbered } = choice;
  const candidates = candidatesOf(cells, choice);
  const has = (role: Role): boolean => candidates[role].length > 0;
  const present = `The columns are ${cells.slice(0, 30).map(quoted).join(", ")}`;
  const absent = roles.find((role) => named[role] !== undefined && !has(role));
  if (absent !== undefined)
    return {
      line,
      text: `no column is called ${quoted(named[absent] ?? "")}; correct --column ${absent}=. ${present}`,
    };
  const rank = (shape: readonly Role[]): number =>
    10 * shape.filter((role) => named[role] !== undefined).length - shape.filter((role) => !has(role)).length;
  const [shape = [], second = []] = shapes.toSorted((a, b) => rank(b) - rank(a));
  const needed: Role[] = ["date", ...shape, ...(isNumbered ? [] : (["reference"] as const))];
  const missing = needed.filter((role) => !has(role));
  if (missing.length > 0) {
    const flags = missing.map((role) => `--column ${role}=TITLE`).join(" ");
    const or =
      missing.includes("reference") && shape.includes("from") ? ", or number the rows with --number-rows PREFIX" : "";
    return { line, text: `found no column for ${missing.join(", ")}; add ${flags}${or}. ${present}` };
  }
  if (rank(second) === rank(shape)) {
    const [one, other] = [shape.find((role) => !second.includes(role)), second.find((role) => !shape.includes(role))];
    const text = `the legs could be in ${shape.join(", ")} or in ${second.join(", ")}; choose with --column ${one}=TITLE or --column ${other}=TITLE`;
    return { line, column: candidates[other ?? "amount"][0], text };
  }
  if (isNumbered && !shape.includes("from"))
    return {
      line,
      text: "--number-rows needs a row for each payment; a file with a row for each leg needs references to group the rows",
    };
  if (has("side") && (shape.includes("from") || shape.includes("debit")))
    return {
      line,
      column: candidates.side[0],
      text: "a side needs the columns account and amount; delete this column",
    };
  const used: Role[] = [...needed, "side", "memo", "currency"];
  for (const role of used) {
    const [one, other] = candidates[role];
    if (one !== undefined && other !== undefined) {
      const flags = `--column ${role}=${one.position + 1} or --column ${role}=${other.position + 1}`;
      return {
        line,
        column: other,
        text: `this column or ${quoted(one.title)} could be the ${role}; choose with ${flags}`,
      };
    }
  }
  return Object.fromEntries(used.flatMap((role) => candidates[role].map((column) => [role, column])));
}
