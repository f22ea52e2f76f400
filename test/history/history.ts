/** The long form of the history test: one run after the other, each with a new cluster and the next seed. */
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { runHistory, tallyOf } from "./run-history.ts";

const usage = `npm run history -- [--seed N] [--minutes M] [--seconds S] [--wave W] [--verbose]

  --seed N      the seed of the first run; default: 1
  --minutes M   start further runs for this long; default: one run
  --seconds S   how long the faults of one run last; default: 60
  --wave W      payments in each sendAll of each payer; default: 100
  --verbose     print each fault

The first run with a false statement ends it with code 1, and its files are kept.`;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

function refuse(reason: string): never {
  process.stderr.write(`${reason}\n\n${usage}\n`);
  process.exit(2);
}

function readFlags() {
  const [text, flag] = [{ type: "string" }, { type: "boolean" }] as const;
  try {
    return parseArgs({ options: { seed: text, minutes: text, seconds: text, wave: text, verbose: flag, help: flag } })
      .values;
  } catch (error) {
    return refuse(error instanceof Error ? error.message : `${error}`);
  }
}

const flags = readFlags();

function wholeNumber(name: "seed" | "minutes" | "seconds" | "wave", fallback: number, min: number): number {
  const value = Number(flags[name] ?? fallback);
  return Number.isInteger(value) && value >= min ? value : refuse(`--${name} must be a whole number from ${min} on`);
}

if (flags.help) {
  say(usage);
  process.exit(0);
}
// The processes of a run start faster with the tests' cache.
process.env.NODE_COMPILE_CACHE ??= fileURLToPath(new URL("../../node_modules/.cache/compiled", import.meta.url));
// An ordinary exit ends the run's processes, and removes its folder.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => process.exit(130));

const [untilMs, seconds] = [wholeNumber("minutes", 0, 0) * 60_000, wholeNumber("seconds", 60, 2)];
const waveSize = wholeNumber("wave", 100, 2);
const note = (line: string): void => {
  if (flags.verbose) say(`  [${(performance.now() / 1000).toFixed(1)}] ${line}`);
};
let seed = wholeNumber("seed", 1, 0);
do {
  const { flaws, log, history, kept } = await runHistory({ seed, lengthMs: seconds * 1000, waveSize }, note);
  say(
    `seed ${seed}: ${flaws.length === 0 ? "ok" : `${flaws.length} FLAWS`}; ${log.length} entries; ${tallyOf(history)}`,
  );
  if (flaws.length > 0) {
    for (const flaw of flaws.slice(0, 20)) say(`  ${flaw}`);
    say(`kept in ${kept}\nagain: npm run history -- --seed ${seed} --seconds ${seconds} --wave ${waveSize} --verbose`);
    process.exit(1);
  }
  seed++;
} while (performance.now() < untilMs);
