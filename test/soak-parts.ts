/** The long searches of a soak. Add each new one here. */
import { globSync, readFileSync } from "node:fs";

const root = new URL("..", import.meta.url);

/** Test files whose searches follow JUNO_SEED. */
function filesWithSearches(): string[] {
  const hasSearch = (file: string) =>
    /\/(search-size|hold|properties)\.ts"/.test(readFileSync(new URL(file, root), "utf8"));
  return globSync("test/**/*.test.ts", { cwd: root }).filter(hasSearch).sort();
}

export type Part = {
  readonly name: string;
  /** Share of the time, relative to the other parts. */
  readonly share: number;
  /** For a part that does a given amount of work and watches no clock: the minutes that it may need beyond its share. */
  readonly extraMinutes?: number;
  /** Program and arguments for a run of so many minutes; its exit code is not 0 if it found something. */
  readonly command: (minutes: number, seed: number) => readonly string[];
};

export const parts: readonly Part[] = [
  {
    name: "sim",
    share: 4,
    command: (minutes, seed) => ["node", "test/sim/sim.ts", "--minutes", `${minutes}`, "--seed", `${seed * 1_000_000}`],
  },
  {
    name: "fuzz",
    share: 1,
    command: (minutes, seed) => [
      "node",
      "test/fuzz/fuzz.ts",
      "--minutes",
      `${minutes}`,
      "--inputs",
      "1000000000",
      "--seed",
      `${seed}`,
    ],
  },
  {
    name: "chaos",
    share: 2,
    command: (minutes, seed) => [
      "node",
      "test/chaos/chaos.ts",
      "--minutes",
      `${Math.ceil(minutes)}`,
      "--scenarios",
      "100000",
      "--seed",
      `${seed}`,
    ],
  },
  {
    name: "operator",
    share: 2,
    command: (minutes, seed) => ["node", "test/operator/long-walk.ts", "--minutes", `${minutes}`, "--seed", `${seed}`],
  },
  {
    name: "history",
    share: 2,
    command: (minutes, seed) => [
      "node",
      "test/history/history.ts",
      "--minutes",
      `${Math.ceil(minutes)}`,
      "--seed",
      `${seed * 1_000}`,
    ],
  },
  {
    name: "lasting loads",
    share: 1,
    // Memory takes minutes to level off, under each load.
    extraMinutes: 45,
    command: () => ["env", "TEST_LOAD_SECONDS=300", "npx", "ava", "--timeout=10h", "test/e2e/lasting-loads.test.ts"],
  },
  {
    name: "signatures",
    share: 1,
    extraMinutes: 1,
    command: (minutes, seed) => [
      "node",
      "test/pools/fuzz-engines.ts",
      "--count",
      `${Math.ceil(minutes * 50_000)}`,
      "--seed",
      `${seed}`,
    ],
  },
  {
    name: "liars",
    share: 2,
    // It finishes each round of all rows.
    extraMinutes: 5,
    command: (minutes, seed) => [
      "node",
      "test/liars/run-rows.ts",
      "--minutes",
      `${minutes}`,
      "--rounds",
      "1000000",
      "--seed",
      `${seed * 1_000_000}`,
    ],
  },
  {
    name: "twins",
    share: 2,
    command: (minutes, seed) => [
      "node",
      "test/liars/twins/run-twins.ts",
      "--minutes",
      `${minutes}`,
      "--scenarios",
      "1000000000",
      "--seed",
      `${seed * 1_000_000}`,
    ],
  },
  {
    name: "payments",
    share: 1,
    extraMinutes: 5,
    command: (minutes, seed) => [
      "env",
      `PAYMENTS_SEED=${seed}`,
      `PAYMENTS_ROUNDS=${Math.ceil(2 * minutes)}`,
      "PROOF_ROUNDS=300",
      "npx",
      "ava",
      "--timeout=10h",
      "test/e2e/payments.test.ts",
      "test/gateway/calls.test.ts",
    ],
  },
  {
    name: "crash images",
    share: 1,
    extraMinutes: 5,
    // By the clock of its own test runner; so many that each takes about the time of its share.
    command: (minutes) => [
      "env",
      `JUNO_IMAGES=${Math.max(14, Math.round(minutes * 60))}`,
      "npx",
      "ava",
      "--timeout=10h",
      "test/ledger/faults/crash-images.test.ts",
    ],
  },
  {
    name: "contracts",
    share: 1,
    extraMinutes: 5,
    // Some thirty programs a second on a busy core; the test runner's own clock must not end it.
    command: (minutes, seed) => [
      "env",
      `HOPPER_PROGRAMS=${Math.max(1000, Math.round(minutes * 60 * 30))}`,
      `HOPPER_SEED=${seed}`,
      "npx",
      "ava",
      "--timeout=10h",
      "test/hopper/run/generated-programs.test.ts",
    ],
  },
  {
    name: "checker",
    share: 1,
    extraMinutes: 5,
    command: (minutes, seed) => [
      "env",
      `HOPPER_PROGRAMS=${Math.max(200, Math.round(minutes * 60 * 15))}`,
      `HOPPER_SEED=${seed * 1_000_000}`,
      "npx",
      "ava",
      "--timeout=10h",
      "test/hopper/soundness/search.test.ts",
    ],
  },
  {
    name: "state machine",
    share: 1,
    extraMinutes: 10,
    // A log takes about two seconds.
    command: (minutes, seed) => [
      "env",
      `JUNO_LOGS=${Math.max(3, Math.round(minutes * 30))}`,
      `JUNO_SEED=${seed * 100_000}`,
      "JUNO_COSTLY=all",
      "npx",
      "ava",
      "--timeout=10h",
      "test/state-machine/total/*.test.ts",
    ],
  },
  {
    name: "properties",
    share: 1,
    extraMinutes: 30,
    // These are over a hundred files, and many are slow.
    command: (minutes, seed) => [
      "env",
      `JUNO_SEARCH=${Math.max(2, Math.round(minutes / 10))}`,
      `JUNO_SEED=${seed}`,
      "npx",
      "ava",
      "--timeout=10h",
      ...filesWithSearches(),
    ],
  },
  {
    name: "mutants",
    share: 1,
    extraMinutes: 30,
    command: (_, seed) => ["node", "test/mutants/hunt-all.ts", "--schedules", "2000", "--from", `${seed * 100_000}`],
  },
  {
    name: "model",
    share: 2,
    // The minutes are for each of five configurations, which goes on until it has reached its rare events.
    extraMinutes: 30,
    command: (minutes, seed) => [
      "node",
      "test/model/model.ts",
      "--minutes",
      `${minutes / 5}`,
      "--states",
      "20000000",
      "--seed",
      `${seed}`,
    ],
  },
];
