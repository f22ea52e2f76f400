/**
 * Breaks the rules named in JUNO_BROKEN_RULES, so that a test can check whether chaos notices. It is loaded before a node's own modules
 * (`--import`), on each of its threads; the program itself does not know it.
 */
import { hash, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { registerHooks, stripTypeScriptTypes } from "node:module";
import { fileURLToPath } from "node:url";
// Nothing here may import the program: a module that has loaded cannot be changed.
import { type Mutant, mutated } from "../mutants/mutant.ts";
import { faultyRules } from "./faulty-rules.ts";

const rules: readonly Mutant[] = [
  {
    name: "repeats-taken",
    breaks: "leaders take a command again that is committed",
    file: "consensus/pacing/command-pool.ts",
    find: 'if (standingOf(client.committed, request) !== "fresh" || !mayEnter(id)) {',
    replace: "if (request < 0) {",
  },
  {
    name: "repeats-applied",
    breaks: "a command that is in the log twice takes effect twice",
    file: "actors/applier/apply-segment.ts",
    find: '      case "repeat":\n        tally(state.counters, "repeats");\n        queueResultAgain(client.results, request, digestAt(entries.leaves, row), unaskedBytesMax);\n        break;',
    replace:
      '      case "repeat":\n        state.io.machine.apply(payloadAt(entries, row), id, index);\n        queueResultAgain(client.results, request, digestAt(entries.leaves, row));\n        break;',
  },
  ...faultyRules,
];

const root = new URL("../../", import.meta.url);
const broken = new Map(
  (process.env.JUNO_BROKEN_RULES ?? "")
    .split(",")
    .flatMap((name) => rules.filter((rule) => rule.name === name))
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
