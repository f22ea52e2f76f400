/** Finds the types of the JSON values in entries and tables. A time and an amount are both digits in JSON: only the type tells them apart. */
import type { Shape } from "../../hopper/ir/ir.ts";
import { constructorsOf } from "../../hopper/json/columns.ts";
import {
  type Field,
  fieldsOf,
  type JsonValue,
  keyColumnsOf,
  type ModuleInterface,
  memberOf,
  type NamedShapes,
} from "../../hopper/json/interface.ts";
import { booksModule } from "../../sdk/books.ts";
import type { Book, ChangedRow, ContractEvent, Entry } from "../../sdk/types.ts";

/** The interfaces of some modules by path, and all books if one of the modules is `std/books`. */
export type Types = { readonly modules: ReadonlyMap<string, ModuleInterface>; readonly books: readonly Book[] };

/** Without `shape` and `fields`, the type is unknown. */
export type Typing = {
  readonly shape?: Shape | undefined;
  /** In place of `shape`, for arguments, events and keys. */
  readonly fields?: readonly Field[] | undefined;
  readonly shapes: NamedShapes;
  /** Only in `std/books`, where every `Int` is an amount. Null if the book is unknown. */
  readonly decimals?: number | null | undefined;
};

export type Typed = { readonly name: string; readonly value: JsonValue; readonly typing: Typing };

export const untyped: Typing = { shapes: [] };

/** The fields of a record, or the items of a list. */
export function partsOf(value: JsonValue, typing: Typing): readonly Typed[] {
  if (typeof value !== "object") return [];
  const { shape, shapes, decimals } = typing;
  const made = shape && constructorsOf(shape, shapes).find(({ name }) => name === memberOf(value, "$"));
  const fields = typing.fields ?? (made && fieldsOf(made));
  return Object.entries(value)
    .filter(([name]) => name !== "$")
    .map(([name, part], i) => {
      const field = Array.isArray(value) ? fields?.[i] : fields?.find((one) => one.name === name);
      return {
        name: field?.name ?? name,
        value: part,
        typing: { shapes, decimals, shape: field?.shape ?? itemOf(shape, i) },
      };
    });
}

function itemOf(shape: Shape | undefined, position: number): Shape | undefined {
  if (shape?.of === "list") return shape.item;
  if (shape?.of === "map") return { of: "tuple", items: [shape.key, shape.value] };
  return shape?.of === "tuple" ? shape.items[position] : undefined;
}

/** `book` is a value of the type `Book`. */
export function findBook(books: readonly Book[], book: JsonValue | undefined): Book | undefined {
  const keeper = JSON.stringify(memberOf(book, "keeper"));
  return books.find((one) => one.name === memberOf(book, "name") && JSON.stringify(one.keeper) === keeper);
}

export function typingIn({ modules, books }: Types, path: string, book: JsonValue | undefined): Typing {
  // The list is empty where a client has published another module under that path.
  const hasAmounts = path === booksModule && books.length > 0;
  const decimals = hasAmounts ? (findBook(books, book)?.decimals ?? null) : undefined;
  return { shapes: modules.get(path)?.shapes ?? [], decimals };
}

export function typedCall(types: Types, { module, command, args }: NonNullable<Entry["call"]>): Typed {
  // Arguments that do not fit the command are a list of bytes.
  const known = Array.isArray(args) ? [] : types.modules.get(module)?.commands;
  const fields = known?.find(({ name }) => name === command)?.params;
  const typing = { ...typingIn(types, module, memberOf(args, "book")), fields };
  return { name: `${module}.${command}`, value: args, typing };
}

export function typedEvents(types: Types, events: readonly ContractEvent[]): readonly Typed[] {
  let book: JsonValue | undefined;
  return events.map(({ module, name, fields: value }) => {
    // A `Line` belongs to the book of the `Posted` before it.
    if (module === booksModule) book = memberOf(value, "book") ?? book;
    const fields = types.modules.get(module)?.events.find((one) => one.name === name)?.fields;
    return { name: `${module}.${name}`, value, typing: { ...typingIn(types, module, book), fields } };
  });
}

/** The row's key, named after its table, and the type of its value. */
export function typedRow(types: Types, { module, table, key }: ChangedRow): { key: Typed; typing: Typing } {
  const declared = types.modules.get(module)?.tables.find(({ name }) => name === table);
  const typing = typingIn(types, module, key[0]);
  return {
    key: { name: table, value: key, typing: { ...typing, fields: declared && keyColumnsOf(declared) } },
    typing: { ...typing, shape: declared?.value },
  };
}

/** The modules whose types these entries need. */
export function modulesOf(entries: readonly Pick<Entry, "call" | "events" | "rows">[]): readonly string[] {
  return entries.flatMap(({ call, events = [], rows = [] }) =>
    [...(call === undefined ? [] : [call]), ...events, ...rows].map(({ module }) => module),
  );
}
