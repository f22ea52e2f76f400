/** Checks that the tests of all verbs of `juno bench` share. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { ExecutionContext } from "ava";
import type { RunFile } from "../../bench/data/run-file.ts";
import type { Row } from "../../bench/data/series.ts";
import { type BenchFolders, benchFolders, processesOf, runBenchHere } from "./bench-process.ts";
import { readRunFile, rowsOf } from "./bench-run-file.ts";

/** Runs a verb successfully, and checks that it prints the JSON that it writes. */
export async function measured(
  t: ExecutionContext,
  line: string,
  {
    folders = benchFolders(t),
    pictures,
    run = runBenchHere,
  }: {
    readonly folders?: BenchFolders;
    readonly pictures?: readonly string[];
    readonly run?: typeof runBenchHere;
  } = {},
): Promise<RunFile> {
  const [verb = "", ...flags] = line.split(" ");
  const { code, stdout, stderr } = await run(folders, [verb, ...flags, "--json", "--out", folders.out]);
  t.is(code, 0, stderr);
  const file = readRunFile(t, folders.out, verb, pictures ?? [verb]);
  t.deepEqual(JSON.parse(stdout), file);
  t.true(stderr.includes(join(folders.out, `${verb}.json`)), "says what it wrote");
  leftNothing(t, folders);
  return file;
}

export function leftNothing(t: ExecutionContext, folders: BenchFolders): void {
  t.deepEqual(readdirSync(folders.temporary), []);
  if (existsSync("/proc/self/environ")) t.deepEqual(processesOf(folders), []);
}

/** Values by x. */
export function valuesOf(rows: readonly Row[], metric: string, series?: string): [x: number | string, value: number][] {
  return rowsOf(rows, metric, series).map(({ x, value }) => [x, value]);
}

export function isNear(t: ExecutionContext, value: number, expected: number, of = 1e-9): void {
  t.true(Math.abs(value - expected) <= of * Math.abs(expected), `${value} is not ${expected}`);
}
