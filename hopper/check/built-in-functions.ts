/** The functions of builtins.ts as entries for name lookup. */

import { checkerRules } from "../core/checker-rules.ts";
import { builtInSource } from "./builtins.ts";
import { readSignature } from "./declare.ts";
import { type FunctionEntry, startNames, type Value } from "./names.ts";
import { parseModule } from "./reader/parse.ts";
import { startReport } from "./report.ts";

let entries: readonly FunctionEntry[] | null = null;

export function builtInFunctions(): readonly FunctionEntry[] {
  entries ??= readEntries();
  return checkerRules() >= 4 ? entries : entries.slice(0, checkerRules() >= 3 ? countBeforeRules4 : countBeforeRules3);
}

const countBeforeRules3 = countBefore("evidence");
const countBeforeRules4 = countBefore("int");

function countBefore(name: string): number {
  return builtInSource.split("\nfn ").findIndex((line) => line.startsWith(`${name} `)) - 1;
}

export function isBuiltInSinceRules3(value: Value | undefined): boolean {
  return value?.kind === "function" && value.primitive !== null && value.ref.index >= countBeforeRules3;
}

function readEntries(): readonly FunctionEntry[] {
  const { tree, diagnostics } = parseModule(builtInSource);
  const report = startReport();
  const names = startNames({ path: "hopper", hash: "" }, []);
  const read = tree.declarations.flatMap((node, index): readonly FunctionEntry[] => {
    if (node.kind !== "function" || node.body.kind !== "text") return [];
    const signature = readSignature(names, report, node);
    const ref = { hash: "", index };
    return [{ kind: "function", name: node.name.name, form: "fn", ref, signature, primitive: node.body.value }];
  });
  if (diagnostics.length + report.found.length > 0) throw new Error("assert: the built-in signatures are well formed");
  return read;
}
