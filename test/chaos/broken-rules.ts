/**
 * Breaks the rules named in JUNO_BROKEN_RULES, so that a test can check whether chaos notices. It is loaded before a node's own modules
 * (`--import`), on each of its threads; the program itself does not know it.
 */
import { hash, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { registerHooks, stripTypeScriptTypes } from "node:module";
import { fileURLToPath } from "node:url";
// Nothing here may import the program: a module that has loaded cannot be changed.
import { mutated } from "../mutants/mutant.ts";
import { faultyRules } from "./faulty-rules.ts";

const root = new URL("../../", import.meta.url);
const broken = new Map(
  (process.env.JUNO_BROKEN_RULES ?? "")
    .split(",")
    .flatMap((name) => faultyRules.filter((rule) => rule.name === name))
    .map((rule) => [fileURLToPath(new URL(rule.file, root)), rule]),
);

/** The type stripper takes half a second to load, in each thread: the first one leaves its result for the others. */
function javaScriptOf(source: string): string {
  const file = new URL(`node_modules/.cache/broken-${hash("sha256", source)}.js`, root);
  if (!existsSync(file)) {
    const draft = new URL(`${file}.${randomUUID()}`);
    mkdirSync(new URL(".", file), { recursive: true });
    writeFileSync(draft, stripTypeScriptTypes(source));
    renameSync(draft, file);
  }
  return readFileSync(file, "utf8");
}

process.env.TEST_UNBUNDLED = "1";
registerHooks({
  load: (url, context, next) => {
    const result = next(url, context);
    const rule = url.startsWith(root.href) ? broken.get(fileURLToPath(url)) : undefined;
    return rule === undefined
      ? result
      : { format: "module", source: javaScriptOf(mutated(rule, String(result.source))), shortCircuit: true };
  },
});
