/** Generated tables whose rows have as many parts as they can without paying for them, and calls that open 200 of these rows. */
import { sizeCharges, surcharges } from "../../../hopper/ir/cost-table.ts";
import { call, publish, type Sent } from "./host.ts";

/** With the weight that each item adds to a row, and to a map's key. */
type Item = readonly [type: string, value: string, inRow: number, inKey: number];

const items: readonly Item[] = [
  ["List(Nat)", "[]", 1, 3],
  ["List(List(List(List(Nat))))", "[[[[]]]]", 4, 12],
  ["Bool", "true", 1, 3],
  ["()", "()", 5, 4],
  ["Maybe(Maybe(Nat))", "Just(Nothing)", 10, 8],
  ["Text", '"é"', 3, 5],
  ["Nat", "1099511627776", 4, 11],
  ["Nat", "1180591620717411303424", 17, 13],
  ["Nat", "9".repeat(40), 25, 21],
  ["Rat", "144%233", 9, 9],
  ["Principal", "atLeast(0, [])", 10, 10],
  ["Map(Nat, Nat)", "emptyMap()", 1, 3],
  ["Map(List(Nat), Bool)", "insert(emptyMap(), [], true)", 5, 10],
];

export type StoredRows = {
  readonly description: string;
  /** Publishes the module, and fills its table. */
  readonly setUp: readonly Sent[];
  /** By name. None changes the table. */
  readonly calls: Readonly<Record<string, Sent>>;
};

export const storedRowKinds: number = 2 * items.length;

/** Even kinds have the parts in a map's key, and odd ones in a small row. */
export function storedRows(kind: number): StoredRows {
  const [type, value, inRow, inKey] = items[(kind >> 1) % items.length] as Item;
  const isMap = kind % 2 === 0;
  const count = Math.floor(isMap ? (sizeCharges.freeRowBytes - 46) / inKey : (surcharges.smallBytes - 4) / inRow);
  const uses = {
    look: "let _ = find t[i]",
    clear: `put t[i] = ${isMap ? "emptyMap()" : "[]"}`,
    ...(isMap && { search: "let _ = lookup(get t[i], [])", list: "let _ = entries(get t[i])" }),
  };
  const commands = Object.entries(uses).map(
    ([name, use]) => `command ${name} (n : Nat) =\n  for i in range(n) { ${use} }\n  require n == 0 else Done`,
  );
  const body = `table t : Nat => ${isMap ? `Map(List(${type}), ())` : `List(${type})`}
command fill (n : Nat) =
  let item : ${type} = ${value}
  let parts : List(${type}) = for _ in range(${count}), all = [] { append(all, item) }
  let row = ${isMap ? "insert(emptyMap(), parts, ())" : "parts"}
  for i in range(n) { put t[i] = row }
${commands.join("\n")}`;
  return {
    description: `${count} times ${value} in a ${isMap ? "key" : "row"}`,
    setUp: [publish("a", body), call("a", "fill", 200)],
    calls: Object.fromEntries(Object.keys(uses).map((name) => [name, call("a", name, 200)])),
  };
}
