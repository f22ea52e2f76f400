/** Runs a command that the operator has named, for a passphrase or a signature. */
import { spawnSync } from "node:child_process";
import type { Checked } from "../../wire/types.ts";
import { because } from "./because.ts";

/** Enough for a person to enter a PIN. */
const commandMsMax = 60_000;

/** Returns what it prints. That may be a secret, so no reason shows it; the command's own errors go to our stderr. */
export function runCommand(command: string, options: { cwd?: string; input?: Uint8Array } = {}): Checked<Buffer> {
  const { error, status, signal, stdout } = spawnSync(command, {
    ...options,
    shell: true,
    stdio: ["pipe", "pipe", "inherit"],
    timeout: commandMsMax,
    killSignal: "SIGKILL",
  });
  if (status === 0) return { ok: true, value: stdout };
  if (status !== null) return { ok: false, reason: `ended with exit code ${status}` };
  if (error !== undefined && "code" in error && error.code === "ETIMEDOUT")
    return { ok: false, reason: `did not end within ${commandMsMax / 1000} s` };
  return { ok: false, reason: error === undefined ? `was ended by ${signal}` : `failed: ${because(error)}` };
}
