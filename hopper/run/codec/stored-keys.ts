/**
 * The keys of maps in stored rows. Gas does not count a key's parts, so opening a row must not build them. One pass translates a key's
 * canonical bytes into its `order`, the bytes of `encodeFree`. The key itself is built from those when a command first uses it.
 *
 * The bytes are not checked: this node has written them, or has checked them when it loaded its state.
 *
 * Gain: rows whose key has 1,350 empty lists are read 29 times as fast, and copying runs of equal items gains another
 * 2.8 (one run each). Test: test/hopper/run/stored-keys.test.ts
 */
import { limits } from "../../ir/cost-table.ts";
import type { NamedShape, Shape, StoredFunction } from "../../ir/ir.ts";
import type { Linked } from "../execution.ts";
import { hexOf } from "../print/show.ts";
import { type MapEntry, principal, type Value } from "../value.ts";
import { isSameRange, newCopy, textOfRange } from "./byte-strings.ts";
import { bytesOfText, head } from "./canonical.ts";
import { decodeFree, freeKinds } from "./decode-free.ts";
import { afterHead, lengthAt, majorAt } from "./heads.ts";
import { type OfShape, perShape } from "./per-shape.ts";
import { type Input, refuse } from "./read-scalars.ts";
import { keyBytes } from "./recent-keys.ts";

/** How to translate the values of a shape. All plans have the same fields, so V8 reads them faster than shapes. */
export type KeyPlan = {
  readonly kind: number;
  /** Replaces the head of a record, whose canonical bytes lack a tag. */
  readonly recordHead: Uint8Array | undefined;
  /** By tag, the plans of the parts. Each is made for its first value, since types may contain themselves. */
  readonly parts: (readonly KeyPlan[])[];
  readonly planParts: (tag: number) => readonly KeyPlan[];
  /** For a function type: the plans of the captured values, which depend on the function. */
  readonly captures: WeakMap<StoredFunction, readonly KeyPlan[]> | undefined;
};

type StoredInput = Input & { readonly modules: Linked["findModule"] | undefined };

/** The longest `order` of a row's key, and room for one wide write at its end. */
const { bytes: output, view: outputView } = newCopy(limits.valueBytes + 4);
/** The state of the running translation. */
const pass: {
  view: DataView;
  findModule: StoredInput["modules"];
  at: number;
  written: number;
  nesting: number;
  limbs: number[];
  /** The module of each function so far, and where the hash of the last one is. */
  modules: Linked[] | undefined;
  hashAt: number;
} = {
  view: outputView,
  findModule: undefined,
  at: 0,
  written: 0,
  nesting: 0,
  limbs: [],
  modules: undefined,
  hashAt: 0,
};

class StoredEntry implements MapEntry {
  readonly order: string;
  readonly nesting: number;
  readonly keyLimbs: readonly number[];
  readonly value: Value;
  readonly #modules: readonly Linked[] | undefined;
  #key: Value | undefined;

  constructor(
    order: string,
    nesting: number,
    keyLimbs: readonly number[],
    modules: readonly Linked[] | undefined,
    value: Value,
  ) {
    this.order = order;
    this.nesting = nesting;
    this.keyLimbs = keyLimbs;
    this.#modules = modules;
    this.value = value;
  }

  get key(): Value {
    this.#key ??= decodeFree(this.order, this.#modules);
    return this.#key;
  }
}

/** Undefined if keys of this shape have no parts, and so are quick to build. */
export function planOfKey(shape: Shape, shapes: readonly NamedShape[]): readonly [KeyPlan] | undefined {
  const plan = planOf(shape, shapes);
  return plan.kind >= freeKinds.list ? [plan] : undefined;
}

/** Reads a key and its value. Refuses a key that is nested as deeply as only rules 1 and 2 allow. */
export function readStoredEntry<Source extends StoredInput>(
  source: Source,
  plan: readonly [KeyPlan],
  readValue: (source: Source) => Value,
): MapEntry {
  pass.view = source.view;
  pass.findModule = source.modules;
  pass.at = source.at;
  pass.written = 0;
  pass.nesting = 0;
  pass.limbs = [];
  pass.modules = undefined;
  translate(source.bytes, plan, 1, 1);
  if (pass.written > limits.valueBytes) refuse("too large");
  source.at = pass.at;
  return new StoredEntry(
    textOfRange(output, 0, pass.written),
    pass.nesting,
    pass.limbs,
    pass.modules,
    readValue(source),
  );
}

const planOf: OfShape<KeyPlan> = perShape(newPlan);

function newPlan(shape: Shape, shapes: readonly NamedShape[]): KeyPlan {
  const plan = (kind: number, byTag: FieldsByTag = [], recordHead?: Uint8Array): KeyPlan => ({
    kind,
    recordHead,
    parts: [],
    planParts: (tag) => (byTag[tag] ?? refuse("a part that cannot be translated")).map((part) => planOf(part, shapes)),
    captures: kind === freeKinds.closure ? new WeakMap() : undefined,
  });
  const record = (fields: readonly Shape[]): KeyPlan =>
    plan(freeKinds.data, [fields], bytesOfText(head(4, fields.length + 1) + head(0, 0)));
  switch (shape.of) {
    case "Int":
    case "Nat":
    case "Time":
    case "Duration":
      return plan(freeKinds.int);
    case "Bool":
      return plan(freeKinds.bool);
    case "Text":
      return plan(freeKinds.text);
    case "Rat":
      return plan(freeKinds.rat);
    case "Bytes":
    case "Id":
      return plan(freeKinds.bytes);
    case "Principal":
      return plan(freeKinds.data, principalFields);
    case "list":
      return plan(freeKinds.list, [[shape.item]]);
    case "map":
      return plan(freeKinds.map, [[shape.key, shape.value]]);
    case "tuple":
      return record(shape.items);
    case "named": {
      const byTag = shapes[shape.index]?.constructors.map(({ fields }) => fields) ?? [];
      const [only, other] = byTag;
      return only !== undefined && other === undefined ? record(only) : plan(freeKinds.data, byTag);
    }
    case "function":
      return plan(freeKinds.closure);
  }
}

type FieldsByTag = Readonly<Record<number, readonly Shape[]>>;

const principalFields: FieldsByTag = {
  [principal.key]: [{ of: "Bytes" }],
  [principal.atLeast]: [{ of: "Nat" }, { of: "list", item: { of: "Principal" } }],
  [principal.module]: [{ of: "Bytes" }],
  [principal.role]: [{ of: "Principal" }, { of: "Text" }],
};

const pairHead = 0x82;

/** By its first byte, the length of a number, truth value, text or byte string; 0 if further bytes decide that. */
const scalarBytes = Uint8Array.from({ length: 256 }, (_, lead) => {
  const major = majorAt(Uint8Array.of(lead), 0);
  const low = lead & 0x1f;
  if (major === 2 || major === 3) return low < 24 ? 1 + low : 0;
  return major === 6 ? 0 : afterHead(Uint8Array.of(lead), 0);
});

/** Translates `count` neighbouring parts, which use the plans in turn. It is one loop, since a call for each part takes several times as long. */
function translate(bytes: Uint8Array, first: readonly KeyPlan[], count: number, level: number, inMap = false): void {
  const out = output;
  let { at, written } = pass;
  let plans = first;
  let depth = level;
  let areEntries = inMap;
  for (let left = count, turn = 0; left > 0;) {
    if (areEntries && turn === 0) out[written++] = bytes[at++] ?? 0;
    const plan = plans[turn] as KeyPlan;
    if (++turn === plans.length) turn = 0;
    const { kind, recordHead } = plan;
    const lead = bytes[at] ?? 0;
    // Numbers, truth values and texts are no level of their own.
    if (kind > freeKinds.text && depth > pass.nesting) reach(depth);
    if (left >= shortRun && plans.length === 1 && recordHead === undefined && isOneByte(lead)) {
      const done = translateOneByteItems(bytes, at, left, kind, written);
      at += done;
      written += 3 * done;
      left -= done;
      continue;
    }
    left--;
    out[written++] = pairHead;
    out[written++] = kind;
    if (kind < freeKinds.list) {
      const size = scalarBytes[lead] ?? 0;
      for (const end = size > 0 ? at + size : afterScalar(bytes, at); at < end;) out[written++] = bytes[at++] ?? 0;
      continue;
    }
    if (kind === freeKinds.closure) {
      pass.at = at;
      pass.written = written;
      translateClosure(bytes, plan, depth);
      ({ at, written } = pass);
      continue;
    }
    let length = lead & 0x1f;
    let end = at + 1;
    if (length >= 24) {
      length = lengthAt(bytes, at);
      end = afterHead(bytes, at);
    }
    let tag = 0;
    if (recordHead !== undefined) {
      for (let i = 0; i < recordHead.length; i++) out[written++] = recordHead[i] ?? 0;
      at = end;
    } else if (kind === freeKinds.data) {
      tag = bytes[end++] ?? 0;
      if (tag >= 24) {
        tag = lengthAt(bytes, end - 1);
        end = afterHead(bytes, end - 1);
      }
      length--;
    }
    while (at < end) out[written++] = bytes[at++] ?? 0;
    if (length === 0) continue;
    const parts = plan.parts[tag] ?? addParts(plan, tag);
    const isMap = kind === freeKinds.map;
    if (isMap) length *= 2;
    // The loop itself goes on with the parts of the last item.
    if (left === 0) {
      plans = parts;
      left = length;
      turn = 0;
      depth++;
      areEntries = isMap;
      continue;
    }
    pass.at = at;
    pass.written = written;
    translate(bytes, parts, length, depth + 1, isMap);
    ({ at, written } = pass);
  }
  pass.at = at;
  pass.written = written;
}

function addParts(plan: KeyPlan, tag: number): readonly KeyPlan[] {
  const parts = plan.planParts(tag);
  plan.parts[tag] = parts;
  return parts;
}

/** The head of a function's three parts, and that of its module's hash. */
const beforeHashBytes = 3;

/** A function starts with the same bytes in both forms: its module's hash, its index, and the number of its captured values. */
function translateClosure(bytes: Uint8Array, plan: KeyPlan, depth: number): void {
  const { at, written } = pass;
  const { functions, shapes } = addModule(bytes, at + beforeHashBytes).ir;
  const indexAt = at + beforeHashBytes + keyBytes;
  const stored = functions[lengthAt(bytes, indexAt)]?.stored ?? refuse("no function that is stored");
  const end = afterHead(bytes, afterHead(bytes, indexAt));
  if (written + end - at > limits.valueBytes) refuse("too large");
  for (let i = 0; at + i < end; i++) output[written + i] = bytes[at + i] ?? 0;
  pass.at = end;
  pass.written = written + end - at;
  if (stored.captures.length === 0) return;
  let plans = plan.captures?.get(stored);
  if (plans === undefined) {
    plans = stored.captures.map((shape) => planOf(shape, shapes));
    plan.captures?.set(stored, plans);
  }
  translate(bytes, plans, plans.length, depth + 1);
}

/** Adds the module whose hash begins at `at` to the pass. Neighbouring functions mostly share theirs. */
function addModule(bytes: Uint8Array, at: number): Linked {
  pass.modules ??= [];
  const { view, modules, findModule, hashAt } = pass;
  const isSame = modules.length > 0 && isSameRange(view, hashAt, view, at, keyBytes);
  const module = isSame ? modules.at(-1) : findModule?.(hexOf({ bytes: textOfRange(bytes, at, at + keyBytes) }));
  if (module === undefined) return refuse("a function of an unknown module");
  pass.hashAt = at;
  modules.push(module);
  return module;
}

/** True for an empty list or map, a small natural number, and a truth value. */
function isOneByte(lead: number): boolean {
  return lead === 0x80 || lead < 24 || lead >= 0xf4;
}

/** The keys with the most parts consist of these. Returns how many it has translated, at most `most`. */
function translateOneByteItems(bytes: Uint8Array, at: number, most: number, kind: number, written: number): number {
  if (written + 3 * most > limits.valueBytes) refuse("too large");
  const view = outputView;
  const prefix = pairHead + kind * 0x100;
  for (let i = most < longRun ? 0 : translateEqualItems(at, most, prefix, written); i < most; i++) {
    const lead = bytes[at + i] ?? 0;
    if (!isOneByte(lead)) return i;
    view.setInt32(written + 3 * i, prefix + lead * 0x10000, true);
  }
  return most;
}

/** Fewer items are not worth a call. */
const shortRun = 8;
/** From this many equal items on, copying their translation is faster than repeating it. */
const longRun = 128;

/** The same for the items that equal the first, as all empty lists do. */
function translateEqualItems(at: number, most: number, prefix: number, written: number): number {
  const { view } = pass;
  const lead = view.getUint8(at);
  const four = lead * 0x01010101;
  let count = 0;
  while (count + 4 <= most && view.getUint32(at + count, true) === four) count += 4;
  if (count < longRun) return 0;
  outputView.setInt32(written, prefix + lead * 0x10000, true);
  for (let done = 1; done < count; done *= 2)
    output.copyWithin(written + 3 * done, written, written + 3 * Math.min(done, count - done));
  return count;
}

function reach(depth: number): void {
  if (depth > limits.valueNesting) refuse("nested too deeply");
  pass.nesting = depth;
}

function afterScalar(bytes: Uint8Array, at: number): number {
  const major = majorAt(bytes, at);
  if (major === 6) return afterTagged(bytes, at);
  return afterHead(bytes, at) + (major === 2 || major === 3 ? lengthAt(bytes, at) : 0);
}

/** For a fraction, or for a long number, whose limbs it counts. */
function afterTagged(bytes: Uint8Array, at: number): number {
  if (bytes[at] === 0xd8) return afterScalar(bytes, afterScalar(bytes, at + 3));
  const start = afterHead(bytes, at + 1);
  const end = start + lengthAt(bytes, at + 1);
  // A negative number is written as -1 - x, so |x| has one more byte if all of these are 0xff.
  let full = start;
  while (bytes[at] === 0xc3 && full < end && bytes[full] === 0xff) full++;
  pass.limbs.push(Math.ceil((end - start + (full === end ? 1 : 0)) / 8));
  return end;
}
