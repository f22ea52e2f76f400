/** Checks declarations without bodies: types, tables, events and signatures. */

import { checkerRules } from "../core/checker-rules.ts";
import { dataKind, kindNames, mayCopy, mayStore } from "../core/kind.ts";
import type { Event, Named, Signature, Table } from "../core/module.ts";
import type { Span } from "../core/term.ts";
import {
  builtInTypes,
  type Constructor,
  type DataType,
  holdsAnywhere,
  isBaseName,
  kindOf,
  mapType,
  partsOf,
  resolve,
  settleKinds,
  showType,
  type Type,
} from "../core/type.ts";
import type { Declaration, Name, Param } from "../syntax/tree.ts";
import { namesFrom } from "./named.ts";
import { declareName, type Names } from "./names.ts";
import type { Reporter } from "./report.ts";
import { bindAt, readType, readTypeParams, readValueParams, startScope, type TypeScope } from "./types.ts";

export type DataNode = Extract<Declaration, { kind: "data" }>;
type Places = { readonly types: Map<string, Span>; readonly values: Map<string, Span> };

/** Declares all types of a module at once, since they may refer to each other. `nameFunctions` lets them call the module's `fn`s. */
export function declareTypes(
  names: Names,
  report: Reporter,
  places: Places,
  nodes: readonly DataNode[],
  nameFunctions: (quiet: Reporter) => void,
): readonly DataType[] {
  const declared = nodes.map((node, index): DataType => {
    const params = readTypeParams(names, report, node.params);
    const { owner } = names;
    const carries = params.map(() => false);
    const data: DataType = {
      name: node.name.name,
      owner,
      index,
      params,
      isAsset: node.isAsset,
      isOnce: node.isOnce,
      constructors: [],
      base: dataKind,
      carries,
    };
    if (isBuiltIn(data.name))
      report.error("built-in", node.name.span, `${data.name} is built in, and keeps its meaning`);
    declareName(report, names.types, places.types, node.name, data);
    return data;
  });
  // The first pass ignores kinds, which are still unknown. Only the second one reports errors of kinds.
  const quiet: Reporter = { ...report, error: () => {} };
  readConstructors(names, quiet, nodes, declared, false);
  settleKinds(declared);
  const readAllParams = (reporter: Reporter): void => {
    for (const [i, node] of nodes.entries())
      readValueParams(startScope(names, reporter, declared[i]?.params), node.params);
  };
  if (names.dependent !== null && checkerRules() >= 3) {
    // A declaration may name any other. The first round finds the types of parameters, the second the values in those types, and only
    // then can a value be checked against the parameter that it is given for.
    nameConstructors(names, declared);
    for (let round = 0; round < 2; round++) {
      readAllParams(quiet);
      nameFunctions(quiet);
    }
    readConstructors(names, quiet, nodes, declared, true);
    nameConstructors(names, declared);
    readAllParams(report);
    refuseLaterParams(report, nodes, declared);
  } else if (names.dependent !== null) {
    readAllParams(report);
    // Values in the types of fields may name constructors and fields of this module, so those are read before.
    nameConstructors(names, declared);
    readConstructors(names, quiet, nodes, declared, true);
    nameConstructors(names, declared);
  }
  readConstructors(names, report, nodes, declared, true);
  nodes.forEach((node, i) => {
    const data = declared[i];
    if (data === undefined) return;
    for (const [j, made] of data.constructors.entries()) {
      const name = node.constructors[j]?.name ?? node.name;
      if (checkerRules() >= 4) requireCapital(report, name);
      declareName(report, names.values, places.values, name, { kind: "constructor", constructor: made });
    }
    checkData(report, node, data);
  });
  return declared;
}

function requireCapital(report: Reporter, { name, span }: Name): void {
  if (/^[A-Z]/.test(name)) return;
  const hint = `in a pattern, \`${name}\` would be a new variable that matches everything`;
  report.error("constructor-name", span, `a constructor starts with a capital letter, and \`${name}\` does not`, {
    hint,
  });
}

/** Arguments of a type are read from left to right, so `(x : A, A : Data)` would check x against an unrelated A. */
function refuseLaterParams(report: Reporter, nodes: readonly DataNode[], declared: readonly DataType[]): void {
  for (const [i, node] of nodes.entries()) {
    for (const [index, { name, of }] of (declared[i]?.params ?? []).entries()) {
      if (of === undefined || !namesFrom(of, index)) continue;
      const message = `the type of \`${name}\` names a parameter that comes after it`;
      report.error("bad-value", node.params[index]?.span ?? node.span, message, { hint: "put that parameter first" });
    }
  }
}

function nameConstructors(names: Names, declared: readonly DataType[]): void {
  for (const made of declared.flatMap((data) => data.constructors)) {
    names.values.set(made.name, { kind: "constructor", constructor: made });
  }
}

function isBuiltIn(name: string): boolean {
  return isBaseName(name) || builtInTypes.some((data) => data.name === name);
}

function readConstructors(
  names: Names,
  report: Reporter,
  nodes: readonly DataNode[],
  declared: readonly DataType[],
  kindsKnown: boolean,
): void {
  nodes.forEach((node, i) => {
    const data = declared[i];
    if (data === undefined) return;
    data.constructors = node.constructors.map((made, index): Constructor => {
      const scope: TypeScope = { names, report, params: data.params, kindsKnown, bound: new Map() };
      for (const [j, { name, of }] of data.params.entries()) if (of !== undefined) bindAt(scope, name, of, j);
      const fields = made.fields.map((f, j) => {
        const field = { name: f.name?.name ?? null, type: readType(scope, f.type) };
        bindAt(scope, field.name ?? "_", field.type, data.params.length + j);
        return field;
      });
      return { name: made.name.name, data, index, isPrivate: made.isPrivate || data.isAsset, fields };
    });
  });
}

function checkData(report: Reporter, node: DataNode, data: DataType): void {
  for (const [i, made] of data.constructors.entries()) {
    const known = new Set<string>();
    for (const [j, field] of made.fields.entries()) {
      const span = node.constructors[i]?.fields[j]?.type.span ?? node.span;
      // A parameter may have any kind, so the whole type has at least the parameter's.
      const fixed = kindOf(mapType(field.type, (t) => (t.kind === "param" ? { ...t, bound: dataKind } : null)));
      if (!data.isAsset && !mayCopy(fixed)) {
        const hint = `declare ${data.name} as an asset`;
        report.error("asset-in-data", span, `data cannot hold ${showType(field.type)}, which cannot be copied`, {
          hint,
        });
      }
      const twice = field.name !== null && known.has(field.name);
      if (field.name !== null) known.add(field.name);
      if (twice) report.error("field-twice", span, `the field \`${field.name}\` is declared twice`);
    }
  }
  const contains = (type: Type): boolean => holdsAnywhere(type, (t) => t.kind === "data" && t.data === data);
  const fields = data.constructors.flatMap((c) => c.fields);
  if (!fields.some((f) => contains(f.type))) return;
  if (fields.some((f) => holdsAnywhere(f.type, (t) => t.kind === "arrow"))) {
    const hint = "such a type could run for ever without a `rec fn`";
    report.error("not-positive", node.name.span, `${data.name} contains itself, so it may not contain functions`, {
      hint,
    });
  }
  const isInCycle = (d: DataType): boolean => d.constructors.some((c) => c.fields.some((f) => contains(f.type)));
  const grows = (t: Type): boolean => t.kind === "data" && isInCycle(t.data) && t.args.some(isMixed);
  if (fields.some((f) => holdsAnywhere(f.type, grows))) {
    const hint = "inside itself, a type takes its parameters as they are";
    report.error("not-regular", node.name.span, `${data.name} contains ever larger types`, { hint });
  }
  if (data.constructors.every((c) => c.fields.some((f) => mustHold(f.type, data)))) {
    report.error("endless", node.name.span, `no value of ${data.name} can be made: each would contain another`);
  }
}

/** True if a type contains parameters, but is not one itself. */
function isMixed(type: Type): boolean {
  const mentions = (t: Type): boolean => resolve(t).kind === "param" || partsOf(t).some(mentions);
  return resolve(type).kind !== "param" && mentions(type);
}

/** True if every value of the type contains one of `data`. */
function mustHold(type: Type, data: DataType): boolean {
  const seen = resolve(type);
  if (seen.kind === "tuple") return seen.items.some((item) => mustHold(item, data));
  return seen.kind === "data" && seen.data === data;
}

function holdsFunctions(type: Type): boolean {
  return holdsAnywhere(type, (t) => t.kind === "arrow");
}

export function readTable(scope: TypeScope, node: Extract<Declaration, { kind: "table" }>): Table {
  const { report } = scope;
  const params = "kind" in node.keys ? null : node.keys;
  const columns: readonly Named[] =
    params === null || params.length === 0
      ? [{ name: "key", type: readType(scope, "kind" in node.keys ? node.keys : node.value) }]
      : readParams(scope, params);
  const value = readType(scope, node.value);
  const kind = kindOf(value);
  if (!mayStore(kind)) {
    report.error("not-storable", node.value.span, `${showType(value)} is ${kindNames[kind]}, and cannot be stored`);
  }
  const [only, another] = columns;
  const key: Type =
    only !== undefined && another === undefined ? only.type : { kind: "tuple", items: columns.map((c) => c.type) };
  const keySpan = "kind" in node.keys ? node.keys.span : (node.keys[0]?.span ?? node.span);
  if (kindOf(key) !== dataKind || holdsFunctions(key)) {
    report.error("bad-key", keySpan, `a key must be Data without functions, and ${showType(key)} is not`);
  }
  return { name: node.name.name, key, value, keyNames: columns.map((c) => c.name) };
}

export function readEvent(scope: TypeScope, node: Extract<Declaration, { kind: "event" }>): Event {
  const fields = readParams(scope, node.fields);
  for (const [i, field] of fields.entries()) {
    if (kindOf(field.type) === dataKind) continue;
    const message = `an event holds Data, and ${showType(field.type)} is ${kindNames[kindOf(field.type)]}`;
    scope.report.error("bad-event", node.fields[i]?.span ?? node.span, message);
  }
  return { name: node.name.name, fields };
}

export function readParams(scope: TypeScope, params: readonly Param[]): readonly Named[] {
  const known = new Set<string>();
  return params.map((param, i) => {
    const name = param.name?.name ?? "_";
    if (param.name !== null && known.has(name)) {
      scope.report.error("declared-twice", param.name.span, `\`${name}\` is declared twice`);
    }
    if (param.name !== null) known.add(name);
    const type = readType(scope, param.type);
    bindAt(scope, name, type, scope.params.length + i);
    return { name, type };
  });
}

export function readSignature(
  names: Names,
  report: Reporter,
  node: Extract<Declaration, { kind: "function" }>,
): Signature {
  const typeParams = readTypeParams(names, report, node.inferred);
  const scope = startScope(names, report, typeParams);
  readValueParams(scope, node.inferred);
  return { typeParams, params: readParams(scope, node.params), result: readType(scope, node.result) };
}

/** Clients must be able to create a command's arguments: no assets, no evidence, no private constructors. */
export function checkWire(report: Reporter, params: readonly Param[], types: readonly Named[]): void {
  for (const [i, { name, type }] of types.entries()) {
    const span = params[i]?.type.span ?? { start: 0, end: 0 };
    const hint = "take it out of a table inside";
    if (kindOf(type) !== dataKind) {
      const message = `\`${name}\` comes from outside, and ${showType(type)} is ${kindNames[kindOf(type)]}`;
      report.error("not-wire", span, message, { expected: "Data", hint });
    } else if (holdsFunctions(type)) {
      report.error("not-wire", span, `\`${name}\` comes from outside, and functions cannot`, { expected: "Data" });
    } else if (holdsAnywhere(type, (t) => t.kind === "data" && t.data.constructors.some((c) => c.isPrivate))) {
      const message = `\`${name}\` comes from outside, and ${showType(type)} has a private constructor`;
      report.error("not-wire", span, message, { hint });
    }
  }
}
