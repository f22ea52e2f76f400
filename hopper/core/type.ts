/** The types of the core. The arguments of a type are types, and values that nothing holds at run time: `u` in `Coin(u)`. */
import { boundWalk, countLetters, extraStep, step, typeLettersMax } from "./budget.ts";
import { anyKind, assetKind, dataKind, joinKinds, type Kind, localKind } from "./kind.ts";
import { partOf, showValue, type Value } from "./value.ts";

export type BaseName = "Int" | "Nat" | "Rat" | "Text" | "Bytes" | "Bool" | "Time" | "Duration" | "Principal" | "Id";

export type Type =
  | { readonly kind: "base"; readonly name: BaseName }
  | { readonly kind: "data"; readonly data: DataType; readonly args: readonly Type[] }
  | { readonly kind: "tuple"; readonly items: readonly Type[] }
  | { readonly kind: "arrow"; readonly params: readonly Type[]; readonly result: Type; readonly once: boolean }
  | { readonly kind: "param"; readonly index: number; readonly name: string; readonly bound: Kind }
  | Hole
  | Value
  /** The type of an expression whose error is already reported. It agrees with every type. */
  | { readonly kind: "wrong" };

/**
 * A type or a value to be inferred. Unification sets `solution` once. Variables from `born` on are not its solution: they may stand for
 * another value each time that the code around them runs.
 */
export type Hole = {
  readonly kind: "hole";
  readonly name: string;
  readonly bound: Kind;
  born: number;
  depth: number;
  solution: Type | null;
};

/** The module that declares something. `hash` is null until that module is checked, and "" for built-in types. */
export type Owner = {
  readonly path: string;
  hash: string | null;
  /** True if the module was checked under rules 1 or 2, which let some values of the wrong type into types. */
  readonly isLoose?: boolean;
};

export type DataType = {
  readonly name: string;
  readonly owner: Owner;
  /** The position among the declared types of its module. */
  readonly index: number;
  readonly params: readonly TypeParam[];
  readonly isAsset: boolean;
  /** An asset that cannot be stored, so the command that creates it has to use it up. */
  readonly isOnce?: boolean;
  constructors: readonly Constructor[];
  /** The kind of the fields if all parameters are Data, and the parameters whose kind adds to it. */
  base: Kind;
  carries: readonly boolean[];
};

/** `of` is the type of a parameter that stands for a value. It may name the parameters before it. */
export type TypeParam = { readonly name: string; readonly bound: Kind; of?: Type };

export type Constructor = {
  readonly name: string;
  readonly data: DataType;
  readonly index: number;
  readonly isPrivate: boolean;
  readonly fields: readonly Field[];
};

/** `name` is null for positional fields. The type may name the fields before it, which are numbered after the type's parameters. */
export type Field = { readonly name: string | null; readonly type: Type };

export const wrong: Type = { kind: "wrong" };
export const unit: Type = { kind: "tuple", items: [] };

export function base(name: BaseName): Type {
  return bases[name];
}

const bases: Readonly<Record<BaseName, Type>> = {
  Int: { kind: "base", name: "Int" },
  Nat: { kind: "base", name: "Nat" },
  Rat: { kind: "base", name: "Rat" },
  Text: { kind: "base", name: "Text" },
  Bytes: { kind: "base", name: "Bytes" },
  Bool: { kind: "base", name: "Bool" },
  Time: { kind: "base", name: "Time" },
  Duration: { kind: "base", name: "Duration" },
  Principal: { kind: "base", name: "Principal" },
  Id: { kind: "base", name: "Id" },
};

export function isBaseName(name: string): name is BaseName {
  return Object.hasOwn(bases, name);
}

/** Follows solved holes, at the outermost level only. */
export function resolve(type: Type): Type {
  step();
  let seen = type;
  while (seen.kind === "hole" && seen.solution !== null) {
    extraStep(1);
    seen = seen.solution;
  }
  return seen;
}

/** Replaces parameters by `args`, by index. */
export function substitute(type: Type, args: readonly Type[]): Type {
  if (args.length === 0) return type;
  return mapType(type, (t) => (t.kind === "param" ? (args[t.index] ?? t) : null));
}

/** Rebuilds a type. Where `change` returns null, it visits the parts. */
export function mapType(type: Type, change: (type: Type) => Type | null, depth = 0): Type {
  boundWalk(depth);
  const seen = resolve(type);
  const changed = change(seen);
  if (changed !== null) return changed;
  const visit = (t: Type): Type => mapType(t, change, depth + 1);
  switch (seen.kind) {
    case "data":
      return seen.args.length === 0 ? seen : { ...seen, args: seen.args.map(visit) };
    case "tuple":
      return { ...seen, items: seen.items.map(visit) };
    case "arrow":
      return { ...seen, params: seen.params.map(visit), result: visit(seen.result) };
    case "made":
    case "result":
      return { ...seen, args: seen.args.map(visit) };
    case "part":
      return partOf(visit(seen.of), seen.by, seen.index, seen.count);
    default:
      return seen;
  }
}

/** The direct parts of a type, without constructors' fields. */
export function partsOf(type: Type): readonly Type[] {
  const seen = resolve(type);
  if (seen.kind === "data") return seen.args;
  if (seen.kind === "tuple") return seen.items;
  if (seen.kind === "arrow") return [...seen.params, seen.result];
  if (seen.kind === "made" || seen.kind === "result") return seen.args;
  return seen.kind === "part" ? [seen.of] : [];
}

/** True if `test` holds for the type or any part of it, including fields of constructors. Types may be nested deeply. */
export function holdsAnywhere(type: Type, test: (type: Type) => boolean): boolean {
  const seen = new Set<DataType>();
  const open: Type[] = [type];
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    const at = resolve(next);
    if (test(at)) return true;
    open.push(...partsOf(at));
    if (at.kind !== "data" || seen.has(at.data)) continue;
    seen.add(at.data);
    extraStep(at.data.constructors.length);
    for (const made of at.data.constructors) open.push(...made.fields.map((f) => f.type));
  }
  return false;
}

/** The kind of a type. An unsolved hole counts as Data. */
export function kindOf(type: Type): Kind {
  return kindAt(type, 0);
}

function kindAt(type: Type, depth: number): Kind {
  boundWalk(depth);
  const seen = resolve(type);
  switch (seen.kind) {
    case "param":
      return seen.bound;
    case "tuple":
      return seen.items.reduce<Kind>((k, item) => joinKinds(k, kindAt(item, depth + 1)), dataKind);
    case "arrow":
      return seen.once ? anyKind : dataKind;
    case "data":
      return seen.args.reduce<Kind>(
        (k, a, i) => (seen.data.carries[i] ? joinKinds(k, kindAt(a, depth + 1)) : k),
        seen.data.base,
      );
    default:
      return dataKind;
  }
}

/** Computes the least `base` and `carries` of types that may refer to each other. */
export function settleKinds(types: readonly DataType[]): void {
  for (let changed = true; changed;) {
    changed = false;
    for (const data of types) {
      for (const { fields } of data.constructors) extraStep(8 * (data.params.length + 1) * (2 * fields.length + 1));
      const kind = (bound: (i: number) => Kind): Kind =>
        data.constructors
          .flatMap((c) => c.fields)
          .reduce<Kind>(
            (k, f) =>
              joinKinds(
                k,
                kindOf(mapType(f.type, (t) => (t.kind === "param" ? { ...t, bound: bound(t.index) } : null))),
              ),
            data.isOnce ? anyKind : data.isAsset ? assetKind : dataKind,
          );
      const settled = kind(() => dataKind);
      const carries = data.params.map(
        (_, i) => kind((j) => (j === i ? anyKind : dataKind)) !== settled || settled === anyKind,
      );
      if (settled !== data.base || carries.some((c, i) => c !== data.carries[i])) changed = true;
      data.base = settled;
      data.carries = carries;
    }
  }
}

export function isOpen(type: Type): boolean {
  return isOpenAt(type, 0);
}

function isOpenAt(type: Type, depth: number): boolean {
  boundWalk(depth);
  const seen = resolve(type);
  return seen.kind === "hole" || partsOf(seen).some((part) => isOpenAt(part, depth + 1));
}

export function sameData(a: DataType, b: DataType): boolean {
  if (a === b) return true;
  return a.name === b.name && a.owner.hash !== null && a.owner.hash === b.owner.hash;
}

/** The arguments as they are at run time: `()` in the place of each value. */
export function runTimeArgs({ params }: DataType, args: readonly Type[]): readonly Type[] {
  return params.map((param, i) => (param.of === undefined ? (args[i] ?? unit) : unit));
}

/** Parts that start after `typeLettersMax` letters are left out. */
export function showType(type: Type): string {
  const most = typeLettersMax();
  let letters = 0;
  let depth = 0;
  const show = (part: Type): string => {
    boundWalk(depth++);
    const before = letters;
    const text = before > most ? "…" : showOutermost(resolve(part), show);
    countLetters(before + text.length - letters);
    letters = before + text.length;
    depth--;
    return text;
  };
  const text = show(type);
  return text.length > most ? text.replace(/…(, …)+/g, "…") : text;
}

function showOutermost(seen: Type, show: (part: Type) => string): string {
  switch (seen.kind) {
    case "base":
    case "param":
      return seen.name;
    case "hole":
      return "_";
    case "wrong":
      return "?";
    case "tuple":
      return `(${seen.items.map(show).join(", ")})`;
    case "arrow":
      return `(${seen.params.map(show).join(", ")}) -> ${show(seen.result)}${seen.once ? " once" : ""}`;
    case "data":
      return seen.args.length === 0 ? seen.data.name : `${seen.data.name}(${seen.args.map(show).join(", ")})`;
    default:
      return showValue(seen, show);
  }
}

const builtIn: Owner = { path: "hopper", hash: "" };

function declare(
  index: number,
  name: string,
  params: readonly TypeParam[],
  kind: Kind,
  constructors: readonly [string, readonly Field[]][],
  isPrivate = false,
): DataType {
  const carries = params.map(() => true);
  const data: DataType = { name, owner: builtIn, index, params, isAsset: false, constructors: [], base: kind, carries };
  data.constructors = constructors.map(([c, fields], i) => ({ name: c, data, index: i, isPrivate, fields }));
  return data;
}

function param(index: number, name: string, bound: Kind = anyKind): Type {
  return { kind: "param", index, name, bound };
}

const one = { name: "A", bound: anyKind } as const;
export const listData: DataType = declare(0, "List", [one], dataKind, []);
export const mapData: DataType = declare(
  1,
  "Map",
  [
    { name: "K", bound: dataKind },
    { name: "V", bound: dataKind },
  ],
  dataKind,
  [],
);
export const maybeData: DataType = declare(2, "Maybe", [one], dataKind, [
  ["Nothing", []],
  ["Just", [{ name: null, type: param(0, "A") }]],
]);
export const resultData: DataType = declare(3, "Result", [one, { name: "E", bound: anyKind }], dataKind, [
  ["Ok", [{ name: null, type: param(0, "A") }]],
  ["Err", [{ name: null, type: param(1, "E") }]],
]);
/** Evidence that a principal has signed the running command. Only `signed by`, `evidence`, `quorum` and `selfAuth` create it. */
export const authData: DataType = declare(
  4,
  "Auth",
  [],
  localKind,
  [["Auth", [{ name: "who", type: bases.Principal }]]],
  true,
);

export const builtInTypes: readonly DataType[] = [listData, mapData, maybeData, resultData, authData];

export function listOf(item: Type): Type {
  return { kind: "data", data: listData, args: [item] };
}
