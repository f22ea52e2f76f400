/**
 * Shows values to people, by their shapes: times as dates, principals by name, amounts with decimals. Signed texts are never made here.
 *
 *     readable("1456790400000", { of: "Time" }, [], {});                  // "2016-03-01T00:00Z"
 *     readableText("Just(1456790400000)", maybeTime, shapes, {});         // "Just(2016-03-01T00:00Z)"
 */
import { dateOfDay, dayMs, daysSince1970 } from "../core/calendar.ts";
import type { Shape } from "../ir/ir.ts";
import { frameOf, leadOf, showUpTo } from "../run/print/show.ts";
import { constructorsOf } from "./columns.ts";
import { type Field, fieldsOf, type JsonValue, memberOf, type NamedShapes } from "./interface.ts";
import { readValue } from "./read-value.ts";

export type Style = {
  /** A name such as `@north`, or undefined if the principal has none. */
  readonly nameOf?: (principal: JsonValue) => string | undefined;
  /** Shows each `Int`. */
  readonly amountOf?: (units: bigint) => string;
  /** Leaves out the time of day at midnight UTC. */
  readonly hasDays?: boolean;
};

const whole = /^-?\d+$/;

/** In UTC, as a literal of Hopper. Outside the years 0 to 9999 it stays a number of milliseconds. */
export function showTime(text: string, hasDays = false): string {
  const ms = Number(text);
  const days = Math.floor(ms / dayMs);
  if (!whole.test(text) || !(days >= daysSince1970(0, 1, 1) && days < daysSince1970(10_000, 1, 1))) return text;
  const { year, month, day: ofMonth } = dateOfDay(days);
  const pad = (part: number, digits = 2): string => String(Math.floor(part)).padStart(digits, "0");
  const day = `${pad(year, 4)}-${pad(month)}-${pad(ofMonth)}`;
  const rest = ms - days * dayMs;
  if (rest === 0 && hasDays) return day;
  const seconds = rest % 60_000 === 0 ? "" : `:${pad((rest / 1000) % 60)}`;
  const fraction = rest % 1000 === 0 ? "" : `.${pad(rest % 1000, 3)}`;
  return `${day}T${pad(rest / 3_600_000)}:${pad((rest / 60_000) % 60)}${seconds}${fraction}Z`;
}

/** The same JSON with readable leaves. A part that does not fit its shape stays as it is. */
export function readable(json: JsonValue, shape: Shape, shapes: NamedShapes, style: Style): JsonValue {
  const items = (shapeAt: (i: number) => Shape | undefined): JsonValue =>
    Array.isArray(json)
      ? json.map((item, i) => {
          const part = shapeAt(i);
          return part === undefined ? item : readable(item, part, shapes, style);
        })
      : json;
  switch (shape.of) {
    case "Time":
      return typeof json === "string" ? showTime(json, style.hasDays) : json;
    case "Int":
      return typeof json === "string" && whole.test(json) ? (style.amountOf?.(BigInt(json)) ?? json) : json;
    case "Principal":
      return style.nameOf?.(json) ?? readableFields(json, principalFieldsOf(json), shapes, style);
    case "list":
      return items(() => shape.item);
    case "tuple":
      return items((i) => shape.items[i]);
    case "map":
      return items(() => ({ of: "tuple", items: [shape.key, shape.value] }));
    case "named": {
      const made = constructorOf(json, shape, shapes);
      return made === undefined ? json : readableFields(json, fieldsOf(made), shapes, style);
    }
    default:
      return json;
  }
}

/** The same for an object, such as the arguments of a call. */
export function readableFields(
  json: JsonValue,
  fields: readonly Field[],
  shapes: NamedShapes,
  style: Style,
): JsonValue {
  if (typeof json !== "object" || Array.isArray(json)) return json;
  return Object.fromEntries(
    Object.entries(json).map(([name, member]) => {
      const shape = fields.find((one) => one.name === name)?.shape;
      return [name, shape === undefined ? member : readable(member, shape, shapes, style)];
    }),
  );
}

function principalFieldsOf(json: JsonValue): readonly Field[] {
  const form = memberOf(json, "$");
  if (form === "atLeast") return [{ name: "1", shape: { of: "list", item: { of: "Principal" } } }];
  return form === "role" ? [{ name: "0", shape: { of: "Principal" } }] : [];
}

function constructorOf(json: JsonValue, shape: Shape, shapes: NamedShapes) {
  return constructorsOf(shape, shapes).find(({ name }) => name === (memberOf(json, "$") ?? json));
}

/** The value does not have the shape, or contains a function. */
class Misfit extends Error {}

/** Rewrites a value that is printed in Hopper's notation. Returns the text itself if that is shortened, or not of this shape. */
export function readableText(text: string, shape: Shape, shapes: NamedShapes, style: Style): string {
  const json = readValue(text);
  try {
    // Printing the value unchanged first proves that the rewrite hides nothing.
    if (json === undefined || notationOf(json, shape, shapes) !== text) return text;
    return notationOf(readable(json, shape, shapes, style), shape, shapes);
  } catch (error) {
    if (error instanceof Misfit) return text;
    throw error;
  }
}

/** The same for values with commas between them: the columns of a key. */
export function readableItems(text: string, items: readonly Shape[], shapes: NamedShapes, style: Style): string {
  const [only, other] = items;
  if (only === undefined) return text;
  if (other === undefined) return readableText(text, only, shapes, style);
  return readableText(`(${text})`, { of: "tuple", items }, shapes, style).slice(1, -1);
}

/** The same for an event, from its name on: `Paid { due = 0 }`. */
export function readableEvent(
  text: string,
  name: string,
  of: readonly Field[],
  shapes: NamedShapes,
  style: Style,
): string {
  const constructors = [{ name, fields: of.map(({ shape }) => shape), labels: of.map((one) => one.name) }];
  return readableText(
    text,
    { of: "named", index: shapes.length },
    [...shapes, { name, constructors, amount: null }],
    style,
  );
}

/** An object's readable fields in Hopper's notation, with commas between them. Undefined if one does not fit its shape. */
export function notationOfFields(
  json: JsonValue,
  fields: readonly Field[],
  shapes: NamedShapes,
  style: Style,
): string | undefined {
  const shown = readableFields(json, fields, shapes, style);
  try {
    return fields.map(({ name, shape }) => notationOf(memberOf(shown, name), shape, shapes)).join(", ");
  } catch (error) {
    if (error instanceof Misfit) return undefined;
    throw error;
  }
}

function misfit(): never {
  throw new Misfit();
}

/** A value in Hopper's notation. Throws if it does not fit its shape. */
export function notationOf(json: JsonValue | undefined, shape: Shape | undefined, shapes: NamedShapes): string {
  if (json === undefined || shape === undefined) misfit();
  const items = (): readonly JsonValue[] => (Array.isArray(json) ? json : misfit());
  const text = (): string => (typeof json === "object" ? misfit() : String(json));
  const part = (one: JsonValue | undefined, of: Shape | undefined): string => notationOf(one, of, shapes);
  switch (shape.of) {
    case "Text":
      return showUpTo(Number.MAX_SAFE_INTEGER, text(), shape, shapes).text;
    case "Bytes":
    case "Id":
      return `0x"${text().slice(2)}"`;
    case "Principal":
      return principalNotation(json);
    case "list":
      return `[${items()
        .map((item) => part(item, shape.item))
        .join(", ")}]`;
    case "tuple":
      return `(${items()
        .map((item, i) => part(item, shape.items[i]))
        .join(", ")})`;
    case "map":
      return `{${items()
        .map((pair) => `${part(memberOf(pair, "0"), shape.key)}: ${part(memberOf(pair, "1"), shape.value)}`)
        .join(", ")}}`;
    case "named": {
      const made = constructorOf(json, shape, shapes) ?? misfit();
      const frame = frameOf(made);
      const fields = fieldsOf(made).map((one, i) => leadOf(frame, i) + part(memberOf(json, one.name), one.shape));
      return (fields.length === 0 ? frame.open : fields.join("")) + frame.close;
    }
    default:
      return text();
  }
}

/** A principal in Hopper's notation. A name stays as it is. */
export function principalNotation(json: JsonValue | undefined): string {
  if (typeof json === "string") return json.startsWith("key:") ? `key("${json.slice("key:".length)}")` : json;
  const [form, first, second] = ["$", "0", "1"].map((name) => memberOf(json, name));
  if (form === "atLeast" && Array.isArray(second))
    return `atLeast(${first}, [${second.map(principalNotation).join(", ")}])`;
  if (form === "role") return `role(${principalNotation(first)}, ${notationOf(second, { of: "Text" }, [])})`;
  return form === "module" ? `module("${String(first).slice(2)}")` : misfit();
}
