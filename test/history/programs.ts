/** The processes of a run besides the founding nodes: gateways, users, the mirror and a later node. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import type { Reaper } from "../chaos/reaper.ts";

export type Program = {
  readonly name: string;
  /** The arguments of Node for each start, counted from 0. */
  readonly argsOf: (life: number) => readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly reaper: Reaper;
  lives: number;
  output: string;
  running: { readonly child: ChildProcessWithoutNullStreams; readonly closed: Promise<unknown> } | undefined;
  isEnding: boolean;
  /** Says so if the program ended by itself, or with an error. */
  death: string | undefined;
};

export function programOf(parts: Pick<Program, "name" | "argsOf" | "env" | "reaper">): Program {
  return { ...parts, lives: 0, output: "", running: undefined, isEnding: false, death: undefined };
}

export function start(program: Program): void {
  if (program.running !== undefined) return;
  const child = spawn(process.execPath, program.argsOf(program.lives++), { env: { ...process.env, ...program.env } });
  program.reaper.watch(child);
  child.stdin.on("error", () => undefined);
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => (program.output += data));
  const closed = once(child, "close").then(([code, signal]) => {
    const lastWords = program.output.trimEnd().split("\n").slice(-3).join(" | ");
    if (!program.isEnding || code) program.death ??= `${program.name} ended with ${code ?? signal}: ${lastWords}`;
    program.output += `-- ended with ${code ?? signal}\n`;
    program.running = undefined;
  });
  Object.assign(program, { running: { child, closed }, isEnding: false });
}

/** Resolves when the process has ended. Without a signal, only its input ends. */
export async function end(program: Program, signal?: "SIGKILL" | "SIGTERM"): Promise<void> {
  const { running } = program;
  if (running === undefined) return;
  program.isEnding = true;
  if (signal === undefined) running.child.stdin.end();
  else running.child.kill(signal);
  running.child.kill("SIGCONT");
  await running.closed;
}
