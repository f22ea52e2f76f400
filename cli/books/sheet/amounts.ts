/** Reads amounts as spreadsheets write them, without floating point. */
import { quoted } from "./mistakes.ts";

export type DecimalMark = "point" | "comma";

export const decimalMarks: readonly DecimalMark[] = ["point", "comma"];

/** `signs` are the ways to write it next to an amount, in the form of `signOf`. */
export type Currency = { readonly code: string; readonly signs: ReadonlySet<string> };

/** Signs that `Intl` does not know. */
const customarySigns: Readonly<Record<string, readonly string[]>> = {
  CHF: ["Fr", "SFr"],
  CNY: ["元", "RMB"],
  EUR: ["Euro"],
  INR: ["Rs"],
  JPY: ["円"],
  KRW: ["원"],
  RUB: ["руб", "р"],
  TRY: ["TL"],
};

export function currencyOf(code: string): Currency {
  const locales = /^[A-Z]{3}$/.test(code) ? ["en", "en-CA", "fr"] : [];
  const known = locales.flatMap((locale) =>
    (["symbol", "narrowSymbol"] as const).flatMap((currencyDisplay) =>
      new Intl.NumberFormat(locale, { style: "currency", currency: code, currencyDisplay })
        .formatToParts(1)
        .flatMap(({ type, value }) => (type === "currency" ? value : [])),
    ),
  );
  const customary = Object.hasOwn(customarySigns, code) ? (customarySigns[code] ?? []) : [];
  return { code, signs: new Set([code, ...known, ...customary].map(signOf)) };
}

export function signOf(text: string): string {
  return text.normalize("NFKC").toLowerCase().replaceAll(/[.\s]/g, "");
}

/** 1 for a debit and -1 for a credit. Undefined for any other word. */
export function sideOf(word: string): 1 | -1 | undefined {
  if (/^(d|dr|debit|débit|s|soll|db|dbit|debet|debe|dare|\+1)$/.test(signOf(word))) return 1;
  return /^(c|cr|credit|crédit|h|haben|crdt|k|kredit|haber|avere|-1)$/.test(signOf(word)) ? -1 : undefined;
}

/** 1 for money that comes into a bank account, and -1 for money that leaves it. */
export function directionOf(word: string): 1 | -1 | undefined {
  if (/^(\+|in|incoming|inflow|income|deposit|received|bij|eingang|einnahme)$/.test(signOf(word))) return 1;
  return /^(-|out|outgoing|outflow|expense|withdrawal|sent|af|ausgang|ausgabe)$/.test(signOf(word)) ? -1 : undefined;
}

/** A cell as digits with their separators, and the words and signs around them. */
type Parts = { readonly digits: string; readonly minuses: number; readonly words: readonly string[] };

const word = /[\p{L}\p{Sc}]+\.?(?![\d])|[\p{L}\p{Sc}]+(\.(?=\d))?/gu;

function partsOf(cell: string): Parts | undefined {
  const text = cell
    // Before the normal form, which would make digits of ² and ½.
    .replaceAll(/\p{No}/gu, "?")
    .normalize("NFKC")
    .replaceAll(/\p{Cf}/gu, "")
    .replaceAll(/[\p{Pd}\u2212]/gu, "-")
    // 12,- and 12.-- are whole amounts.
    .replace(/(?<=\d)([.,])-+/, "$10");
  const [, before = "", digits, after = ""] = /^(\D*?)((?:(?<!\p{L})[.,])?\d(?:[\d.,'’ ]*\d)?)(\D*)$/u.exec(text) ?? [];
  const [head, tail] = [before, after].map((side) => side.replaceAll(word, "").replaceAll(" ", ""));
  const signs = `${head}#${tail}`;
  if (digits === undefined || !["#", "+#", "#+", "-#", "#-", "(#)"].includes(signs)) return undefined;
  return { digits, minuses: /[-(]/.test(signs) ? 1 : 0, words: `${before} ${after}`.match(word) ?? [] };
}

/** Thousands come in groups of three, or in India of two before the last three. */
const forms: Readonly<Record<DecimalMark, RegExp>> = {
  point: /^(\d*|[1-9]\d{0,2}([,'’ ])(?:(?:\d{3}\2)*|(?:\d\d\2)+)\d{3})(?:\.(\d+))?$/,
  comma: /^(\d*|[1-9]\d{0,2}([.'’ ])(?:\d{3}\2)*\d{3})(?:,(\d+))?$/,
};

/** `hasSides` allows a word such as CR in place of a minus. */
export type AmountStyle = { readonly currency: Currency; readonly hasSides: boolean };

/** As a plain decimal, such as "-1234.5". */
export function readDecimal(cell: string, mark: DecimalMark, style: AmountStyle): string | undefined {
  const isPlain = /^-?\d+([.,]\d+)?$/.test(cell);
  const parts = isPlain
    ? { digits: cell.replace("-", ""), minuses: cell[0] === "-" ? 1 : 0, words: [] }
    : partsOf(cell);
  const [, whole, , fraction = ""] = (parts && forms[mark].exec(parts.digits)) ?? [];
  if (parts === undefined || whole === undefined) return undefined;
  const others = parts.words.filter((one) => !style.currency.signs.has(signOf(one)));
  // Next to a number, k may mean thousands.
  const mayBeSide = others.length === 1 && style.hasSides && parts.minuses === 0 && signOf(others.join()) !== "k";
  const side = mayBeSide ? sideOf(others.join()) : undefined;
  if (others.length > 0 && side === undefined) return undefined;
  const isNegative = parts.minuses > 0 || side === -1;
  return `${isNegative ? "-" : ""}${whole.replaceAll(/\D/g, "") || "0"}${fraction === "" ? "" : "."}${fraction}`;
}

/** True for an amount such as "12.50 CR". */
export function hasSide(cell: string, currency: Currency): boolean {
  const isRead = (hasSides: boolean): boolean =>
    decimalMarks.some((mark) => readDecimal(cell, mark, { currency, hasSides }) !== undefined);
  return !isRead(false) && isRead(true);
}

/** Why `readDecimal` has refused a cell, with the remedy. */
export function whyNoAmount(cell: string, mark: DecimalMark, style: AmountStyle): string {
  const { currency } = style;
  if (/\de[+-]?\d/i.test(cell))
    return `${quoted(cell)} has an exponent, so it may have lost digits; format the column as numbers, and save the file again`;
  if (decimalMarks.some((other) => readDecimal(cell, other, style) !== undefined))
    return `${quoted(cell)} is not an amount with a decimal ${mark}; correct it, or change --decimal`;
  const foreign = partsOf(cell)?.words.find((one) => !currency.signs.has(signOf(one)));
  if (hasSide(cell, currency))
    return `${quoted(cell)} has a side that cannot be read here; write a plain number, or with --account add --money-in credit or debit`;
  if (foreign !== undefined)
    return `${quoted(cell)} has ${quoted(foreign)}, but the book is in ${currency.code}; write the amount in that currency`;
  return `${quoted(cell)} is not an amount; write it like ${mark === "point" ? "-1234.50" : "-1234,50"}`;
}
