/**
 * The canonical bytes of a module, from which its hash is computed. Every form has a number; those from 32 on are values in types.
 */
import { boundWalk, step } from "./budget.ts";
import type { Plain } from "./cbor.ts";
import { encodePlain } from "./cbor.ts";
import type { CoreCommand, CoreFunction, CoreModule, Effects, Migration, Named } from "./module.ts";
import type { Literal, Pattern, Ref, Term } from "./term.ts";
import {
  type BaseName,
  type Constructor,
  type DataType,
  type Field,
  type Owner,
  resolve,
  type Type,
  type TypeParam,
} from "./type.ts";

const coreVersion = 1;

/** The hash covers the names that others can see, but not those of locals, nor spans, comments, tests and laws. */
export function encodeModule(module: CoreModule, migrations: readonly Migration[]): Uint8Array {
  const self = module.owner;
  return encodePlain([
    coreVersion,
    module.owner.path,
    [...module.imports],
    module.authority === null ? null : termOf(self, module.authority),
    module.types.map((data) => declarationOf(self, data)),
    module.tables.map((t) => [t.name, typeOf(self, t.key), typeOf(self, t.value)]),
    module.events.map((e) => [e.name, namesOf(self, e.fields)]),
    module.functions.map((fn) => functionOf(self, fn)),
    module.commands.map((command) => commandOf(self, command)),
    // The hash also covers migrations, so that signers of an upgrade agree to them.
    ...(migrations.length === 0 ? [] : [migrations.map((m) => [m.table, typeOf(self, m.from), termOf(self, m.body)])]),
  ]);
}

/** The bytes of a type alone, once its module has a hash. Equal types have equal bytes. */
export function encodeType(type: Type): Uint8Array {
  return encodePlain(typeOf(null, type));
}

const baseNumbers: Readonly<Record<BaseName, number>> = {
  Int: 0,
  Nat: 1,
  Rat: 2,
  Text: 3,
  Bytes: 4,
  Bool: 5,
  Time: 6,
  Duration: 7,
  Principal: 8,
  Id: 9,
};

/** The module that is being encoded, whose types have no hash yet; null if there is none. */
type Self = Owner | null;

function typeOf(self: Self, type: Type, depth = 0): Plain {
  boundWalk(depth);
  // Encoding a type takes about as long as 40 visits.
  step(40);
  const seen = resolve(type);
  switch (seen.kind) {
    case "base":
      return [0, baseNumbers[seen.name]];
    case "data":
      return [1, dataRef(self, seen.data), typesOf(self, seen.args, depth + 1)];
    case "tuple":
      return [2, typesOf(self, seen.items, depth + 1)];
    case "arrow":
      return [3, typesOf(self, seen.params, depth + 1), typeOf(self, seen.result, depth + 1), seen.once];
    case "param":
      return [4, seen.index];
    case "wrong":
    case "hole":
      throw new Error("assert: an open or a wrong type in checked core");
    case "known":
      return [32, literalOf(seen.literal)];
    case "made":
      return [
        33,
        typeof seen.by === "string" ? seen.by : constructorRef(self, seen.by),
        typesOf(self, seen.args, depth + 1),
      ];
    case "part":
      return [34, typeOf(self, seen.of, depth + 1), seen.index];
    case "result": {
      const { name, owner, index } = seen.of;
      return [
        35,
        owner === null ? name : [owner === self ? null : owner.hash, index],
        typesOf(self, seen.args, depth + 1),
      ];
    }
    case "variable":
      // Only in the types of function values and of commands' results, where nothing depends on which one it is.
      return [36];
  }
}

function paramsOf(self: Self, params: readonly TypeParam[]): Plain {
  return params.map(({ bound, of }) => (of === undefined ? bound : [37, typeOf(self, of)]));
}

function typesOf(self: Self, types: readonly Type[], depth = 0): Plain {
  return types.map((type) => typeOf(self, type, depth));
}

function dataRef(self: Self, { owner, index, name }: DataType): Plain {
  return [owner === self ? null : owner.hash, index, name];
}

function constructorRef(self: Self, { data, index }: Constructor): Plain {
  return [dataRef(self, data), index];
}

function refOf({ hash, index }: Ref): Plain {
  return [hash, index];
}

function namesOf(self: Self, named: readonly (Named | Field)[]): Plain {
  return named.map(({ name, type }) => [name, typeOf(self, type)]);
}

function effectsOf({ reads, writes }: Effects): Plain {
  return [reads.map(refOf), writes.map(refOf)];
}

function literalOf(literal: Literal): Plain {
  const number = baseNumbers[literal.type];
  return literal.type === "Rat" ? [number, literal.numerator, literal.denominator] : [number, literal.value];
}

function patternOf(self: Self, pattern: Pattern): Plain {
  const all = (patterns: readonly Pattern[]): Plain => patterns.map((one) => patternOf(self, one));
  switch (pattern.kind) {
    case "any":
      return [0];
    case "bind":
      return [1, pattern.level];
    case "literal":
      return [2, literalOf(pattern.literal)];
    case "construct":
      return [3, constructorRef(self, pattern.constructor), all(pattern.fields)];
    case "tuple":
      return [4, all(pattern.items)];
    case "list":
      return [5, all(pattern.items), pattern.rest === null ? null : patternOf(self, pattern.rest)];
  }
}

function termOf(self: Self, t: Term): Plain {
  const term = (one: Term): Plain => termOf(self, one);
  const terms = (list: readonly Term[]): Plain => list.map(term);
  switch (t.kind) {
    case "literal":
      return [0, literalOf(t.literal)];
    case "local":
      return [1, t.level];
    case "function":
      return [2, refOf(t.ref)];
    case "call":
      return [3, refOf(t.ref), terms(t.args)];
    case "apply":
      return [4, term(t.to), terms(t.args)];
    case "primitive":
      return [5, t.name, terms(t.args)];
    case "lambda":
      return [6, t.level, typesOf(self, t.params), term(t.body)];
    case "construct":
      return [7, constructorRef(self, t.constructor), terms(t.args)];
    case "tuple":
      return [8, terms(t.items)];
    case "list":
      return [9, terms(t.items)];
    case "field":
      return [10, term(t.of), dataRef(self, t.data), t.index];
    case "let":
      return [11, t.level, term(t.value), term(t.body)];
    case "if":
      return [12, term(t.condition), term(t.yes), term(t.no)];
    case "match":
      return [13, terms(t.on), t.cases.map((c) => [c.patterns.map((one) => patternOf(self, one)), term(c.body)])];
    case "for":
      return [
        14,
        t.level,
        term(t.list),
        term(t.start),
        term(t.body),
        ...(t.condition === undefined ? [] : [term(t.condition)]),
      ];
    case "fail":
      return [15, t.fault];
    case "get":
      return [16, t.table, term(t.key), term(t.absent), ...(t.module === undefined ? [] : [t.module])];
    case "take":
      return [17, t.table, term(t.key), term(t.absent)];
    case "put":
      return [18, t.table, term(t.key), term(t.value), t.fault];
    case "emit":
      return [19, t.event, terms(t.fields)];
    case "moves":
      return [20, t.tables.map(refOf), term(t.unit), t.changes.map((c) => [term(c.account), term(c.amount), c.gains])];
    case "find":
      return [21, t.table, term(t.key), term(t.absent), t.module ?? null];
    case "scan":
      return [22, t.table, terms(t.prefix), term(t.after), term(t.limit), t.order.isDown, t.module ?? null];
  }
}

function declarationOf(self: Self, { name, isAsset, isOnce, params, constructors }: DataType): Plain {
  return [
    name,
    isAsset,
    paramsOf(self, params),
    constructors.map((c) => [c.name, c.isPrivate, namesOf(self, c.fields)]),
    ...(isOnce ? [true] : []),
  ];
}

function functionOf(self: Self, { name, isPublic, form, signature, effects, body }: CoreFunction): Plain {
  const { typeParams, params, result } = signature;
  return [
    name,
    isPublic,
    ["fn", "rec fn", "proc"].indexOf(form),
    paramsOf(self, typeParams),
    params.map(({ type }) => typeOf(self, type)),
    typeOf(self, result),
    effectsOf(effects),
    termOf(self, body),
  ];
}

function commandOf(self: Self, { name, params, result, signer, effects, body }: CoreCommand): Plain {
  return [
    name,
    namesOf(self, params),
    typeOf(self, result),
    signer === null ? null : termOf(self, signer),
    effectsOf(effects),
    termOf(self, body),
  ];
}
