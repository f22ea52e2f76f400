/** The built-in functions of the calendar, in UTC. They cover the years that a literal can name, so each takes constant time. */
import { dateOfDay, dayMs, daysSince1970, isDate } from "../../core/calendar.ts";
import { fault } from "../fault.ts";
import { just, nothing, type Value } from "../value.ts";
import type { Primitive } from "./charged.ts";

const yearMax = 9999;
const timeMin = daysSince1970(0, 1, 1) * dayMs;
const timeMax = daysSince1970(yearMax + 1, 1, 1) * dayMs - 1;
/** Some twenty divisions of small numbers. */
const dateGas = 30;

export const datePrimitives: readonly [string, Primitive][] = [
  ["date", charged(date)],
  ["dateOf", charged(dateOf)],
  // 1970 began on a Thursday.
  ["weekday", charged((time) => (((dayOf(time) % 7) + 10) % 7) + 1)],
  ["startOfDay", charged((time) => dayOf(time) * dayMs)],
  ["lastOfMonth", charged(lastOfMonth)],
  ["addMonths", charged(addMonths)],
];

function charged(compute: (a: Value, b: Value, c: Value) => Value): Primitive {
  return (execution, a, b, c) => {
    execution.spend(dateGas);
    return compute(a, b, c);
  };
}

function dayOf(time: Value): number {
  if (typeof time !== "number" || time < timeMin || time > timeMax) return fault("TooLarge");
  return Math.floor(time / dayMs);
}

function date(year: Value, month: Value, day: Value): Value {
  if (typeof year !== "number" || typeof month !== "number" || typeof day !== "number") return nothing;
  return year <= yearMax && isDate(year, month, day) ? just(daysSince1970(year, month, day) * dayMs) : nothing;
}

function dateOf(time: Value): Value {
  const { year, month, day } = dateOfDay(dayOf(time));
  return [0, year, month, day];
}

function lastDay(year: number, month: number): number {
  return daysSince1970(year, month + 1, 1) - 1;
}

function lastOfMonth(time: Value): Value {
  const { year, month } = dateOfDay(dayOf(time));
  return lastDay(year, month) * dayMs;
}

/** Keeps the time of day. A day that the new month lacks becomes its last. */
function addMonths(time: Value, count: Value): Value {
  if (typeof time !== "number" || typeof count !== "number") return fault("TooLarge");
  const from = dateOfDay(dayOf(time));
  const months = from.year * 12 + from.month - 1 + count;
  const [year, month] = [Math.floor(months / 12), (months % 12) + 1];
  if (year < 0 || year > yearMax) return fault("TooLarge");
  const day = Math.min(daysSince1970(year, month, from.day), lastDay(year, month));
  return time + (day - dayOf(time)) * dayMs;
}
