/** Runs the commands of a page's `console` blocks, and compares their output with the page, where `…` stands for anything. */
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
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

/** Runs one command line, and returns its stdout followed by its stderr. It must exit with 0, or as in `# exits with 4`. */
export function run({ folder, env, adapt }: Reader, line: string): Promise<string> {
  const expected = Number(/ # .*exits with (\d+)/.exec(line)?.[1] ?? 0);
  const command = adapt(line.replace(/ +# [^'"]*$/, ""));
  return new Promise((resolve, reject) => {
    const child = execFile("sh", ["-c", command], { cwd: folder, env }, (_, stdout, stderr) => {
      if (child.exitCode === expected && !child.killed) resolve(stdout + stderr);
      else reject(new Error(`${command}: ended with ${child.exitCode ?? child.signalCode}\n${stdout}${stderr}`));
    });
    child.stdin?.end();
  });
}

/** `onStart` waits until a command with `&` is ready. A line that ends in a backslash continues on the next one. */
export async function follow(
  t: ExecutionContext,
  reader: Reader,
  blocks: readonly string[],
  onStart?: (command: string) => Promise<unknown>,
): Promise<void> {
  const steps = blocks.join("").split(/^\$ /m).slice(1);
  t.not(steps.length, 0);
  for (const step of steps) {
    const [command = "", ...lines] = step.trim().split(/(?<!\\)\n/);
    const [, variable] = /^export (\w+)=/.exec(command) ?? [];
    if (command.startsWith("cd ")) reader.folder = join(reader.folder, command.slice(3));
    else if (variable !== undefined) reader.env[variable] = await run(reader, `${command}; printf %s "$${variable}"`);
    else if (command.endsWith(" &")) {
      const options = { cwd: reader.folder, env: reader.env, stdio: "ignore" } as const;
      reader.running.push(spawn("sh", ["-c", `exec ${reader.adapt(command.slice(0, -2))}`], options));
      await onStart?.(command);
    } else {
      const output = await run(reader, command);
      for (const line of lines) {
        const pattern = line.replaceAll(/[^\w …]/g, "\\$&").replaceAll(/ ?… ?/g, ".*");
        t.regex(output, new RegExp(`^${pattern}$`, "m"), command);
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
