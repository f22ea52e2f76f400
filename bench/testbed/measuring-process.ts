/**
 * Runs a measurement in its own process, so that the process's CPU mask or network namespace applies to all that it starts. The job is
 * passed as JSON in the last argument, and the figures come back as JSON on standard output.
 */
import { spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { askToStop, launchedMark, listenToStopSignals } from "../../cluster/ops/launch/stop-signals.ts";

/** Ctrl-C may reach one of two processes this much later. */
const ctrlCMs = 1000;

type Reply<Figures> =
  { readonly ok: true; readonly figures: Figures } | { readonly ok: false; readonly reason: string };

/** Starts `program` with `args` and the job; rejects with the measurement's error, or if the signal aborts. */
export async function askProcess<Job, Figures>(
  [program, ...args]: readonly [string, ...string[]],
  job: Job,
  signal: AbortSignal,
): Promise<Figures> {
  signal.throwIfAborted();
  // The process stops when this pipe closes, as a node does.
  const child = spawn(program, [...args, JSON.stringify(job)], {
    stdio: ["pipe", "pipe", "inherit"],
    env: { ...process.env, ...launchedMark },
  });
  const stop = () => askToStop(child);
  signal.addEventListener("abort", stop, { once: true });
  const [text, endedBy] = await new Promise<[string, NodeJS.Signals | null]>((resolve, reject) => {
    let output = "";
    child.stdout.setEncoding("utf8").on("data", (piece: string) => {
      output += piece;
    });
    child.once("error", reject);
    child.once("close", (_, by) => resolve([output, by]));
  });
  signal.removeEventListener("abort", stop);
  // Ctrl-C goes to both processes. On a busy machine it may arrive here after the other one has ended.
  if (endedBy === "SIGINT") await sleep(ctrlCMs, undefined, { signal }).catch(() => undefined);
  signal.throwIfAborted();
  if (text === "") throw new Error("the measurement ended without an answer");
  // Printed by `answerJob` of this checkout.
  const reply = JSON.parse(text) as Reply<Figures>;
  if (!reply.ok) throw new Error(reply.reason);
  return reply.figures;
}

/** The measuring process's side: measures the job in the last argument and prints the reply. */
export async function answerJob<Job, Figures>(
  measure: (job: Job, signal: AbortSignal) => Promise<Figures>,
): Promise<void> {
  const signals = listenToStopSignals();
  let reply: Reply<Figures>;
  try {
    // Written by `askProcess` of this checkout.
    reply = { ok: true, figures: await measure(JSON.parse(process.argv[2] ?? "null") as Job, signals.stop) };
  } catch (error) {
    reply = { ok: false, reason: error instanceof Error ? error.message : String(error) };
  }
  signals.dispose();
  process.stdout.write(JSON.stringify(reply));
}
