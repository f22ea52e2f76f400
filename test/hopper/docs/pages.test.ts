/** The pages about Hopper show what is true. */
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { sourceFinder } from "../../../client/find-source.ts";
import { builtInSource } from "../../../hopper/check/builtins.ts";
import { kindNames, mayCopy, mayStore, readKind } from "../../../hopper/core/kind.ts";
import { costTable, limits } from "../../../hopper/ir/cost-table.ts";
import { faultNumbers } from "../../../hopper/run/fault.ts";
import { formatModule } from "../../../hopper/tools/format-module.ts";
import { createLibrary, loadModule } from "../../../hopper/tools/load-modules.ts";
import { showDiagnostics } from "../../../hopper/tools/show-diagnostics.ts";
import { testModule } from "../../../hopper/tools/test-module.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { runJunoHere } from "../../cli/juno-here.ts";
import { runJuno, temporaryFolder } from "../../cli/juno-process.ts";

// docs/hopper/tutorial.md, followed step by step as a reader would: its modules are written, its commands run, its prints compared.

const page = readFileSync(new URL("../../../docs/hopper/tutorial.md", import.meta.url), "utf8");
const blocks = [...page.matchAll(/^```(hopper refused|hopper|console|message)\n([\s\S]*?)^```$/gm)].map(
  ([, kind = "", text = ""]) => ({ kind, text }),
);
const wrongFile = "wrong.hop";
const prompt = "hopper> ";

/** Words as a shell has them, with single quotes only. */
const wordsOf = (line: string): string[] =>
  [...line.matchAll(/'([^']*)'|(\S+)/g)].map(([, quoted, plain]) => quoted ?? plain ?? "");

/** Gas may change, so it is left out where prints are compared; a table of costs is little else than gas. */
const withoutGas = (text: string): string =>
  text.includes("median gas")
    ? text.replaceAll(/\d+%?/g, "_").replaceAll(/ +/g, " ").trimEnd()
    : text.replaceAll(/\b\d+ gas\b/g, "_ gas").trimEnd();

/** A `hopper` block is a file, `console` has commands with their output, and `message` is the output for the refused block before it. */
test("the tutorial's commands print what it shows", async (t) => {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const juno = async (words: readonly string[], input: string): Promise<string> => {
    const inFolder = words.map((word) => (word.endsWith(".hop") ? join(folder.path, word) : word));
    const history = ["--history", join(folder.path, "history")];
    const { stdout, stderr } = await (words[1] === "repl"
      ? runJuno([...inFolder, ...history], { input })
      : runJunoHere(inFolder));
    return (stdout + stderr).replaceAll(`${folder.path}/`, "");
  };
  for (const { kind, text } of blocks) {
    if (kind === "hopper") {
      const name = /^module (?:\w+\/)*(\w+)/.exec(text)?.[1] ?? "";
      const earlier = /\bfrom "([\w-]+\.hop)"/.exec(text)?.[1];
      if (earlier !== undefined) copyFileSync(join(folder.path, `${name}.hop`), join(folder.path, earlier));
      writeFileSync(join(folder.path, `${name}.hop`), text);
    } else if (kind === "hopper refused") writeFileSync(join(folder.path, wrongFile), text);
    else if (kind === "message") {
      t.is(withoutGas(await juno(["hopper", "check", wrongFile], "")), withoutGas(text));
    } else {
      for (const step of text.split(/^\$ juno /m).slice(1)) {
        const [command = "", ...shown] = step.trimEnd().split("\n");
        const input = shown.filter((line) => line.startsWith(prompt)).map((line) => `${line.slice(prompt.length)}\n`);
        const printed = await juno(wordsOf(command), input.join(""));
        t.is(withoutGas(printed), withoutGas(shown.join("\n")), command);
      }
    }
  }
  const kinds = new Set(blocks.map(({ kind }) => kind));
  t.deepEqual([...kinds].toSorted(), ["console", "hopper", "hopper refused", "message"]);
});

// docs/hopper/reference.md, tools.md and std.md: their modules are right, and their tables are those of the code.

const pageOf = (name: string): string => readFileSync(new URL(`../../../docs/hopper/${name}`, import.meta.url), "utf8");
const reference = pageOf("reference.md");

/** The cells of the table below this head, without code marks. */
function tableBelow(head: string): string[][] {
  const [, rest = ""] = reference.split(`${head}\n`);
  const rows = /^\|[-|]+\|\n((?:\|.*\|\n)*)/.exec(rest)?.[1] ?? "";
  return rows
    .split("\n")
    .filter(Boolean)
    .map((row) =>
      row
        .slice(1, -1)
        .split(" | ")
        .map((cell) => cell.trim().replaceAll("`", "")),
    );
}

const numbered = (entries: Readonly<Record<string, number>>): string[][] =>
  Object.entries(entries).map(([name, value]) => [name, value.toLocaleString("en-US")]);

test("its built-in functions are those of the checker", (t) => {
  const known = Array.from(builtInSource.matchAll(/^fn (\w+) (.*?) = "/gm), ([, name, signature]) => [name, signature]);
  t.true(known.length > 30);
  t.deepEqual(tableBelow("| name | signature |"), known);
});

test("its costs, limits and faults are those of the machine", (t) => {
  const firstTwo = (head: string) => tableBelow(head).map((row) => row.slice(0, 2));
  t.deepEqual(firstTwo("| entry | gas | |"), numbered(costTable));
  t.deepEqual(firstTwo("| limit | value | on |"), numbered(limits));
  t.deepEqual(
    firstTwo("| no. | kind | when |"),
    Object.entries(faultNumbers).map(([kind, number]) => [String(number), kind]),
  );
});

test("its kinds are those of the checker", (t) => {
  const yes = (does: boolean): string => (does ? "yes" : "no");
  const known = kindNames.map((name) => {
    const kind = readKind(name) ?? 0;
    return [name, yes(mayCopy(kind)), yes(mayStore(kind))];
  });
  t.deepEqual(tableBelow("| kind | copied and dropped | stored and sent |"), known);
});

for (const name of ["reference.md", "tools.md", "std.md"]) {
  const blocks = Array.from(pageOf(name).matchAll(/^```hopper\n([\s\S]*?)^```/gm), ([, text = ""]) => text);
  test(`${name} has modules`, (t) => t.true(blocks.length > 0));
  for (const [i, text] of blocks.entries()) {
    test(`${name}, block ${i + 1} checks, its tests hold, and it is laid out as fmt does`, (t) => {
      const loaded = loadModule(createLibrary(sourceFinder()), { file: name, text });
      if (!loaded.ok)
        return t.fail(loaded.broken.map((one) => showDiagnostics(one.file, one.text, one.diagnostics)).join("\n"));
      const { tests, laws } = testModule(loaded.module, loaded.imports, { sha256, seed: 1, runs: 50 });
      t.true(tests.length > 0);
      for (const { flaw } of [...tests, ...laws]) t.is(flaw, undefined);
      t.is(formatModule(text), text);
    });
  }
}
