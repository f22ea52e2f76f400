/** Runs the commands of a page's `console` blocks, and compares their output with the page, where `…` stands for anything. */
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { ExecutionContext } from "ava";

export type Reader = {
  folder: string;
  readonly env: NodeJS.ProcessEnv;
  /** Adds what a test needs and a person does not, such as free ports. */
  readonly adapt: (command: string) => string;
  /** Commands with `&`. */
  readonly running: ChildProcess[];
};

/** The blocks of a language under a heading, or on the whole page. */
export function blocksOf(page: string, language: string, heading?: string): string[] {
  const text = readFileSync(page, "utf8");
  const section = heading === undefined ? text : text.split(/^##+ /m).find((one) => one.startsWith(`${heading}\n`));
  return [...(section ?? "").matchAll(/^```(\w*)\n(.*?)^```/gms)].flatMap(([, of, code = ""]) =>
    of === language ? code : [],
  );
}

/** `onStart` waits until a command with `&` is ready. */
export async function follow(
  t: ExecutionContext,
  reader: Reader,
  blocks: readonly string[],
  onStart?: () => Promise<unknown>,
): Promise<void> {
  t.not(blocks.length, 0);
  for (const step of blocks.join("").split(/^\$ /m).slice(1)) {
    const [command = "", ...lines] = step.trim().split("\n");
    const options = { cwd: reader.folder, env: reader.env };
    if (command.startsWith("cd ")) reader.folder = join(reader.folder, command.slice(3));
    else if (command.endsWith(" &")) {
      reader.running.push(
        spawn("sh", ["-c", `exec ${reader.adapt(command.slice(0, -2))}`], { ...options, stdio: "ignore" }),
      );
      await onStart?.();
    } else {
      const { stdout, stderr } = await promisify(execFile)("sh", ["-c", reader.adapt(command)], {
        ...options,
        timeout: 120_000,
      });
      for (const line of lines) {
        const pattern = line.replaceAll(/[^\w …]/g, "\\$&").replaceAll(/ ?… ?/g, ".*");
        t.regex(stdout + stderr, new RegExp(`^${pattern}$`, "m"), command);
      }
    }
  }
}

/** Ends the commands with `&`, the last one first; returns their exit codes in that order. */
export async function stopAll({ running }: Reader): Promise<(number | null)[]> {
  const codes = [];
  for (const child of running.splice(0).reverse()) {
    if (child.kill("SIGTERM")) await once(child, "exit");
    codes.push(child.exitCode);
  }
  return codes;
}
