/** Generated tables whose rows have as many parts as they can without paying for them, and calls that open 200 of these rows. */
import { sizeCharges, surcharges } from "../../../hopper/ir/cost-table.ts";
import { freeKinds } from "../../../hopper/run/codec/decode-free.ts";
import { call, publish, type Sent } from "./host.ts";

/** With the weight that each item adds to a row, and to a map's key. */
type Item = readonly [type: string, value: string, inRow: number, inKey: number];

const nestedMaps: Item = [
  `${"Map(".repeat(20)}Bool${", Bool)".repeat(20)}`,
  `${"insert(emptyMap(), ".repeat(20)}true${", true)".repeat(20)}`,
  138,
  143,
];

/** By the codec's kinds of values. */
const itemsByKind: Readonly<Record<keyof typeof freeKinds, readonly Item[]>> = {
  int: [
    ["Nat", "1099511627776", 4, 11],
    ["Nat", "1180591620717411303424", 17, 13],
    ["Nat", "9".repeat(40), 25, 21],
  ],
  bool: [["Bool", "true", 1, 3]],
  text: [["Text", '"é"', 3, 5]],
  bytes: [["Bytes", '0x""', 1, 3]],
  rat: [["Rat", "144%233", 9, 9]],
  list: [
    ["List(Nat)", "[]", 1, 3],
    ["List(List(List(List(Nat))))", "[[[[]]]]", 4, 12],
  ],
  map: [
    ["Map(Nat, Nat)", "emptyMap()", 1, 3],
    ["Map(List(Nat), Bool)", "insert(emptyMap(), [], true)", 5, 10],
    ["Map(Bool, Bool)", "insert(emptyMap(), true, true)", 5, 10],
    nestedMaps,
  ],
  closure: [
    ["Step", "Step((x) => x)", 46, 43],
    ["Step", "capturing(for _ in range(20), all = [] { append(all, insert(emptyMap(), true, true)) })", 147, 246],
  ],
  data: [
    ["()", "()", 5, 4],
    ["Maybe(Maybe(Nat))", "Just(Nothing)", 10, 8],
    ["Principal", "atLeast(0, [])", 10, 10],
  ],
};

export type StoredRows = {
  readonly description: string;
  /** True if each part is one byte of a key, which is translated in bulk. */
  readonly isFlat: boolean;
  /** Publishes the module, and fills its table. */
  readonly setUp: readonly Sent[];
  /** By name. None changes the table. */
  readonly calls: Readonly<Record<string, Sent>>;
};

/** The checker refuses a function in a map's key, but not through a generic type. */
const declarations = `data Step = Step((Nat) -> Nat)
data Set (A : Data) = Set(Map(A, ()))
fn capturing (maps : List(Map(Bool, Bool))) -> Step = Step((x) => x + size(maps))
fn none {A : Data} () -> Set(A) = Set(emptyMap())
fn only {A : Data} (a : A) -> Set(A) = Set(insert(emptyMap(), a, ()))
fn members {A : Data} (set : Set(A)) -> List((A, ())) = match set { Set(map) => entries(map) }`;

/** `row` makes a row of `parts`, a list of `count` items. The `uses` are in addition to a look at the row. */
type Place = {
  readonly name: string;
  readonly type: string;
  readonly row: string;
  readonly count: number;
  readonly uses: Readonly<Record<string, string>>;
};

function placesOf(kind: string, [type, , inRow, inKey]: Item): readonly Place[] {
  const row: Place = {
    name: "a row",
    type: `List(${type})`,
    row: "parts",
    count: Math.floor((surcharges.smallBytes - 4) / inRow),
    uses: { clear: "put t[i] = []" },
  };
  const key: Place = {
    name: "a key",
    type: `Map(List(${type}), ())`,
    row: "insert(emptyMap(), parts, ())",
    count: Math.floor((sizeCharges.freeRowBytes - 46) / inKey),
    uses: { clear: "put t[i] = emptyMap()", search: "let _ = lookup(get t[i], [])", list: "let _ = entries(get t[i])" },
  };
  const keyWithFunction: Place = {
    name: "a key with a function",
    type: `Set((List(${type}), Step))`,
    row: "only((parts, Step((x) => x + 1)))",
    count: Math.floor((sizeCharges.freeRowBytes - 98) / inKey),
    uses: { clear: "put t[i] = none()", list: "let _ = members(get t[i])" },
  };
  if (kind === "closure") return [keyWithFunction, row];
  // Maps take longest to build, and so show best if a function makes a node build the whole key.
  return kind === "map" ? [key, keyWithFunction, row] : [key, row];
}

function rowsOf([type, value]: Item, place: Place): StoredRows {
  const uses = { look: "let _ = find t[i]", ...place.uses };
  const commands = Object.entries(uses).map(
    ([name, use]) => `command ${name} (n : Nat) =\n  for i in range(n) { ${use} }\n  require n == 0 else Done`,
  );
  const body = `${declarations}
table t : Nat => ${place.type}
command fill (n : Nat) =
  let item : ${type} = ${value}
  let parts : List(${type}) = for _ in range(${place.count}), all = [] { append(all, item) }
  let row = ${place.row}
  for i in range(n) { put t[i] = row }
${commands.join("\n")}`;
  return {
    description: `${place.count} times ${value.slice(0, 40)} in ${place.name}`,
    isFlat: value === "[]",
    setUp: [publish("a", body), call("a", "fill", 200)],
    calls: Object.fromEntries(Object.keys(uses).map((name) => [name, call("a", name, 200)])),
  };
}

/** Throws if the codec has a kind of value without an item here. */
export function storedRows(): readonly StoredRows[] {
  return Object.keys(freeKinds).flatMap((kind) => {
    const items: readonly Item[] = itemsByKind[kind as keyof typeof freeKinds] ?? [];
    if (items.length === 0) throw new Error(`no item of the kind ${kind}`);
    return items.flatMap((item) => placesOf(kind, item).map((place) => rowsOf(item, place)));
  });
}
