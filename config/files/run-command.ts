/** Runs a command that the operator has named, for a passphrase or a signature. */
import { type SpawnSyncReturns, spawn, spawnSync } from "node:child_process";
import type { Checked } from "../../wire/types.ts";
import { because } from "./because.ts";

/** Enough for a person to enter a PIN. */
const commandMsMax = 60_000;
const settings = { shell: true, timeout: commandMsMax, killSignal: "SIGKILL" } as const;

/** Returns what it prints. That may be a secret, so no reason shows it; the command's own errors go to our stderr. */
export function runCommand(command: string, options: { cwd?: string; input?: Uint8Array } = {}): Checked<Buffer> {
  return resultOf(spawnSync(command, { ...options, ...settings, stdio: ["pipe", "pipe", "inherit"] }));
}

/** The same without blocking the thread. */
export function runInBackground(command: string, cwd: string): Promise<Checked<Buffer>> {
  return new Promise((resolve) => {
    const child = spawn(command, { cwd, ...settings, stdio: ["ignore", "pipe", "inherit"] });
    const pieces: Buffer[] = [];
    child.stdout?.on("data", (piece) => pieces.push(piece));
    // The children of a killed shell may keep its output open.
    child.on("exit", (status) => status === null && child.stdout?.destroy());
    child.on("error", (error) => resolve({ ok: false, reason: `failed: ${because(error)}` }));
    child.on("close", (status, signal) => resolve(resultOf({ status, signal, stdout: Buffer.concat(pieces) })));
  });
}

function resultOf({
  error,
  status,
  signal,
  stdout,
}: Omit<SpawnSyncReturns<Buffer>, "pid" | "output" | "stderr">): Checked<Buffer> {
  if (status === 0) return { ok: true, value: stdout };
  if (status !== null) return { ok: false, reason: `ended with exit code ${status}` };
  if (error !== undefined && "code" in error && error.code === "ETIMEDOUT")
    return { ok: false, reason: `did not end within ${commandMsMax / 1000} s` };
  return { ok: false, reason: error === undefined ? `was ended by ${signal}` : `failed: ${because(error)}` };
}
