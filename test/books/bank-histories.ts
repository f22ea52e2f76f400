/** Generated histories of a bank account, each with two overlapping exports of it. */
import fc, { type Arbitrary } from "../properties.ts";

/** `place` is its position in the bank's own order. */
export type Row = {
  readonly place: number;
  readonly id: string;
  readonly day: number;
  readonly text: string;
  readonly cents: number;
};

export type History = {
  readonly cut: (typeof cuts)[number];
  readonly change: (typeof changes)[number];
  readonly form: (typeof forms)[number];
  readonly isNewerFirst: boolean;
  /** In the order of their imports. */
  readonly files: readonly [readonly Row[], readonly Row[]];
  /** A later export of all days. */
  readonly whole: readonly Row[];
  /** The payment that the older export has as pending, and its final form. */
  readonly pending: Row | undefined;
  readonly booked: Row | undefined;
  /** The account's true change. */
  readonly cents: number;
  readonly textOf: (rows: readonly Row[]) => string;
};

/** The balance before the first payment. */
export const openingCents: number = 100_000;

const cuts = ["whole days", "within a day", "time zone", "day of posting"] as const;
const changes = ["none", "identifier", "day", "amount", "cancelled"] as const;
const forms = ["identifiers", "plain", "balances"] as const;
const dayCount = 12;
const prices = [
  ["Tram", -290],
  ["Coffee", -340],
] as const;

/** `price` beyond the recurring ones stands for a purchase with an amount of its own. */
const payment = fc.record({ day: fc.nat(dayCount - 1), hour: fc.nat(23), lag: fc.nat(2), price: fc.nat(3) });

const drawn = fc.record({
  payments: fc.array(payment, { minLength: 12, maxLength: 24, size: "max" }),
  cut: fc.constantFrom(...cuts),
  change: fc.constantFrom("none", "none", "none", ...changes),
  form: fc.constantFrom("identifiers", "plain", ...forms),
  isNewerFirst: fc.boolean(),
  isNewestOnTop: fc.boolean(),
  isSortedByDay: fc.boolean(),
  from: fc.integer({ min: 2, max: 5 }),
  overlapDays: fc.integer({ min: 1, max: 4 }),
  hours: fc.tuple(fc.nat(23), fc.nat(23)),
  pendingFromEnd: fc.nat(3),
  delay: fc.integer({ min: 1, max: 3 }),
});

type Drawn = typeof drawn extends Arbitrary<infer Value> ? Value : never;

export const bankHistory: Arbitrary<History> = fc
  .noBias(drawn)
  .map(historyOf)
  .filter(({ files }) => files.every((rows) => rows.length > 1));

function historyOf(drawn: Drawn): History {
  const { payments, cut, form, isNewerFirst, from, overlapDays, hours } = drawn;
  const timeOf = ({ day, hour, lag }: Drawn["payments"][number]): number =>
    24 * (day + (cut === "day of posting" ? lag : 0)) + hour;
  const all = payments
    .toSorted((a, b) => timeOf(a) - timeOf(b))
    .map((made, place) => {
      const [text, cents] = prices[made.price] ?? [`Shop ${place}`, -1013 - 137 * place];
      return { place, id: `t${7001 + 13 * place}x`, day: made.day, text, cents, time: timeOf(made) };
    });
  const hoursByCut = { "within a day": hours, "time zone": [hours[0], hours[0]] };
  const [startHour = 0, endHour = 0] = cut === "within a day" || cut === "time zone" ? hoursByCut[cut] : [];
  const older = all.filter(({ time }) => time < 24 * (from + overlapDays) + endHour);
  const unchanged = all.filter(({ time }) => time >= 24 * from + startHour);
  const shared = unchanged.filter((row) => older.includes(row));
  const pending = drawn.change === "none" ? undefined : shared.at(-1 - drawn.pendingFromEnd);
  const booked = pending && bookedOf(pending, drawn);
  const newer = unchanged.map((row) => (row === pending ? booked : row)).filter((row) => row !== undefined);
  const truth = [...older.filter((row) => !unchanged.includes(row)), ...newer];
  const listed = (rows: readonly Row[]): readonly Row[] => {
    const isByDay = cut !== "day of posting" || (drawn.isSortedByDay && form !== "balances");
    return isByDay ? rows.toSorted((a, b) => a.day - b.day) : rows;
  };
  const balances = new Map<readonly Row[], number>();
  const [olderFile, newerFile] = [older, newer].map((rows) => {
    const file = drawn.isNewestOnTop ? listed(rows).toReversed() : listed(rows);
    balances.set(file, rows === older ? 0 : sumOf(truth) - sumOf(newer));
    return file;
  }) as [readonly Row[], readonly Row[]];
  return {
    cut,
    change: pending === undefined ? "none" : drawn.change,
    form,
    isNewerFirst,
    files: isNewerFirst ? [newerFile, olderFile] : [olderFile, newerFile],
    whole: drawn.isNewestOnTop ? listed(truth).toReversed() : listed(truth),
    pending,
    booked,
    cents: sumOf(truth),
    textOf: (rows) => csvOf(drawn, rows, openingCents + (balances.get(rows) ?? 0)),
  };
}

function bookedOf(pending: Row, { change, delay }: Drawn): Row | undefined {
  const booked = { ...pending, id: `b${9001 + pending.place}z` };
  if (change === "day") return { ...booked, day: pending.day + delay };
  if (change === "amount") return { ...booked, day: pending.day + delay - 1, cents: pending.cents - 55 };
  return change === "cancelled" ? undefined : booked;
}

function sumOf(rows: readonly Row[]): number {
  return rows.reduce((sum, { cents }) => sum + cents, 0);
}

function csvOf({ form, isNewestOnTop }: Drawn, rows: readonly Row[], opening: number): string {
  const amountOf = (cents: number): string => (cents / 100).toFixed(2);
  const lines = rows.map(({ id, day, text, cents }, i) => {
    const balance = opening + sumOf(isNewestOnTop ? rows.slice(i) : rows.slice(0, i + 1));
    const cells = `@${10 + day},${text},${amountOf(cents)}`;
    return { identifiers: `${id},${cells}`, plain: cells, balances: `${cells},${amountOf(balance)}` }[form];
  });
  const titles = "Date,Description,Amount";
  return [
    { identifiers: `Transaction ID,${titles}`, plain: titles, balances: `${titles},Balance` }[form],
    ...lines,
  ].join("|");
}
