/** Finds out from a row of titles what each column of a file holds. */
import { type Currency, signOf } from "./amounts.ts";
import { type Column, type Mistake, quoted } from "./mistakes.ts";
import type { FileOptions } from "./options.ts";
import { type Role, roles, separators } from "./roles.ts";

/** `more` are further columns, whose cells are joined to the first one's. */
export type Columns = Readonly<Partial<Record<Role, Column & { readonly more: readonly Column[] }>>>;

export type ColumnChoice = { readonly options: FileOptions; readonly currency: Currency };

type Candidates = Record<Role, Column[]>;

/** In the form of `normalTitle`. */
const titles: Readonly<Record<Role, string>> = {
  reference:
    "reference,ref,transaction,transaction id,txn,txnidx,id,entry,voucher,number,no,referenz,beleg,belegnummer,belegnr,buchungsnummer,piece,referencia,asiento,riferimento,referentie,ecriturenum",
  date: "date,day,posting date,booking date,transaction date,datum,buchungsdatum,buchungstag,belegdatum,fecha,data,dato,日付,日期,ecrituredate",
  account: "account,account name,full account name,konto,compte,cuenta,conto,conta,rekening,勘定科目,科目,comptenum",
  amount: "amount,betrag,umsatz,montant,importe,importo,valor,bedrag,belopp,kwota,金額,金额",
  debit: "debit,debit amount,dr,soll,debe,dare,debito,debet,借方",
  credit: "credit,credit amount,cr,haben,haber,avere,credito,kredit,貸方,贷方",
  side: "side,d c,dr cr,debit credit,s h,soll haben,soll haben kennzeichen,sens,af bij",
  from: "from,from account,payer,credit account,von,habenkonto",
  to: "to,to account,debit account,an,nach,sollkonto",
  counterpart: "",
  memo: "memo,description,narration,note,notes,text,buchungstext,verwendungszweck,beschreibung,libelle,concepto,descripcion,descrizione,descricao,omschrijving,摘要,ecriturelib",
  currency: "currency,currency code,ccy,commodity,wahrung,waehrung,devise,moneda,moeda",
};

/** Further titles in a file about one account. */
const bankTitles: Readonly<Partial<Record<Role, string>>> = {
  amount: "billing amount,buchungsbetrag",
  debit: "paid out,money out,withdrawal,withdrawals,withdrawal amount,withdrawal amt,outflow,belastung,lastschrift",
  credit: "paid in,money in,deposit,deposits,deposit amount,deposit amt,inflow,gutschrift",
  memo: "details,payee,name,transaction description,naam omschrijving,beguenstigter zahlungspflichtiger",
};

/** These titles often stand next to a better one. Each list counts only if no title of an earlier list is there. */
const lesserTitles: Readonly<Partial<Record<Role, readonly string[]>>> = {
  date: [
    "trans date,txn date,created,transaktionsdatum,transactiedatum,date operation,date d operation,fecha operacion,data operazione,data operacji,data transakcji,datum provedeni",
    "date posted,posted date,post date,completed date,buchung,bokforingsdatum,bokforingsdag,boekingsdatum,kirjauspaiva,date de comptabilisation,data contabile",
  ],
  amount: ["transaction amount,transaktionsbetrag,transactiebedrag,beløb,beløp,summa,maara,castka,сумма"],
};

/** The title of a column with a payment's amount or currency before its conversion. */
export const ofOriginal: RegExp = /\b(orig|foreign|fremd|ursprung|fx\b)/;

/** The title of a column with a payment's amount after its conversion. */
export const ofBilled: RegExp = /^((billing|billed|settlement|settled) amount|billed|(abrechnungs|buchungs)betrag)$/;

/** The title of a column of identifiers. */
export const ofIdentifiers: RegExp =
  /(\b|_|fit|transaction|tx)id\b|^transaction$|txn|number|\bno\b|nummer|nr\b|beleg|voucher|entry/i;

/** `missing` are the roles that lack a column, if that is the mistake. */
export type ColumnsMistake = Mistake & { readonly missing?: readonly Role[] };

const bankShapes: readonly (readonly Role[])[] = [["amount"], ["debit", "credit"]];

/** The columns that carry a posting's legs: a row for each leg, or a row for each payment. */
const shapes: readonly (readonly Role[])[] = [
  ["account", "amount"],
  ["account", "debit", "credit"],
  ["from", "to", "amount"],
];

/** Without case, accents, punctuation, and the book's currency as in "Amount (EUR)". */
export function normalTitle(title: string, { signs }: Currency): string {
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

/** Titles such as "Paid in" and "Withdrawal" give the direction, no matter who wrote the file. */
export function moneyInByTitles({ debit, credit }: Columns, currency: Currency): "debit" | "credit" | undefined {
  const isTitled = (column: Column | undefined, role: Role): boolean =>
    `,${bankTitles[role]},`.includes(`,${normalTitle(column?.title ?? "", currency)},`);
  if (isTitled(credit, "credit") || isTitled(debit, "debit")) return "credit";
  return isTitled(debit, "credit") || isTitled(credit, "debit") ? "debit" : undefined;
}

/** `name` is a title or a number. */
export function isCalled({ title, position }: Column, name: string): boolean {
  return /^\d+$/.test(name) ? Number(name) === position + 1 : signOf(name) === signOf(title);
}

/** The roles of each column that is imported. */
export function positionsOf(columns: Columns): ReadonlyMap<number, readonly Role[]> {
  const used = new Map<number, Role[]>();
  for (const role of roles) {
    const first = columns[role];
    for (const { position } of first === undefined ? [] : [first, ...first.more])
      used.set(position, [...(used.get(position) ?? []), role]);
  }
  return used;
}

type Layout = {
  readonly titles: { readonly cells: readonly string[] };
  readonly columns: Columns;
  readonly options: FileOptions;
};

/** Those that are neither imported nor named by `--ignore`. */
export function unusedColumns({ titles, columns, options }: Layout): Column[] {
  const used = positionsOf(columns);
  return titles.cells
    .map((title, position) => ({ title, position }))
    .filter((column) => !used.has(column.position) && !options.ignore?.some((name) => isCalled(column, name)));
}

/** In a bank's export, a column such as "Reference" has the payer's own words. Only a title such as "Transaction ID" promises an identifier. */
export function hasFreeText({ columns: { reference }, options }: Layout): boolean {
  return options.account !== undefined && reference !== undefined && !ofIdentifiers.test(reference.title);
}

/** `named`: a flag has chosen the column of amounts. `lesser`: only a title that often stands next to a better one has. */
export function amountChoice({ columns, options }: Layout, currency: Currency): "named" | "usual" | "lesser" {
  if (nameFor(options, "amount") !== undefined) return "named";
  const title = normalTitle(columns.amount?.title ?? "", currency);
  return lesserTitles.amount?.some((list) => list.split(",").includes(title)) ? "lesser" : "usual";
}

/** Naming a role twice joins both columns, where that is possible. */
function nameFor({ column = [] }: FileOptions, role: Role): string | undefined {
  const names = column.flatMap((one) => one[role] ?? []);
  return separators[role] !== undefined && names.length > 1 ? names.join("+") : names.at(-1);
}

function columnsCalled(columns: readonly Column[], role: Role, name: string): Column[] {
  const whole = columns.filter((column) => isCalled(column, name));
  if (whole.length > 0 || separators[role] === undefined) return whole;
  const parts = name.split("+").map((part) => columns.filter((column) => isCalled(column, part)));
  return parts.every(({ length }) => length === 1) ? parts.flat() : [];
}

/** `joined` has the roles whose candidates are all meant. */
function candidatesOf(
  cells: readonly string[],
  { options, currency }: ColumnChoice,
): { readonly all: Candidates; readonly joined: readonly Role[] } {
  const columns = cells.map((title, position) => ({ title, position, normal: title && normalTitle(title, currency) }));
  const named = new Map<Role, Column[]>();
  for (const role of roles) {
    const name = nameFor(options, role);
    if (name !== undefined) named.set(role, columnsCalled(columns, role, name));
  }
  const joined = roles.filter((role) => role === "memo" || (separators[role] && nameFor(options, role)?.includes("+")));
  // A part of a reference can be the date too.
  const taken = [...named].flatMap(([role, own]) => (role !== "account" && own.length > 1 ? [] : own));
  const free = columns.filter(
    (one) => one.normal !== "" && !taken.includes(one) && !options.ignore?.some((name) => isCalled(one, name)),
  );
  const titled = (wanted: string): Column[] => free.filter(({ normal }) => `,${wanted},`.includes(`,${normal},`));
  const usual = (role: Role): Column[] =>
    named.get(role) ?? titled(`${titles[role]},${(options.account !== undefined && bankTitles[role]) || ""}`);
  const hasDebitsAndCredits = usual("debit").length > 0 && usual("credit").length > 0;
  const found = (role: Role): Column[] => {
    const isSettled = named.has(role) || (role === "amount" && hasDebitsAndCredits);
    const lesser = isSettled ? [] : (lesserTitles[role] ?? []);
    return [usual(role), ...lesser.map(titled)].find(({ length }) => length > 0) ?? [];
  };
  const all = Object.fromEntries(roles.map((role) => [role, found(role)])) as Candidates;
  // An import that got no flag for the choice has read the plain title: up to 0.14, it knew fewer others.
  const isChosen = bankShapes.flat().some((role) => named.has(role));
  if (options.isUndo && options.account !== undefined && !isChosen && titled(titles.amount).length > 0)
    return { all: { ...all, amount: titled(titles.amount), debit: [], credit: [] }, joined };
  // A French FEC may number each journal on its own.
  const ofFec = [...titled("journalcode"), ...titled("ecriturenum")];
  if (ofFec.length === 2 && !named.has("reference"))
    return { all: { ...all, reference: ofFec }, joined: [...joined, "reference"] };
  // Next to an amount and without an account, "Debit" and "Credit" name accounts.
  const areAccounts =
    options.account === undefined &&
    all.amount.length > 0 &&
    !named.has("debit") &&
    !named.has("credit") &&
    [all.account, all.from, all.to, titled("debit amount,credit amount")].every(({ length }) => length === 0);
  return { all: areAccounts ? { ...all, from: all.credit, to: all.debit, credit: [], debit: [] } : all, joined };
}

/** How many kinds of columns this row names, if it is the row of titles. */
export function knownTitles(cells: readonly string[], choice: ColumnChoice): number {
  const isFilled = ({ title }: Column): boolean => /\p{L}/u.test(title);
  return Object.values(candidatesOf(cells, choice).all).filter((columns) => columns.some(isFilled)).length;
}

/** The roles that carry the legs. */
function shapeOf(
  all: Candidates,
  options: FileOptions,
  present: string,
): readonly Role[] | Omit<ColumnsMistake, "line"> {
  const lacks = (role: Role): boolean => all[role].length === 0;
  const rank = (shape: readonly Role[]): number =>
    10 * shape.filter((role) => nameFor(options, role) !== undefined).length - shape.filter(lacks).length;
  const isBank = options.account !== undefined;
  const [shape = [], second = []] = (isBank ? bankShapes : shapes).toSorted((a, b) => rank(b) - rank(a));
  const makesReferences = options.deriveReferences === true;
  const missing = (["date", ...shape, ...(isBank || makesReferences ? [] : (["reference"] as const))] as const).filter(
    lacks,
  );
  if (missing.length > 0) {
    const flags = missing.map((role) => `--column ${role}=TITLE`).join(" ");
    const ofPayments = missing.includes("reference") && shape.includes("from");
    const ofBank = shape.includes("account") && (lacks("account") || lacks("reference"));
    const or = ofPayments
      ? ", or add --derive-references"
      : ofBank
        ? ". For a bank's export, add --account NAME --counterpart NAME instead"
        : "";
    return {
      text: `found no column for ${missing.join(", ")}; add ${flags}${or}. ${present}`,
      ...(ofPayments
        ? { proposal: { deriveReferences: true } }
        : { missing: lacks("memo") ? [...missing, "memo"] : missing }),
    };
  }
  if (rank(second) === rank(shape)) {
    const [one, other] = [shape.find((role) => !second.includes(role)), second.find((role) => !shape.includes(role))];
    const flagFor = (role: Role = "amount"): string => `--column ${role}=${(all[role][0]?.position ?? 0) + 1}`;
    const text = `the legs could be in ${shape.join(", ")} or in ${second.join(", ")}; choose with ${flagFor(one)} or ${flagFor(other)}`;
    const [column] = all[other ?? "amount"];
    // Next to its debits and credits, a bank's amount may lack its sign, or be in another currency.
    const proposal = isBank && column ? { column: [{ debit: String(column.position + 1) }] } : undefined;
    return { column, text, proposal };
  }
  if (makesReferences && shape.includes("account"))
    return {
      text: "a file with a row for each leg needs its own references to group the rows; use --column reference=TITLE instead, or --account for a bank's export",
    };
  const [side] = all.side;
  if (side !== undefined && shape.includes("debit"))
    return { column: side, text: `a side needs a single column of amounts; add --ignore ${side.position + 1}` };
  if (side !== undefined && shape.includes("to") && nameFor(options, "side") === undefined) {
    const remedy = `add --column side=${side.position + 1}. If it does not matter, add --ignore ${side.position + 1}`;
    return {
      column: side,
      text: `a side can turn a payment round; if it is that of the account in ${quoted(all.to[0]?.title ?? "")}, ${remedy}`,
      proposal: { column: [{ side: String(side.position + 1) }] },
    };
  }
  return [
    ...shape,
    ...(isBank ? (["counterpart"] as const) : []),
    ...(makesReferences ? [] : (["reference"] as const)),
  ];
}

export function columnsOf(cells: readonly string[], line: number, choice: ColumnChoice): Columns | ColumnsMistake {
  const { options } = choice;
  const { all, joined } = candidatesOf(cells, choice);
  const present = `The columns are ${cells.slice(0, 30).map(quoted).join(", ")}`;
  const named = roles.filter((role) => nameFor(options, role) !== undefined);
  const absent = named.find((role) => all[role].length === 0);
  if (absent !== undefined)
    return {
      line,
      text: `no column is called ${quoted(nameFor(options, absent) ?? "")}; correct --column ${absent}=. ${present}`,
    };
  const unknown = options.ignore?.find((name) => !cells.some((title, position) => isCalled({ title, position }, name)));
  if (unknown !== undefined)
    return { line, text: `no column is called ${quoted(unknown)}; correct --ignore. ${present}` };
  const shape = shapeOf(all, options, present);
  if ("text" in shape) return { line, ...shape };
  const used: Role[] = ["date", ...shape, "side", "memo", "currency"];
  const unused = named.find((role) => !used.includes(role));
  if (unused !== undefined)
    return {
      line,
      column: all[unused][0],
      text: `--column ${unused}= does not fit the other flags and the columns ${shape.join(", ")}; remove it`,
    };
  const columns: Partial<Record<Role, NonNullable<Columns[Role]>>> = {};
  for (const role of used) {
    const [one, ...more] = all[role];
    if (one === undefined) continue;
    columns[role] = { ...one, more };
    const [other] = more;
    if (other === undefined || joined.includes(role)) continue;
    const flags = `--column ${role}=${one.position + 1} or --column ${role}=${other.position + 1}`;
    const billed = all[role].find(({ title }) => ofBilled.test(normalTitle(title, choice.currency)));
    return {
      line,
      column: other,
      text: `this column or ${quoted(one.title)} could be the ${role}; choose with ${flags}`,
      proposal: { column: [{ [role]: String((billed ?? one).position + 1) }] },
    };
  }
  return columns;
}
