/** The prompt's two measurements, `batch test:N` and `many test:N`: reads the line, and prints what client/flood.ts measured. */
import { type FloodReport, floodCommand, floodCountMax } from "../../client/flood.ts";
import { invalidAccounts, sourceTooSmall } from "../../state-machine/demo/texts.ts";

export type FloodRequest =
  | { readonly ok: true; readonly batched: boolean; readonly count: number }
  | { readonly ok: false; readonly reason: string };

/** Reads a line that begins with `batch` or `many`; undefined for any other line. */
export function parseFlood(line: string): FloodRequest | undefined {
  const words = /^\s*(batch|many)(?:\s+(.*?))?\s*$/.exec(line);
  if (words === null) return undefined;
  const [, kind = "", rest = ""] = words;
  const given = /^test\s*:\s*(.*)$/.exec(rest)?.[1];
  if (given === undefined) return { ok: false, reason: `write ${kind} test:N, for example ${kind} test:1000` };
  const count = /^\d{1,15}$/.test(given) ? Number(given) : 0;
  if (count >= 1 && count <= floodCountMax) return { ok: true, batched: kind === "batch", count };
  const shown = given === "" ? "missing" : JSON.stringify(given);
  return { ok: false, reason: `N must be a whole number from 1 to ${floodCountMax}; is ${shown}` };
}

export function floodTitle({ batched, count }: { readonly batched: boolean; readonly count: number }): string {
  return `Sending ${count} '${floodCommand}' transactions ${batched ? "batched" : "individually"}`;
}

/** The line that the original Juno printed, then further figures. */
export function floodLines({ count, seconds, p50Ms, p99Ms, failed, firstFailure }: FloodReport): string[] {
  const perSecond = Math.ceil(count / seconds);
  const lines = [
    `Completed in ${seconds.toFixed(6)}sec (${perSecond} per sec)`,
    `Latency p50 ${p50Ms.toFixed(1)} ms, p99 ${p99Ms.toFixed(1)} ms, from send to f+1 equal answers`,
  ];
  if (failed > 0) lines.push(`${failed} of ${count} commands were refused, the first with: ${firstFailure}`);
  const fill = `AdjustAccount Acct1 ${Math.max(count, 100_000)}%1`;
  if (firstFailure === invalidAccounts("Acct1", "Acct2"))
    lines.push(`To create and fill the accounts, enter "CreateAccount Acct1", "CreateAccount Acct2" and "${fill}".`);
  if (firstFailure === sourceTooSmall) lines.push(`Acct1 holds too little. To fill it, enter "${fill}".`);
  return lines;
}
