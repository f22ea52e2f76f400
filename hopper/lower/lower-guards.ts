/** Translates the declared types of functions and tables into guards (ir/guards.ts). */
import { dataKind } from "../core/kind.ts";
import type { Signature } from "../core/module.ts";
import {
  authData,
  type DataType,
  holdsAnywhere,
  kindOf,
  listData,
  type Owner,
  resolve,
  type Type,
  type TypeParam,
} from "../core/type.ts";
import type { DeclaredGuards, FunctionGuard, Guard, TypeValue } from "../ir/guards.ts";
import { constantOf } from "./lower-term.ts";

/** The declared types that guards refer to so far. `completeGuards` fills in their fields. */
export type Declarations = Map<DataType, DeclaredGuards>;

/** Undefined if the signature names no value of an asset or of evidence. */
export function functionGuard(
  declarations: Declarations,
  owner: Owner,
  signature: Signature,
): FunctionGuard | undefined {
  const typeParams = owner.isLoose ? null : signature.typeParams;
  const guard = (type: Type): Guard =>
    kindOf(type) !== dataKind && holdsAnywhere(type, namesValues) ? guardOf(declarations, typeParams, type) : null;
  const params = signature.params.map(({ type }) => guard(type));
  const result = guard(signature.result);
  if (result === null && params.every((one) => one === null)) return undefined;
  return { erased: signature.typeParams.length, params, result };
}

function namesValues(type: Type): boolean {
  if (type.kind !== "data") return false;
  if (type.data === authData) return type.args.length > 0;
  return type.data.isAsset && type.data.params.some(({ of }) => of !== undefined);
}

/**
 * `params` are those of the declaration around the type. With null, the values in the type are left out: in a loosely checked module,
 * computing them is not safe.
 */
export function guardOf(declarations: Declarations, params: readonly TypeParam[] | null, type: Type): Guard {
  const seen = resolve(type);
  if (kindOf(seen) === dataKind) return null;
  if (seen.kind === "param") return { of: "param", index: seen.index };
  if (seen.kind === "tuple")
    return { of: "tuple", items: seen.items.map((item) => guardOf(declarations, params, item)) };
  if (seen.kind !== "data") return null;
  const { data, args } = seen;
  const [first] = args;
  if (data === authData)
    return first === undefined || params === null ? null : { of: "evidence", who: typeValueOf(params, first) };
  if (data === listData && first !== undefined) return { of: "list", item: guardOf(declarations, params, first) };
  const declared = declarations.get(data) ?? { isAsset: data.isAsset, constructors: [] };
  declarations.set(data, declared);
  const isType = (i: number): boolean => data.params[i]?.of === undefined;
  return {
    of: "data",
    declared,
    types: args.map((arg, i) => (isType(i) ? guardOf(declarations, params, arg) : null)),
    values: args.map((arg, i) => (isType(i) || params === null ? null : typeValueOf(params, arg))),
  };
}

/** A loop rather than a recursion, since declarations may be nested deeply. It also visits the types that it adds. */
export function completeGuards(declarations: Declarations): void {
  for (const [data, declared] of declarations) {
    declared.constructors = data.constructors.map(({ fields }) =>
      fields.map(({ type }) => guardOf(declarations, data.owner.isLoose ? null : data.params, type)),
    );
  }
}

function typeValueOf(params: readonly TypeParam[], value: Type): TypeValue {
  const seen = resolve(value);
  switch (seen.kind) {
    case "known":
      return { op: "const", value: constantOf(seen.literal) };
    case "param": {
      const type = params[seen.index]?.of;
      return { op: "name", index: seen.index, isNat: type?.kind === "base" && type.name === "Nat" };
    }
    case "part":
      return { op: "field", of: typeValueOf(params, seen.of), index: seen.index };
    case "made": {
      const args = seen.args.map((arg) => typeValueOf(params, arg));
      if (seen.by === "list") return { op: "list", args };
      return { op: "construct", tag: seen.by === "tuple" ? 0 : seen.by.index, args };
    }
    case "result": {
      const { owner, name, index } = seen.of;
      const args = seen.args.map((arg) => typeValueOf(params, arg));
      return owner === null ? { op: "primitive", name, args } : { op: "call", module: owner.hash, index, args };
    }
    default:
      throw new Error("assert: a declared type names only parameters and values computed from them");
  }
}
