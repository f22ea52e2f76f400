/** `juno hopper cost`: shows the gas that each command used in its module's tests. */

import { commandLine } from "../../config/juno-command.ts";
import { costTableHash, defaultRules } from "../../hopper/ir/rules.ts";
import { type CommandCost, costsOf } from "../../hopper/tools/costs.ts";
import { testModule } from "../../hopper/tools/test-module.ts";
import { sha256 } from "../../pools/sha256.ts";
import { plural } from "../../wire/plural.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { type OutputForm, renderItems } from "../print-data.ts";
import { showTable } from "../text-table.ts";
import { loadFiles, loadVersion } from "./load-file.ts";

export type HopperCostFlags = { readonly output: OutputForm };

export function hopperCost(this: Context, { output }: HopperCostFlags, ...files: readonly string[]): void {
  const loaded = loadFiles(this, files);
  const tested = loaded.map(({ module, imports }) => {
    const lineages = new Map([module, ...imports].map((one) => [one.module.hash, one.module.path]));
    const nameOf = (id: string): string =>
      id.replace(/^[0-9a-f]{64}\//, (hash) => `${lineages.get(hash.slice(0, -1))}.`);
    const { tests } = testModule(module, imports, {
      sha256,
      seed: 0,
      runs: 1,
      loadVersion: (file) => loadVersion(module, file),
    });
    return { file: module.file, costs: costsOf(tests, nameOf), failing: tests.filter((one) => one.flaw !== undefined) };
  });
  this.process.stdout.write(
    renderItems(
      output,
      tested.flatMap(({ costs }) => costs),
      asTable,
    ),
  );
  for (const { file, failing } of tested) {
    if (failing.length === 0) continue;
    fail(
      this,
      exitCodes.failed,
      `${plural(failing.length, "test")} of ${file} failed, so the costs are incomplete; see: ${commandLine("hopper", "test", file)}`,
    );
  }
  const silent = tested.filter(({ costs }) => costs.length === 0).map(({ file }) => file);
  if (silent.length > 0)
    this.process.stderr.write(`no costs for ${silent.join(", ")}: no test there calls a command\n`);
}

function asTable(costs: readonly CommandCost[]): string {
  const rows = costs.map(({ command, calls, faults, medianGas, worstGas, worstIn, tables }) => {
    const written = tables.map(({ table, rows: count, part }) => {
      return `${table} ${count} row${count === 1 ? "" : "s"} ${Math.round(100 * part)}%`;
    });
    return [command, calls, faults, medianGas, worstGas, written.join(", ") || "-", worstIn].map(String);
  });
  const head = [
    "command",
    "calls",
    "faults",
    "median gas",
    "worst gas",
    "rows written, share of the gas",
    "worst in test",
  ];
  const table = showTable([head, ...rows], [1, 2, 3, 4], Infinity);
  return `${table}cost table ${Buffer.from(costTableHash(sha256, defaultRules)).toString("hex")}`;
}
