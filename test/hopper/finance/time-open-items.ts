/**
 * Compares the commands of examples/book and examples/holds with 100 and with 100,000 open items, in turns.
 * It measures the machine of contracts alone, without signatures or consensus.
 *
 * Usage: node test/hopper/finance/time-open-items.ts
 */
import { bookLoad, holdsLoad, type Load } from "./open-items.ts";

const steps = 200;

function measure({ commands, step }: Load): { readonly gas: number; readonly micros: number } {
  const before = process.cpuUsage();
  let gas = 0;
  for (let i = 0; i < steps; i++) gas += step();
  const { user, system } = process.cpuUsage(before);
  return { gas: gas / (steps * commands), micros: (user + system) / (steps * commands) };
}

function compare(name: string, load: (open: number) => Load): string {
  const loads = [load(100), load(100_000)];
  const runs = Array.from({ length: 100 }, () => loads.map(measure));
  const [few, many] = loads.map((_, i) => {
    const mean = (of: "gas" | "micros"): number =>
      runs.reduce((sum, run) => sum + (run[i]?.[of] ?? 0), 0) / runs.length;
    return `${mean("gas").toFixed(0)} gas and ${mean("micros").toFixed(1)} µs`;
  });
  return `a command of ${name}: ${few} with 100 open items, ${many} with 100,000\n`;
}

if (import.meta.main) process.stdout.write(compare("examples/book", bookLoad) + compare("examples/holds", holdsLoad));
