/**
 * Encodes values in their JSON form as canonical bytes, by their shapes. No compiler runs, and no code is made from strings.
 *
 *     const args = encodeArguments(money, "issue", { u: { issuer: "key:4173…", code: "USD" }, to, n: "100" });
 *     if (!args.ok) console.log(args.reason);      // args.u.code: expected a text
 */

import { limits } from "../ir/cost-table.ts";
import type { Shape } from "../ir/ir.ts";
import { bytesOfHex, encodeInt, encodeText, head } from "../run/codec/canonical.ts";
import { canonical } from "../run/primitives/integer.ts";
import { cutAfter } from "../run/print/show.ts";
import { principal } from "../run/value.ts";
import { type Field, fieldsOf, type ModuleInterface, type NamedShapes } from "./interface.ts";
import { type NamedMember, principalNamed, whyKeyIsDead } from "./member-names.ts";
import { fractionLettersMax, otherReadingOf, readFraction, readInteger, readTime } from "./scalars.ts";

/** Bytes are strings of characters below 256. A reason begins with the place of the mistake. */
export type Encoded<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly reason: string };

/** `place` has the name of the whole value, and then the field or position at each level. `room` is in bytes. */
type Walk = {
  readonly shapes: NamedShapes;
  readonly members: Members;
  /** A call must name no key that nobody holds. A read may. */
  readonly isCall?: boolean;
  readonly place: (string | number)[];
  room: number;
};

/** Those whom a principal may name, as `"@north"`. */
type Members = readonly NamedMember[];

class Mismatch extends Error {}

/** CBOR's major types. */
const major = { whole: 0, bytes: 2, array: 4 } as const;
const reasonLettersMax = 500;
/** `payloadBytesMax` of the wire. Larger arguments cannot be sent, so their encoding ends early. */
export const argumentsBytesMax: number = 64 * 1024;

/** The bytes of each argument of a command, from an object with a member for each parameter. */
export function encodeArguments(
  module: ModuleInterface,
  command: string,
  args: unknown,
  members: Members = [],
): Encoded<readonly string[]> {
  const params = module.commands.find(({ name }) => name === command)?.params;
  if (params !== undefined)
    return walking({ shapes: module.shapes, members, isCall: true }, "args", argumentsBytesMax, (walk) =>
      writeFields(walk, args, params),
    );
  const reason = `command: ${module.path} has no command ${JSON.stringify(command)}; it has ${namesOf(module.commands)}`;
  return { ok: false, reason: cutAfter(reasonLettersMax, reason) };
}

/** The bytes of one value. `name` stands for it in a reason. */
export function encodeJson(
  json: unknown,
  shape: Shape,
  shapes: NamedShapes,
  name: string,
  members: Members = [],
): Encoded<string> {
  return walking({ shapes, members }, name, Number.POSITIVE_INFINITY, (walk) => write(walk, json, shape));
}

function walking<T>(
  { shapes, members, isCall = false }: Pick<Walk, "shapes" | "members" | "isCall">,
  name: string,
  room: number,
  act: (walk: Walk) => T,
): Encoded<T> {
  const walk: Walk = { shapes, members, isCall, place: [name], room };
  try {
    return { ok: true, value: act(walk) };
  } catch (error) {
    if (!(error instanceof Mismatch)) throw error;
    const place = walk.place
      .map((part) => (typeof part === "number" ? `[${part}]` : `.${part}`))
      .join("")
      .slice(1);
    return { ok: false, reason: `${cutAfter(reasonLettersMax, place)}: ${cutAfter(reasonLettersMax, error.message)}` };
  }
}

function expected(what: string): never {
  throw new Mismatch(`expected ${what}`);
}

function refuseTime(json: unknown): never {
  const reading = otherReadingOf(json);
  if (reading === undefined) expected('milliseconds since 1970, or a time such as "2027-01-31T12:00:00Z"');
  throw new Mismatch(
    `${json} looks like ${reading}, not like milliseconds; write a time such as "2027-01-31T12:00:00Z"`,
  );
}

function refuseAt(walk: Walk, part: string | number, why: string): never {
  walk.place.push(part);
  throw new Mismatch(why);
}

function namesOf(named: readonly { readonly name: string }[]): string {
  return named.map(({ name }) => name).join(", ") || "none";
}

function write(walk: Walk, json: unknown, shape: Shape): string {
  switch (shape.of) {
    case "Int":
      return writeInteger(readInteger(json) ?? expected('a whole number, such as "-5"'));
    case "Duration":
      return writeInteger(readInteger(json) ?? expected('milliseconds, such as "60000"'));
    case "Nat": {
      const value = readInteger(json) ?? -1n;
      return value < 0n ? expected('a whole number from 0 on, such as "5000"') : writeInteger(value);
    }
    case "Time":
      return writeInteger(readTime(json) ?? refuseTime(json));
    case "Rat": {
      const parts =
        readFraction(json) ??
        expected(`a fraction as a string of up to ${fractionLettersMax} letters, such as "3%2" or "1.5"`);
      return `\xd8\x1e${arrayOf(parts.map(writeInteger))}`;
    }
    case "Bool":
      if (typeof json !== "boolean") expected("true or false");
      return json ? "\xf5" : "\xf4";
    case "Text":
      if (typeof json !== "string") expected("a text");
      return json.isWellFormed() ? encodeText(json) : expected("a text without a lone surrogate");
    case "Bytes":
    case "Id":
      return writeHex(json, /^0x([\da-fA-F]*)$/) ?? expected('bytes in hex, such as "0x01ff"');
    case "Principal":
      return writePrincipal(walk, json);
    case "list":
      return arrayOf(Array.from(itemsOf(json), (item, i) => writePart(walk, i, item, shape.item)));
    case "tuple":
      return arrayOf(writeItems(walk, json, shape.items));
    case "map":
      return writeMap(walk, json, [shape.key, shape.value]);
    case "named":
      return writeConstructor(walk, json, walk.shapes[shape.index]?.constructors ?? []);
    case "function":
      throw new Mismatch("a function cannot be sent");
  }
}

function writePart(walk: Walk, part: string | number, json: unknown, shape: Shape): string {
  // A level of a map takes two places: the pair, and its side.
  if (walk.place.push(part) > 2 * limits.valueNesting + 2) throw new Mismatch("nested too deeply");
  const { room } = walk;
  const bytes = write(walk, json, shape);
  walk.room = room - bytes.length;
  if (walk.room < 0) throw new Mismatch(`a command has at most ${argumentsBytesMax} bytes`);
  walk.place.pop();
  return bytes;
}

function arrayOf(items: readonly string[]): string {
  return head(major.array, items.length) + items.join("");
}

function writeInteger(value: bigint): string {
  return encodeInt(canonical(value));
}

/** The digits are the first group of `form`. */
function writeHex(json: unknown, form: RegExp): string | undefined {
  const digits = typeof json === "string" ? form.exec(json)?.[1] : undefined;
  return digits === undefined || digits.length % 2 === 1
    ? undefined
    : head(major.bytes, digits.length / 2) + bytesOfHex(digits);
}

function itemsOf(json: unknown): readonly unknown[] {
  return Array.isArray(json) ? json : expected("an array");
}

function isObject(json: unknown): json is Readonly<Record<string, unknown>> {
  return typeof json === "object" && json !== null && !Array.isArray(json);
}

function writeItems(walk: Walk, json: unknown, shapes: readonly Shape[]): readonly string[] {
  if (!Array.isArray(json) || json.length !== shapes.length) expected(`an array of ${shapes.length} items`);
  return shapes.map((shape, i) => writePart(walk, i, json[i], shape));
}

/** No key's bytes begin with another's, so the pairs sort as their keys do. */
function writeMap(walk: Walk, json: unknown, sides: readonly [Shape, Shape]): string {
  const keys = new Set<string | undefined>();
  const pairs = Array.from(itemsOf(json), (item, i) => {
    walk.place.push(i);
    const pair = writeItems(walk, item, sides);
    if (keys.has(pair[0])) throw new Mismatch("the map has this key already");
    keys.add(pair[0]);
    walk.place.pop();
    return arrayOf(pair);
  });
  return arrayOf(pairs.sort());
}

/** `tag` is a further member that the object may have. */
function writeFields(walk: Walk, json: unknown, fields: readonly Field[], tag?: "$"): readonly string[] {
  if (!isObject(json)) expected(`an object with the fields: ${namesOf(fields)}`);
  const unknown = Object.keys(json).find((key) => key !== tag && !fields.some(({ name }) => name === key));
  if (unknown !== undefined) refuseAt(walk, unknown, `unknown; the fields are: ${namesOf(fields)}`);
  return fields.map(({ name, shape }) =>
    Object.hasOwn(json, name) ? writePart(walk, name, json[name], shape) : refuseAt(walk, name, "missing"),
  );
}

function writeConstructor(walk: Walk, json: unknown, constructors: NamedShapes[number]["constructors"]): string {
  const only = constructors.length === 1 ? constructors[0] : undefined;
  const name = isObject(json) ? (json.$ ?? only?.name) : json;
  const tag = constructors.findIndex((one) => one.name === name);
  const made = constructors[tag];
  if (made === undefined && only !== undefined && only.fields.length > 0)
    expected(`${only.name}, an object with the fields: ${namesOf(fieldsOf(only))}`);
  if (made === undefined)
    expected(`one of ${namesOf(constructors)}: as a string, or as "$" of an object with its fields`);
  const fields = writeFields(walk, isObject(json) ? json : {}, fieldsOf(made), "$");
  return arrayOf(only === undefined ? [head(major.whole, tag), ...fields] : fields);
}

const principalFields: Readonly<Record<"atLeast" | "role" | "module", readonly Field[]>> = {
  atLeast: [
    { name: "0", shape: { of: "Nat" } },
    { name: "1", shape: { of: "list", item: { of: "Principal" } } },
  ],
  role: [
    { name: "0", shape: { of: "Principal" } },
    { name: "1", shape: { of: "Text" } },
  ],
  module: [{ name: "0", shape: { of: "Bytes" } }],
};

function writePrincipal(walk: Walk, json: unknown): string {
  if (typeof json === "string" && json.startsWith("@")) {
    const named = principalNamed(walk.members, json.slice(1));
    if (!named.ok) throw new Mismatch(named.reason);
    return writePrincipal(walk, named.value);
  }
  const key = writeHex(json, /^key:([\da-fA-F]{64})$/);
  const dead = key !== undefined && walk.isCall ? whyKeyIsDead(walk.members, String(json).slice(4)) : undefined;
  if (dead !== undefined) throw new Mismatch(dead);
  if (key !== undefined) return arrayOf([head(major.whole, principal.key), key]);
  const form = isObject(json) ? json.$ : undefined;
  if (form !== "atLeast" && form !== "role" && form !== "module")
    expected(
      'a principal: "key:" and 64 hex digits, "@" and the name of a member, or an object whose "$" is atLeast, role or module',
    );
  return arrayOf([head(major.whole, principal[form]), ...writeFields(walk, json, principalFields[form], "$")]);
}
