/** Collects the examples from the output of `--help`, and says which test file has to run them. */
import { execFileSync } from "node:child_process";
import type { Verb } from "../../../cli/verb-list.ts";
import { runJunoHere } from "../../cli/juno-here.ts";

/** Each topic has a test file of its name in this folder. */
export type Topic = "admins" | "bench" | "clusters" | "contracts" | "hopper" | "nodes" | "storage";

export const topics: Readonly<Record<Topic, readonly Verb[]>> = {
  admins: ["client", "admin", "keys", "change", "rules", "application", "publishers", "quota", "demo", "readonly"],
  bench: ["bench"],
  clusters: ["up", "down", "status", "repl", "send", "init", "found", "config", "export", "version"],
  contracts: ["new", "contract", "books", "deal", "entries", "mirror", "receipt", "verify"],
  hopper: ["hopper"],
  nodes: ["member"],
  storage: ["start", "gateway", "audit", "backup", "restore", "rejoin", "recover"],
};

/** Includes the examples that `juno --help` shows for these verbs. Throws if a verb or sub-verb has none. */
export async function examplesOf(verbs: readonly string[]): Promise<string[]> {
  const { stdout } = await runJunoHere(["--help"]);
  const first = labelledExamples(stdout).filter((line) => verbs.includes(line.split(" ")[1] ?? ""));
  const own = await Promise.all(verbs.map((verb) => examplesBelow([verb])));
  return [...new Set([...first, ...own.flat()])];
}

async function examplesBelow(path: readonly string[]): Promise<string[]> {
  const { stdout } = await runJunoHere([...path, "--help"]);
  const subVerbs = stdout.split("\nCOMMANDS\n")[1]?.match(/(?<=^ {2})\S+/gm) ?? [];
  // Unlike a synopsis, an example is followed by an indented explanation.
  const explained = stdout.match(/(?<=^ {2})juno .*(?=\n {4})/gm) ?? [];
  const below = await Promise.all(subVerbs.map((verb) => examplesBelow([...path, verb])));
  const all = [...explained.map((line) => line.trim()), ...labelledExamples(stdout), ...below.flat()];
  if (all.length === 0) throw new Error(`juno ${path.join(" ")} --help shows no example`);
  return all;
}

/** The lines of each block that begins with "Example:", without their explanations. */
export function labelledExamples(help: string): string[] {
  const blocks = help.match(/(?<=^Examples?:).*(\n +.+)*/gm) ?? [];
  return blocks.flatMap((block) => block.trim().split("\n")).map((line) => line.trim().replace(/ {2}.*/, ""));
}

/** The arguments that a shell passes to `juno`. */
export function argumentsOf(line: string): string[] {
  return execFileSync("sh", ["-c", `printf '%s\\0' ${line}`], { encoding: "utf8" })
    .split("\0")
    .slice(1, -1);
}
