/** Generated calls that decode values which are slow for their gas: in rows, in the keys of maps and tables, and in arguments. */
import { sizeCharges, surcharges } from "../../../hopper/ir/cost-table.ts";
import { encode, encodeText, head } from "../../../hopper/run/codec/canonical.ts";
import { freeKinds } from "../../../hopper/run/codec/decode-free.ts";
import { commandOf, execute, moduleNamed } from "../../../hopper/run/machine.ts";
import type { Call } from "../../../state-machine/decode-call.ts";
import { call, type Host, publish, type Sent, sent } from "./host.ts";

/** With the weight that each item adds to a row, and to a map's key. */
type Item = readonly [type: string, value: string, inRow: number, inKey: number];

const nestedMaps: Item = [
  `${"Map(".repeat(20)}Bool${", Bool)".repeat(20)}`,
  `${"insert(emptyMap(), ".repeat(20)}true${", true)".repeat(20)}`,
  138,
  143,
];

/** Outcomes print names, which weigh nothing. */
const longName = `N${"a".repeat(119)}`;

/** By the codec's kinds of values. */
const itemsByKind: Readonly<Record<keyof typeof freeKinds, readonly Item[]>> = {
  int: [
    ["Nat", "1099511627776", 4, 11],
    ["Nat", "1180591620717411303424", 17, 13],
    ["Nat", "9".repeat(40), 25, 21],
    ["Nat", "8".repeat(9000), 3745, 3745],
  ],
  bool: [["Bool", "true", 1, 3]],
  text: [
    ["Text", '"é"', 3, 5],
    ["Text", `"${"é".repeat(31)}"`, 63, 66],
    ["Text", `"${"aé\\n".repeat(950)}"`, 3801, 3805],
  ],
  bytes: [["Bytes", '0x""', 1, 3]],
  rat: [
    ["Rat", "144%233", 9, 9],
    ["Rat", "28657%46368", 9, 11],
    ["Rat", "5527939700884757%8944394323791464", 9, 23],
    ["Rat", "7540113804746346429%12200160415121876738", 19, 23],
    ["Rat", `${3n ** 3000n}%${7n ** 1700n}`, 1203, 1205],
  ],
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
    [longName, `${longName} { ${longName.toLowerCase()} = true }`, 6, 7],
    ["Maybe(Maybe(Nat))", "Just(Nothing)", 10, 8],
    ["Principal", "atLeast(0, [])", 10, 10],
  ],
};

export type Decodings = {
  readonly description: string;
  /** Publishes the module. */
  readonly publication: Sent;
  /** Puts its table into the state that the calls need. */
  readonly fill: Sent;
  /** By name, on a host that has the module. Those whose names end in "!" succeed, so their outcomes print what they have changed. */
  readonly calls: (host: Host) => Readonly<Record<string, Sent>>;
};

/** The checker refuses a function in a map's key, but not through a generic type. */
const declarations = `asset Coin = Coin { amount : Nat }
fn copies {A : Data} (a : A, times32, more : Nat) -> List(A) =
  let some = for _ in range(32), all = [] { append(all, a) }
  let most = for _ in range(times32), all = [] { all ++ some }
  for _ in range(more), all = most { append(all, a) }
data ${longName} = ${longName} { ${longName.toLowerCase()} : Bool }
data Step = Step((Nat) -> Nat)
data Set (A : Data) = Set(Map(A, ()))
fn capturing (maps : List(Map(Bool, Bool))) -> Step = Step((x) => x + size(maps))
fn none {A : Data} () -> Set(A) = Set(emptyMap())
fn only {A : Data} (a : A) -> Set(A) = Set(insert(emptyMap(), a, ()))
fn members {A : Data} (set : Set(A)) -> List((A, ())) = match set { Set(map) => entries(map) }`;

const rows = 20;

/** `fill` writes row `i`, and `uses` use it. All of them have `parts`, a list of items. */
type Place = {
  readonly name: string;
  readonly key: string;
  readonly value: string;
  readonly fill: string;
  readonly uses: Readonly<Record<string, string>>;
  /** The numbers of items, at the limits below which parts or bytes are cheap. */
  readonly counts: readonly number[];
};

function placesOf(kind: string, [type, , inRow, inKey]: Item): readonly Place[] {
  const weights = [surcharges.freeParts, surcharges.smallBytes, sizeCharges.freeRowBytes];
  const countsOf = (each: number, around: number): readonly number[] =>
    weights.map((weight) => Math.floor((weight - around) / each));
  const inRows = (row: string, empty: string, uses: Place["uses"] = {}): Pick<Place, "fill" | "uses"> => ({
    fill: `put t[i] = ${row}\n    put t[i + 100] = ${empty}`,
    uses: {
      look: "find t[i]",
      clear: `put t[i] = ${empty}`,
      "clear!": `put t[i] = ${empty}`,
      "remove!": "take t[i]",
      "tell!": "emit Told { row = get t[0] }",
      "copy!": "put t[i + 100] = get t[0]",
      ...uses,
    },
  });
  const row: Place = {
    name: "a row",
    key: "Nat",
    value: `List(${type})`,
    ...inRows("parts", "[]"),
    counts: countsOf(inRow, 1),
  };
  const key: Place = {
    name: "a map's key",
    key: "Nat",
    value: `Map(List(${type}), ())`,
    ...inRows("insert(emptyMap(), parts, ())", "emptyMap()", { list: "entries(get t[i])" }),
    counts: countsOf(inKey, 11),
  };
  const keyWithFunction: Place = {
    name: "a key with a function",
    key: "Nat",
    value: `Set((List(${type}), Step))`,
    ...inRows("only((parts, Step((x) => x + 1)))", "none()", { list: "members(get t[i])" }),
    counts: countsOf(inKey, 98),
  };
  const tableKey: Place = {
    name: "a table's key",
    key: `(n : Nat, parts : List(${type}))`,
    value: "Nat",
    fill: "put t[i, parts] = 0",
    uses: {
      scan: "scan t[i] limit 1",
      search: "for (m, p) in scan t[0] limit 1 { for j in range(9) { let _ = find t[j, p] } }",
      "take!": "for (m, p) in scan t[i] limit 1 { let _ = take t[m, p] }",
    },
    counts: countsOf(inRow, 10),
  };
  if (kind === "closure") return [keyWithFunction, row];
  // A scan cannot order fractions.
  if (kind === "rat") return [key, row];
  // Maps take longest to build, and so show best if a function makes a node build the whole key.
  return kind === "map" ? [key, keyWithFunction, row, tableKey] : [key, row, tableKey];
}

function partsOf([type, value]: Item, count: number): string {
  return `  let item : ${type} = ${value}
  let parts : List(${type}) = copies(item, ${count >> 5}, ${count % 32})`;
}

function rowsOf(item: Item, place: Place, count: number): Decodings {
  const commandOfUse = (name: string): string => name.replace("!", "Well");
  const commands = Object.entries(place.uses).map(
    ([name, use]) => `command ${commandOfUse(name)} (n : Nat) =
  for i in range(n) { let _ = { ${use} } }
  require ${name.endsWith("!") ? "n > 0" : "n == 0"} else Done`,
  );
  const body = `${declarations}
table t : ${place.key} => ${place.value}
event Told { row : ${place.value} }
command fill (n : Nat) =
${partsOf(item, count)}
  for i in range(n) {
    ${place.fill}
  }
${commands.join("\n")}`;
  return {
    description: `${count} times ${item[1].slice(0, 40)} in ${place.name}`,
    publication: publish("a", body),
    fill: call("a", "fill", rows),
    calls: () => Object.fromEntries(Object.keys(place.uses).map((name) => [name, call("a", commandOfUse(name), rows)])),
  };
}

/** The canonical bytes of what a command of the module returns. */
function resultOf({ machine: { contracts } }: Host, name: string): string {
  const linked = moduleNamed(contracts.machine, "a");
  const command = linked && commandOf(linked, name);
  const { value } = execute(contracts.machine, "a", name, [], { signers: new Set(), now: 0, gasLimit: 10_000_000 });
  if (linked === undefined || command === undefined || value === undefined) throw new Error(`${name} has no result`);
  return encode(value, command.result, linked.ir.shapes);
}

/** The same list as an argument, as the key of a map in one, and as the account of an expectation. */
function argumentsOf(item: Item, count: number): Decodings {
  const [type] = item;
  const body = `${declarations}
table t : List(${type}) => Coin
command fill () = ()
command list () =\n${partsOf(item, count)}\n  parts
command map () =\n${partsOf(item, count)}\n  insert(emptyMap(), parts, ())
command takeList (parts : List(${type})) = ()
command echo (parts : List(${type})) = parts
command takeMap (parts : Map(List(${type}), ())) = ()`;
  const base = { kind: "call", module: "a", gasLimit: 10_000_000, args: [], expect: [] } as const;
  return {
    description: `${count} times ${item[1].slice(0, 40)} in an argument`,
    publication: publish("a", body),
    fill: call("a", "fill"),
    calls: (host) => ({
      "list!": sent({ ...base, command: "takeList", args: [resultOf(host, "list")] }),
      "result!": sent({ ...base, command: "echo", args: [resultOf(host, "list")] }),
      "key!": sent({ ...base, command: "takeMap", args: [resultOf(host, "map")] }),
      "expectation!": sent({
        ...base,
        command: "fill",
        expect: [{ table: "a.t", unit: "", account: resultOf(host, "list"), least: 0 }],
      }),
    }),
  };
}

/** A call of the command `go` of this module, with arguments that no source can have. */
function withArguments(
  description: string,
  body: string,
  given: Partial<Pick<Call<string>, "args" | "expect">>,
): Decodings {
  const go = sent({ kind: "call", module: "a", command: "go", gasLimit: 10_000_000, args: [], expect: [], ...given });
  const common = `${declarations}\ntable t : Nat => Nat\ncommand fill () = ()`;
  return {
    description,
    publication: publish("a", `${common}\n${body}`),
    fill: call("a", "fill"),
    calls: () => ({ "go!": go }),
  };
}

const longText = encodeText("x".repeat(50_000));
/** Lists of one item, which take long to compare. */
const slowItems = "\x81\xf5".repeat(89);

const specialArguments: readonly Decodings[] = [
  withArguments("a text of control characters", "command go (text : Text) = text", {
    args: [encodeText("\x7f".repeat(15_000))],
  }),
  withArguments(
    "a long text deep in a key",
    "data Deep = End(Text) | In(Deep, Bool)\ncommand go (map : Map(Deep, ())) = ()",
    {
      args: [`\x81\x82${"\x83\x01".repeat(240)}\x82\x00${longText}${"\xf5".repeat(240)}\x80`],
    },
  ),
  withArguments(
    "a long text in keys of keys",
    `command go (map : ${"Map(".repeat(60)}Text${", Bool)".repeat(60)}) = ()`,
    {
      args: [`${"\x81\x82".repeat(60)}${longText}${"\xf5".repeat(60)}`],
    },
  ),
  withArguments(
    "expectations that nearly equal the changed rows",
    `table u : List(List(Bool)) => Nat
command go (rest : List(List(Bool))) =
  for i in range(50) {
    let account = [copies(true, 0, i + 1)] ++ rest
    put u[account] = (get u[account] or 0) + 1
  }`,
    {
      args: [`${head(4, 89)}${slowItems}`],
      expect: Array.from({ length: 100 }, () => ({
        table: "a.u",
        unit: "",
        account: `${head(4, 90)}\x80${slowItems}`,
        least: 0,
      })),
    },
  ),
];

/** The weights of arguments: nearly free, and as large as a command can be. */
const argumentWeights = [192, 20_000];

function decodingsOf(kind: string, item: Item): readonly Decodings[] {
  const inRows = placesOf(kind, item).flatMap((place) =>
    [...new Set(place.counts)].filter((count) => count > 0).map((count) => rowsOf(item, place, count)),
  );
  if (kind === "closure") return inRows;
  const counts = argumentWeights.map((weight) => Math.floor(weight / item[3])).filter((count) => count > 0);
  return [...inRows, ...counts.map((count) => argumentsOf(item, count))];
}

/** Throws if the codec has a kind of value without an item here. */
export function decodings(): readonly Decodings[] {
  const ofKinds = Object.keys(freeKinds).flatMap((kind) => {
    const items: readonly Item[] = itemsByKind[kind as keyof typeof freeKinds] ?? [];
    if (items.length === 0) throw new Error(`no item of the kind ${kind}`);
    return items.flatMap((item) => decodingsOf(kind, item));
  });
  return [...ofKinds, ...specialArguments];
}
