/** Generates arguments for a test's calls, each with the source text that gives it, so that a call can be pasted into the test. */
import type { Names } from "../check/names.ts";
import { dateOfDay, dayMs } from "../core/calendar.ts";
import {
  type BaseName,
  type Constructor,
  holdsAnywhere,
  listData,
  mapData,
  resolve,
  substitute,
  type Type,
} from "../core/type.ts";
import { emptyDictionary } from "../run/primitives/dictionary.ts";
import { rat } from "../run/primitives/rational.ts";
import type { Value } from "../run/value.ts";
import type { Choices } from "./choices.ts";

export type Argument = { readonly value: Value; readonly text: string };

export type ArgumentMaker = {
  readonly choose: Choices["choose"];
  readonly names: Names;
  /** The values of a type that the test names. */
  readonly samplesOf: (type: Type) => readonly Argument[];
  readonly now: number;
};

const depthMax = 4;
const itemsMax = 3;
const durations = [1, 60_000, 600_000, dayMs, 7 * dayMs, 31 * dayMs, 366 * dayMs];

export function pick<T>(choose: Choices["choose"], items: readonly T[]): T | undefined {
  return items[choose(Math.max(0, items.length - 1))];
}

/** Undefined if the test cannot write a value of the type. */
export function makeArgument(maker: ArgumentMaker, of: Type, depth = 0): Argument | undefined {
  const type = resolve(of);
  const sample = pick(maker.choose, maker.samplesOf(type));
  if (sample !== undefined && (isIdentity(type) || maker.choose(2) === 0)) return sample;
  if (type.kind === "base") return makeBase(maker, type.name, sample);
  if (type.kind === "tuple")
    return joined(makeArguments(maker, type.items, depth + 1), "(", ")", (values) => [0, ...values]);
  if (type.kind !== "data" || depth > depthMax) return sample;
  if (type.data === mapData) return sample ?? { value: emptyDictionary, text: "emptyMap()" };
  if (type.data === listData) {
    const types = Array.from({ length: maker.choose(itemsMax) }, () => type.args).flat();
    return joined(makeArguments(maker, types, depth + 1), "[", "]", (items) => ({ items }));
  }
  const made = pick(maker.choose, type.data.constructors);
  const name = made && nameOf(maker.names, made);
  if (made === undefined || name === undefined) return sample;
  if (made.fields.length === 0) return { value: [made.index], text: name };
  const fields = made.fields.map((field) => substitute(field.type, type.args));
  return joined(makeArguments(maker, fields, depth + 1), `${name}(`, ")", (values) => [made.index, ...values]);
}

export function makeArguments(
  maker: ArgumentMaker,
  types: readonly Type[],
  depth = 0,
): readonly Argument[] | undefined {
  const parts = types.map((type) => makeArgument(maker, type, depth));
  return parts.every((part) => part !== undefined) ? parts : undefined;
}

function joined(
  parts: readonly Argument[] | undefined,
  open: string,
  close: string,
  build: (values: Value[]) => Value,
): Argument | undefined {
  return (
    parts && {
      value: build(parts.map(({ value }) => value)),
      text: open + parts.map(({ text }) => text).join(", ") + close,
    }
  );
}

/** Principals, ids, texts and records of them come from the test alone, so that an invariant can name all rows that calls reach. */
function isIdentity(type: Type): boolean {
  return !holdsAnywhere(type, (part) => {
    if (part.kind === "base") return !["Principal", "Id", "Text", "Bytes"].includes(part.name);
    return part.kind === "data" && part.data.constructors.length !== 1;
  });
}

function nameOf(names: Names, made: Constructor): string | undefined {
  const known = names.values.get(made.name);
  if (made.isPrivate) return undefined;
  if (known?.kind === "constructor" && known.constructor === made) return made.name;
  const [alias] = [...names.modules].find(([, module]) => module.hash === made.data.owner.hash) ?? [];
  return alias && `${alias}.${made.name}`;
}

function makeBase({ choose, now }: ArgumentMaker, name: BaseName, sample: Argument | undefined): Argument | undefined {
  const near = typeof sample?.value === "number" ? Math.min(Math.abs(sample.value), Number.MAX_SAFE_INTEGER - 1) : 100;
  const size = pick(choose, [choose(3), choose(20), choose(near), choose(near), near + 1, choose(10_000)]) ?? 0;
  const signed = choose(3) === 0 ? 0 - size : size;
  const digit = choose(1) + 1;
  const duration = pick(choose, durations) ?? 0;
  switch (name) {
    case "Nat":
      return numberArgument(size);
    case "Int":
      return numberArgument(signed);
    case "Rat": {
      const value = rat(signed, choose(99) + 1);
      return { value, text: `${value.n}%${value.d}` };
    }
    case "Bool":
      return { value: digit === 1, text: String(digit === 1) };
    case "Time":
      return timeArgument(now + duration);
    case "Duration":
      return { value: duration, text: `milliseconds(${duration})` };
    case "Text":
      return { value: `t${digit}`, text: `"t${digit}"` };
    case "Bytes":
    case "Id":
      return { value: { bytes: String.fromCharCode(digit) }, text: `0x"0${digit}"` };
    case "Principal":
      return sample;
  }
}

export function numberArgument(value: number): Argument {
  return { value, text: String(value) };
}

export function timeArgument(value: number): Argument {
  const { year, month, day } = dateOfDay(Math.floor(value / dayMs));
  if (value < 0 || year > 9999) return { value, text: `1970-01-01T00:00Z + milliseconds(${value})` };
  const two = (part: number): string => String(Math.floor(part)).padStart(2, "0");
  const minute = `${year}-${two(month)}-${two(day)}T${two((value % dayMs) / 3_600_000)}:${two((value / 60_000) % 60)}Z`;
  return { value, text: value % 60_000 === 0 ? minute : `${minute} + milliseconds(${value % 60_000})` };
}
