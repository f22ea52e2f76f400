/** All that a program needs to call a module and to read its rows and events, as plain JSON. */
import type { CoreModule } from "../core/module.ts";
import type { IrModule, NamedShape, Shape } from "../ir/ir.ts";
import { standardColumns } from "../ir/standard-versions.ts";

/** A value of Hopper in its JSON form (docs/clients/javascript.md). Numbers are strings, so that they stay exact. */
export type JsonValue = string | boolean | readonly JsonValue[] | JsonFields;
export type JsonFields = { readonly [name: string]: JsonValue };

export type Field = { readonly name: string; readonly shape: Shape };
/** The types to which shapes refer by their index. */
export type NamedShapes = readonly NamedShape[];

export type CommandInterface = { readonly name: string; readonly params: readonly Field[]; readonly result: Shape };
export type EventInterface = { readonly name: string; readonly fields: readonly Field[] };
export type TableInterface = {
  readonly name: string;
  readonly key: Shape;
  /** One name for a key of one column, even if that is a tuple. */
  readonly keyNames: readonly string[];
  readonly value: Shape;
};

export type ModuleInterface = {
  readonly path: string;
  readonly hash: string;
  readonly shapes: NamedShapes;
  readonly commands: readonly CommandInterface[];
  readonly events: readonly EventInterface[];
  readonly tables: readonly TableInterface[];
};

export function interfaceOf(ir: IrModule, core: CoreModule): ModuleInterface {
  return {
    path: ir.path,
    hash: ir.hash,
    shapes: ir.shapes,
    commands: ir.commands.map(({ name, params, result }) => ({ name, params, result })),
    events: ir.events.map(({ name, fields }) => ({ name, fields })),
    tables: ir.tables.map(({ name, key, value }, i) => ({
      name,
      key,
      // Before rules 4, any client could publish a standard module with other names.
      keyNames: standardColumns(ir, name) ?? core.tables[i]?.keyNames ?? [],
      value,
    })),
  };
}

/** The items of a row's `key`: the parts of a tuple, or the key alone. Unnamed ones are `key`, or `key0`, `key1` and so on. */
export function keyColumnsOf({ key, keyNames }: TableInterface): readonly Field[] {
  const shapes = key.of === "tuple" ? key.items : [key];
  const names = keyNames.length === shapes.length ? keyNames : [];
  return shapes.map((shape, i) => ({ name: names[i] || (shapes.length === 1 ? "key" : `key${i}`), shape }));
}

/** A constructor's fields by their names in JSON: their labels, or their positions unless all have one. */
export function fieldsOf({ fields, labels }: NamedShape["constructors"][number]): readonly Field[] {
  const names = labels.includes(null) ? [] : labels;
  return fields.map((shape, i) => ({ name: names[i] ?? String(i), shape }));
}

/** An own member, also one that is named `__proto__`. */
export function memberOf(json: JsonValue | undefined, name: string): JsonValue | undefined {
  return typeof json === "object" ? Object.getOwnPropertyDescriptor(json, name)?.value : undefined;
}

/** Also makes `__proto__` an own member, as `Object.fromEntries` does, which is several times slower. */
export function setMember<T>(members: Record<string, T>, name: string, value: T): void {
  if (name !== "__proto__") members[name] = value;
  else Object.defineProperty(members, name, { value, enumerable: true, writable: true, configurable: true });
}
