/** `juno hopper test`: runs the tests and laws of modules. */

import { commandLine } from "../../config/juno-command.ts";
import { untakenBranches } from "../../hopper/tools/branch-coverage.ts";
import type { LoadedModule } from "../../hopper/tools/load-modules.ts";
import { linesOf, positionAt } from "../../hopper/tools/places.ts";
import { showDiagnostics } from "../../hopper/tools/show-diagnostics.ts";
import { type TestedModule, testModule } from "../../hopper/tools/test-module.ts";
import { sha256 } from "../../pools/sha256.ts";
import { plural } from "../../wire/plural.ts";
import { type Context, hasColors } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { loadFiles, loadVersion } from "./load-file.ts";

export type HopperTestFlags = { readonly seed: number; readonly runs: number; readonly coverage: boolean };

export function hopperTest(this: Context, flags: HopperTestFlags, ...files: readonly string[]): void {
  const { stdout, stderr } = this.process;
  const count = { tests: 0, laws: 0, flaws: 0 };
  const loaded = loadFiles(this, files);
  for (const { module, imports } of loaded) {
    const tested = testModule(module, imports, { sha256, ...flags, loadVersion: (file) => loadVersion(module, file) });
    count.tests += tested.tests.length;
    count.laws += tested.laws.length;
    count.flaws += [...tested.tests, ...tested.laws, ...tested.searches].filter(
      ({ flaw }) => flaw !== undefined,
    ).length;
    stdout.write(`${showTested(module, tested, flags, hasColors(stdout))}\n`);
    if (flags.coverage) stdout.write(showCoverage(module, tested));
  }
  const { tests, laws, flaws } = count;
  if (loaded.length === 0) return;
  const verdict = flaws > 0 ? `${flaws} failed` : "all passed";
  stderr.write(`${plural(tests, "test")} in both evaluators, ${plural(laws, "law")}: ${verdict}\n`);
  if (flaws > 0) this.process.exitCode = exitCodes.failed;
}

function showTested(
  { file, text, module }: LoadedModule,
  { tests, laws, searches }: TestedModule,
  { seed, runs }: HopperTestFlags,
  color: boolean,
): string {
  const show = (message: string, span: { readonly start: number; readonly end: number }, hint?: string): string[] => {
    const about = { code: "test", message, span, related: [], ...(hint === undefined ? {} : { hint }) };
    return showDiagnostics(file, text, [about], { color })
      .split("\n")
      .map((line) => `    ${line}`);
  };
  const repeat = `to repeat it: ${commandLine("hopper", "test", file)} --seed ${seed} --runs ${runs}`;
  const lines = [`${file}: ${module.path}`];
  for (const { name, flaw, gasUsed } of tests) {
    lines.push(`  ${flaw === undefined ? "ok  " : "FAIL"}  ${name} (${gasUsed} gas)`);
    if (flaw !== undefined) lines.push(...show(flaw.message, flaw.place));
  }
  for (const [i, { name, flaw, runs: ran }] of laws.entries()) {
    lines.push(`  ${flaw === undefined ? "ok  " : "FAIL"}  law ${name} (${plural(ran, "run")})`);
    if (flaw === undefined) continue;
    const args = flaw.args.map(({ name: param, value }) => `${param} = ${value}`).join(", ");
    const span = module.laws[i]?.span ?? { start: 0, end: 0 };
    const message = args === "" ? flaw.message : `${flaw.message} for ${args}`;
    lines.push(...show(message, span, repeat));
  }
  for (const { name, calls, neverSucceeded, flaw } of searches) {
    lines.push(`  ${flaw === undefined ? "ok  " : "FAIL"}  invariants: ${name} (${plural(calls, "generated call")})`);
    if (flaw !== undefined)
      lines.push(...show(`${flaw.message} in the test below`, flaw.place, repeat), "", flaw.test, "");
    else if (neverSucceeded.length > 0)
      lines.push(`        no generated call of these succeeded: ${neverSucceeded.join(", ")}`);
  }
  return lines.join("\n");
}

function showCoverage({ file, text }: LoadedModule, { branches }: TestedModule): string {
  const lines = linesOf(text);
  const untaken = untakenBranches(branches).map(({ span, fault }) => {
    const { line, column } = positionAt(lines, span.start);
    const [code] = text.slice(span.start, span.end).split(/[\p{Cc}\p{Cf}]/u, 1);
    return `    ${file}:${line}:${column}: ${fault === null ? `never taken: ${code}` : `never fails with ${fault}`}\n`;
  });
  const taken = branches.filter(({ isTaken }) => isTaken).length;
  return `  branches taken: ${taken} of ${branches.length}\n${untaken.join("")}`;
}
