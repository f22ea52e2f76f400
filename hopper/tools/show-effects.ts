/** Shows the effects of a command to people: rows before and after, events, and keys by name. */
import type { NamedShape, Shape } from "../ir/ir.ts";
import { readableItems, readableText, type Style } from "../json/readable.ts";
import type { Emitted } from "../run/execution.ts";
import type { Machine } from "../run/machine.ts";
import { keyOfName } from "../run/primitives/primitives.ts";
import { hexOf, showKeyUpTo, showUpTo } from "../run/print/show.ts";
import type { Change } from "../run/tables/journal.ts";
import type { Value } from "../run/value.ts";

/** The most letters shown of a value. */
const shownMax = 2000;

/** Names by the key's hash in hex. */
export type KeyNames = ReadonlyMap<string, string>;

/** The names in all `key("…")` of a text, by the hash of each key. */
export function namesIn(text: string, sha256: Machine["sha256"]): KeyNames {
  const names = new Map<string, string>();
  for (const [, name = ""] of text.matchAll(/\bkey\(\s*"([^"\\\n]{1,100})"\s*\)/g)) {
    if (name.isWellFormed()) names.set(hexOf(keyOfName(name, sha256)), name);
  }
  return names;
}

/** Replaces the hashes of known keys in a shown value with `key("alice")`. */
export function withNames(text: string, names: KeyNames): string {
  return text.replace(/\bkey\("([0-9a-f]{64})"\)/g, (whole, hash: string) => {
    const name = names.get(hash);
    return name === undefined ? whole : `key("${name}")`;
  });
}

/** Without a style, it is the value as nodes print it. */
export function showStyled(
  most: number,
  value: Value,
  shape: Shape,
  shapes: readonly NamedShape[],
  style?: Style,
): string {
  const { text } = showUpTo(most, value, shape, shapes);
  return style === undefined ? text : readableText(text, shape, shapes, style);
}

/** Lines with `-` for the rows before and `+` for the rows after. */
export function showChanges(
  machine: Machine,
  changes: readonly Change[],
  names: KeyNames,
  style?: Style,
): readonly string[] {
  return changes.flatMap(({ table, key, before, after }) => {
    const { text } = showKeyUpTo(shownMax, key, table.shape.key, table.shapes);
    const columns = table.shape.key.of === "tuple" ? table.shape.key.items : [table.shape.key];
    const inside = style === undefined ? text : readableItems(text, columns, table.shapes, style);
    const place = `${tableName(machine, table.id)}[${inside}]`;
    const shown = (value: Value): string => showStyled(shownMax, value, table.shape.value, table.shapes, style);
    const lines: string[] = [];
    if (before !== undefined) lines.push(`- ${place} = ${shown(before)}`);
    if (after !== undefined) lines.push(`+ ${place} = ${shown(after)}`);
    return lines.map((line) => withNames(line, names));
  });
}

/** The name of a table by its id, such as `std/coin.purse`. */
function tableName(machine: Machine, id: string): string {
  const at = id.lastIndexOf("/");
  const lineage = id.slice(0, at);
  for (const [path, known] of machine.names) if (known.lineage === lineage) return `${path}.${id.slice(at + 1)}`;
  return id;
}

export function showEvents(events: readonly Emitted[], names: KeyNames, style?: Style): readonly string[] {
  return events.map(({ module: { ir }, event, fields }) => {
    const emitted = ir.events[event];
    if (emitted === undefined) throw new Error("assert: an event is one of its module");
    const parts = emitted.fields.map(({ name, shape }, i) => {
      const value = fields[i];
      return `${name} = ${value === undefined ? "?" : showStyled(shownMax, value, shape, ir.shapes, style)}`;
    });
    return withNames(`! ${ir.path}.${emitted.name}${parts.length === 0 ? "" : ` { ${parts.join(", ")} }`}`, names);
  });
}
