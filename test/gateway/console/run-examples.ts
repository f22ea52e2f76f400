/** Runs the examples of a page as its readers do: each as a file, in the order of the page. */
import { spawn, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

const root = fileURLToPath(new URL("../../..", import.meta.url));

/** How to run an example of each language: the file's name, and the command. */
const languages: Readonly<Record<string, readonly [string, ...string[]]>> = {
  sh: ["example.sh", "bash", "-e"],
  python: ["example.py", "python3"],
  go: ["example.go", "go", "run"],
  js: ["example.mjs", process.execPath],
};

export type Example = { readonly text: string; readonly code: number | null; readonly output: string };

/** Skips languages that are not installed, and passes their names to `onMissing`. */
export async function runExamples(
  page: string,
  gateway: string,
  folder: string,
  onMissing: (command: string) => void,
): Promise<Example[]> {
  const sdk = pathToFileURL(join(root, "sdk/index.ts")).href;
  const ran: Example[] = [];
  for (const [, language = "", text = ""] of readFileSync(join(root, page), "utf8").matchAll(
    /^```(\w+)\n(.*?)^```$/gms,
  )) {
    const [name, command, ...flags] = languages[language] ?? [];
    if (name === undefined || command === undefined) continue;
    if (spawnSync(command, ["--version"]).error !== undefined) {
      onMissing(command);
      continue;
    }
    const file = join(folder, name);
    writeFileSync(file, text.replaceAll("localhost:10300", new URL(gateway).host).replace("juno-bft/http", sdk));
    ran.push({ text, ...(await run(folder, command, [...flags, file], text.includes("events"))) });
  }
  return ran;
}

/** A program that follows the log never ends: it is stopped after its first entry, and counts as ended well. */
function run(
  folder: string,
  command: string,
  args: readonly string[],
  isEndless: boolean,
): Promise<Omit<Example, "text">> {
  return new Promise((resolve) => {
    // A process group of its own, since a shell's children outlive it.
    const child = spawn(command, args, { cwd: folder, detached: true, stdio: ["ignore", "pipe", "pipe"] });
    let output = "";
    let isStopped = false;
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (data) => {
        output += data;
        if (!isEndless || isStopped || !/CreateAccount/.test(output) || child.pid === undefined) return;
        isStopped = true;
        process.kill(-child.pid, "SIGKILL");
      });
    }
    child.on("close", (code) => resolve({ code: isStopped ? 0 : code, output }));
  });
}
