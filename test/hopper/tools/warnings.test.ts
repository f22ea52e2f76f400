/** The tools warn of spellings that mislead, refuse none of them unasked, and never format a warning away. */
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { junoEntry } from "../../../bench/data/installation.ts";
import { sourceFinder } from "../../../client/find-source.ts";
import { analyse } from "../../../hopper/tools/analysis.ts";
import { formatModule } from "../../../hopper/tools/format-module.ts";
import { runJunoHere } from "../../cli/juno-here.ts";
import { temporaryFolder } from "../../cli/juno-process.ts";
import fc from "../../properties.ts";
import { seededRuns } from "../../search-size.ts";
import { check } from "../check/modules.ts";
import { hopFiles } from "./hop-files.ts";

const head = `module a
event Told { n : Nat }
table stock : Nat => Nat
proc mark (n : Nat) -> () = put stock[n] = n
command go (c : Bool, n : Nat, xs : List(Nat)) =`;

/** A body that starts with a blank stands on the line of its command. */
const sourceOf = (body: string): string =>
  `${head}${body.startsWith(" ") ? body : `\n${body}`.replaceAll("\n", "\n  ")}\n`;

function codesOf(text: string, file = "a.hop"): readonly string[] {
  const { diagnostics, warnings } = analyse({ file, text }, sourceFinder());
  return [...diagnostics, ...warnings].map(({ code }) => code);
}

function fileWith(t: ExecutionContext, text: string): string {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const file = join(folder.path, "a.hop");
  writeFileSync(file, text);
  return file;
}

const sum = "let total = 0\nfor x in xs {\n  let total = total + x\n}\ntotal";
const underThen = " if c\n  then mark(1)\n       mark(2)";
const withTab = " mark(0)\n    if c then mark(1)\n\t\t\t\tmark(2)";
const warned = {
  "lost-update": [
    sum,
    "let left = 5\nfor x in xs {\n  let left = left - x\n  mark(x)\n}",
    "let price = 100\nif c then {\n  let price = price - 10\n}\nprice",
    "for x in xs {\n  let n = n - x\n  require n > 0 else Spent\n}",
    "if c then {\n  let n = 90\n  mark(n)\n}\nemit Told { n }",
    "for x in xs, total = 0 {\n  if c then { let (total, _) = (total + x, 1) }\n  total\n}",
    "match xs {\n  [x] => { let n = x }\n  _ => ()\n}\nn",
  ],
  "second-line": [
    underThen,
    " if c\n  then mark(1) else mark(2)\n    mark(3)",
    " if c &&\n  n > 0 then mark(1)\n    mark(2)",
  ],
  tabs: [withTab, " if c then\n        mark(1)\n\tmark(2)"],
};

for (const [code, bodies] of Object.entries(warned)) {
  for (const body of bodies) {
    test(`a warning, and no refusal: ${JSON.stringify(body)}`, (t) => {
      t.deepEqual(codesOf(sourceOf(body)), [code]);
      t.true(check(sourceOf(body)).ok);
    });
  }
}

test("code that means what it says gets no warning", (t) => {
  for (const body of [
    "let n = n + 1\nlet n = n * 2\nn",
    "for x in xs, total = 0 {\n  let total = total + x\n  total\n}",
    "for x in xs {\n  let x = x + 1\n  mark(x)\n}",
    "if c then {\n  let n = n + 1\n  emit Told { n }\n} else mark(n)\nmark(0)",
    "let m = {\n  let n = n + 1\n  n * n\n}\nm + n",
    "let n = for x in xs, n = n { n + x }\nlet n = if c then 1 else n\nn",
    " if c\n  then mark(1)\n  mark(2)",
    " mark(0)\n\tmark(1)\n  -- a comment\n\tmark(2)",
  ])
    for (const end of ["\n", "\r\n"]) t.deepEqual(codesOf(sourceOf(body).replaceAll("\n", end)), [], body);
  for (const { file, text } of hopFiles())
    if (/^hopper\/(std|examples)/.test(file)) t.deepEqual(codesOf(text, file), [], file);
});

test("check refuses a lost update; the prompt warns, and the module keeps its meaning", async (t) => {
  const file = fileWith(t, sourceOf(sum));
  for (const flags of [[], ["--rules", "5"]]) {
    const { code, stderr } = await runJunoHere(["hopper", "check", file, ...flags]);
    t.is(code, 1);
    t.regex(stderr, /a\.hop:8:9: error: this `let` does not change the `total`/);
  }
  const input =
    "go(true, 0, [1, 2, 3])\nget stock[1] or 12 * 15\ncommand f (n : Nat) = if n > 0 then { let n = 0 }\n1\n";
  const { status, stdout, stderr } = spawnSync(process.execPath, [junoEntry(), "hopper", "repl", file], {
    input,
    encoding: "utf8",
  });
  t.is(status, 0, stdout);
  t.regex(stdout, /^0\b.*^180\b.*^defined/ms);
  t.deepEqual(stderr.match(/\[[a-z-]+\]$/gm), ["[lost-update]", "[long-default]", "[lost-update]"]);
});

test("fmt leaves a misleading file alone, names the place, and goes on with the next file", async (t) => {
  for (const [body, place] of [
    ["let price = 100\n  - n", "7:5"],
    ["if c then\n  mark(1)\nelse\n  mark(2)\n  mark(3)", "10:5"],
    ["if c then\n  mark(1)\n  mark(2)", "8:5"],
    [underThen, "7:8"],
    [withTab, "7:1"],
    [" mark(1)\n\n\n-n", "8:1"],
  ] as const) {
    const file = fileWith(t, sourceOf(body));
    const next = fileWith(t, sourceOf("n+1"));
    const { code, stderr } = await runJunoHere(["hopper", "fmt", file, next]);
    t.true(stderr.includes(`${file}:${place}: `), stderr);
    t.deepEqual([code, readFileSync(file, "utf8"), readFileSync(next, "utf8")], [1, sourceOf(body), sourceOf("n + 1")]);
  }
});

test("fmt formats a module that is indented by tabs and aligned by spaces", async (t) => {
  const aligned = `${head}\n\tlet m = [n,\n\t         n + 1]\n\tif c then\n\t\tmark(1 +\n\t\t     size(m))\n\tmark(2)\n`;
  for (const text of [aligned, aligned.replaceAll("\n", "\r\n")]) {
    const file = fileWith(t, text);
    t.deepEqual(codesOf(text), []);
    t.like(await runJunoHere(["hopper", "fmt", file]), { code: 0, stderr: "" });
    t.is(readFileSync(file, "utf8"), formatModule(text) ?? "");
  }
  const next = sourceOf(withTab).replace(head, "command other (c : Bool) =");
  const { warnings } = analyse({ file: "a.hop", text: aligned + next }, sourceFinder());
  t.like(warnings, [{ code: "tabs", span: { start: aligned.length + next.indexOf("\t") } }]);
});

test("the JSON of check has warnings as mistakes, except the spellings that the given rules accept", async (t) => {
  const itemOf = async (body: string, ...flags: string[]) =>
    JSON.parse((await runJunoHere(["hopper", "check", "-o", "json", fileWith(t, sourceOf(body)), ...flags])).stdout)[0];
  t.like(await itemOf("get stock[0] or 0 + n"), { ok: false, mistakes: [{ code: "long-default", line: 6 }] });
  t.like(await itemOf(sum), { ok: false, mistakes: [{ code: "lost-update" }] });
  t.like(await itemOf("get stock[0] or 0 + n", "--rules", "5"), {
    ok: true,
    warnings: [{ code: "long-default", line: 6, isRefused: true }],
  });
  t.deepEqual(Object.keys(await itemOf("n")), ["file", "ok", "path", "hash", "rules"]);
});

test("however a module is indented, fmt keeps its errors and warnings, adds none, and otherwise formats it", async (t) => {
  // Each `~` becomes a blank or a new line.
  const statement = fc.constantFrom(
    "mark(1)",
    "if c~then~mark(1)",
    "if c~then~put stock[0] = 1~else~mark(2)",
    "if c then~if n > 0 then mark(1)~else~put stock[0] = 1",
    "if c then {~mark(1)~}~else mark(2)",
    "for x in xs {~let n = n + x~}",
    "let m =~get stock[0] or 1 +~n",
  );
  const gaps = fc.array(fc.constantFrom(" ", " ", "\n  ", "\n  ", "\n    ", "\n       ", "\n", "\n\t"), {
    minLength: 1,
    maxLength: 6,
  });
  const last = fc.constantFrom("mark(3)", "mark(3)", "- n", "-n");
  const file = fileWith(t, "");
  const seen = { formatted: 0, protected: 0 };
  const holds = fc.property(
    fc.array(statement, { minLength: 1, maxLength: 2 }),
    last,
    gaps,
    async (first, end, gap) => {
      let count = 0;
      const body = `~${[...first, end].join(";")}`.replaceAll(/[~;]/g, (mark) => {
        const next = gap[count++ % gap.length] ?? "";
        return mark === ";" && next === " " ? "\n  " : next;
      });
      const text = `${head}${body}\n`;
      writeFileSync(file, text);
      const { code } = await runJunoHere(["hopper", "fmt", file]);
      const after = readFileSync(file, "utf8");
      const before = codesOf(text);
      t.deepEqual(new Set(codesOf(after)), new Set(before), text);
      const isSound = before.length === 0 && codesOf(formatModule(text) ?? "").length === 0;
      t.is(after, code === 0 || isSound ? formatModule(text) : text);
      if (code === 0) seen.formatted++;
      else if (codesOf(formatModule(text) ?? "").length === 0) seen.protected++;
    },
  );
  await fc.assert(holds, { ...seededRuns(200), endOnFailure: true });
  t.true(seen.formatted > 0 && seen.protected > 0);
});
