/** Generates the code of `get`, `take`, `find`, `scan` and `put`. Each function returns the name of the operation's value. */
import type { Code } from "../../ir/ir.ts";
import { tableOf } from "../steps.ts";
import { scanCursor, scanKeys } from "../tables/scan.ts";
import { convertRow } from "./generate-guards.ts";
import { aside, type Body, constant, doneAt, foundRow } from "./generated-text.ts";

type Read = Extract<Code, { readonly op: "get" | "take" | "find" }>;
type Scan = Extract<Code, { readonly op: "scan" }>;
type Put = Extract<Code, { readonly op: "put" }>;

export function readRowText(body: Body, code: Read, keyText: string, storeAbsent: (target: string) => void): string {
  const { lines } = body;
  const [row, key] = foundRow(body, code.place, seen(body, code), keyText);
  const value = doneAt(body, code.place, code.op === "take" ? `takeRow(x, ${row}, ${key})` : `readRow(x, ${row})`);
  lines.push(`if (${value} === undefined) {`);
  aside(body, () => storeAbsent(value));
  if (code.op === "find") lines.push("} else {", `${value} = [1, ${value}];`);
  if (code.op === "take" && isGuarded(body, code)) {
    lines.push("} else {");
    convertRow(body, code.table.index, "take", key, value);
  }
  lines.push("}");
  return value;
}

export function scanText(body: Body, code: Scan, args: readonly string[], isCursor = false): string {
  const [scan, order] = [constant(body.module, isCursor ? scanCursor : scanKeys), constant(body.module, code.order)];
  return doneAt(body, code.place, `${scan}(x, ${seen(body, code)}, ${order}, [${args.join(", ")}])`);
}

export function putRowText(body: Body, code: Put, keyText: string, valueText: string): string {
  const [row, key] = foundRow(body, code.place, seen(body, code), keyText);
  const value = isGuarded(body, code) ? doneAt(body, code.place, valueText) : valueText;
  convertRow(body, code.table.index, "put", key, value);
  return doneAt(body, code.place, `putRow(x, ${row}, ${key}, ${value}, ${constant(body.module, code.fault)})`);
}

function isGuarded({ module }: Body, { table }: Read | Put): boolean {
  return module.linked.ir.tables[table.index]?.guard !== undefined;
}

function seen({ module }: Body, { table }: Read | Scan | Put): string {
  return constant(module, tableOf(module.linked, table));
}
