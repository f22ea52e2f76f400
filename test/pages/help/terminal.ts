/**
 * Runs the examples of one topic in a temporary folder. Each example is a serial test, so one run shows all failures.
 * The file fails unless its examples are exactly those that `--help` shows.
 *
 *     cover("clusters");
 *     given("a cluster", "juno up -n 1 --detach");
 *     example("juno status", /leader/);
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { runJunoHere } from "../../cli/juno-here.ts";
import { eventually } from "../../eventually.ts";
import { stopAll } from "../../package/follow-page.ts";
import { type CheckoutReader, dismiss, newReader } from "../reader.ts";
import { argumentsOf, examplesOf, type Topic, topics } from "./examples.ts";

type Options = {
  /** Values for placeholders, and for paths and ports that a test must not use. */
  readonly fill?: () => Readonly<Record<string, string>>;
  /** A further command, which shows the effect. The pattern then applies to its output. */
  readonly effect?: string;
  readonly input?: string;
  /** It runs until it is stopped, so the test only waits for the pattern. */
  readonly keepsRunning?: true;
};

type Started = { readonly child: ChildProcessWithoutNullStreams; output: string };

const checkout = join(import.meta.dirname, "../../..");
/** These need a shell, a standard input, or the reader's environment. All other lines run in this process, which is faster. */
const needsProcess = /^(?!juno )|^juno (up|repl|hopper repl)\b| [<>] /;
const covered = new Set<string>();

export const reader: CheckoutReader = newReader();

/** `exceptions` are the examples that the file does not run. */
export function cover(topic: Topic, exceptions: readonly string[] = []): void {
  test.before(() => process.chdir(reader.folder));
  test.after.always(() => {
    process.chdir(checkout);
    return dismiss(reader);
  });
  test.serial("this file has exactly the examples that --help shows", async (t) => {
    t.deepEqual([...covered, ...exceptions].sort(), (await examplesOf(topics[topic])).sort());
  });
}

/** Declares a test: the line exits with 0, and prints the pattern. */
export function example(line: string, pattern: RegExp, { fill, effect, input, keepsRunning }: Options = {}): void {
  covered.add(line);
  test.serial(line, async (t) => {
    const filled = Object.entries(fill?.() ?? {}).reduce((text, [from, to]) => text.replace(from, () => to), line);
    const output = await (keepsRunning ? start(filled, pattern, input) : run(filled, 0, input));
    t.regex(effect === undefined ? output : await run(effect), pattern);
  });
}

/** Declares the commands and functions that prepare the next examples. */
export function given(what: string, ...steps: readonly (string | (() => unknown))[]): void {
  test.serial(`given ${what}`, async (t) => {
    await t.notThrowsAsync(async () => {
      for (const step of steps) await (typeof step === "string" ? run(step) : step());
    });
  });
}

/** Returns stdout and stderr; throws at another exit code. */
export async function run(line: string, expected = 0, input = ""): Promise<string> {
  const { code, output } = await (needsProcess.test(line) ? runInShell(line, input) : runInProcess(line));
  if (code !== expected) throw new Error(`${line} exited with ${code}:\n${output}`);
  return output;
}

async function runInProcess(line: string) {
  const { code, stdout, stderr } = await runJunoHere(argumentsOf(reader.adapt(line)));
  return { code, output: stdout + stderr };
}

async function runInShell(line: string, input: string) {
  const started = spawnLine(line);
  started.child.stdin.end(input);
  const [code] = await once(started.child, "close");
  return { code, output: started.output };
}

/** Leaves the command running, and returns its output once that has the pattern. */
export async function start(line: string, pattern: RegExp, input = ""): Promise<string> {
  const started = spawnLine(line);
  started.child.stdin.write(input);
  const isOver = async () => pattern.test(started.output) || started.child.exitCode !== null || undefined;
  await eventually(`${pattern} from ${line}`, isOver);
  if (started.child.exitCode !== null) throw new Error(`${line} has ended:\n${started.output}`);
  return started.output;
}

function spawnLine(line: string): Started {
  const child = spawn("sh", ["-c", `exec ${reader.adapt(line)}`], { env: reader.env });
  reader.running.push(child);
  const started = { child, output: "" };
  // A command may end without reading its input.
  child.stdin.on("error", () => undefined);
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => {
      started.output += text;
    });
  return started;
}

export function startNode(name: string): Promise<string> {
  return start(`juno start --config juno-data/${name}/config.toml`, /listening/);
}

/** Stops the running commands, and continues in an empty folder. */
export async function startOver(): Promise<void> {
  await stopAll(reader);
  reader.folder = mkdtempSync(join(reader.root, "home-"));
  process.chdir(reader.folder);
}

export function copyFromCheckout(path: string, to: string): void {
  cpSync(join(checkout, path), to);
}
