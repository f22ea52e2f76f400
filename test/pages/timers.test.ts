/** Compares the timers of docs/internals/elections.md with the code. Most of its constants are private, so their values are read from the source. */
import { readFileSync } from "node:fs";
import test from "ava";
import { nodeKeys } from "../../config/settings/node-keys.ts";

/** `file` is the row's link, which a setting lacks. */
type Row = { readonly name: string; readonly file: string | undefined; readonly listed: Timer };
type Timer = { readonly ms: readonly number[]; readonly isScaled: boolean };

const page = new URL("../../docs/internals/elections.md", import.meta.url);
const read = (link: string): string => readFileSync(new URL(link, page), "utf8");

function parseRow(line: string): Row {
  const match = /^\| \[?`(\w+)`(?:\]\((\S+)\))? \| (\d+(?: to \d+)?) \| (yes|no) \|/.exec(line);
  if (match === null) throw new Error(`not a row of timers: ${line}`);
  const [, name = "", file, ms = "", scaled] = match;
  return { name, file, listed: { ms: ms.split(" to ").map(Number), isScaled: scaled === "yes" } };
}

function timerOfSetting(name: string): Timer {
  const setting = new Map(Object.entries(nodeKeys.consensus.settings)).get(name);
  const isScaled = read("../../cluster/threads/consensus/consensus-host.ts").includes(`scaled(setup.${name}`);
  return { ms: [setting?.fallback].flat().map(Number), isScaled };
}

function timerOfConstant(name: string, file: string): Timer {
  const source = read(file);
  const match = new RegExp(`(?:const ${name}(?:: number)? =|^  ${name}:) ([\\d_.]+)(?: / (\\d+))?[;,]`, "m").exec(
    source,
  );
  if (match === null) throw new Error(`${file} does not define ${name}`);
  const [, dividend = "", divisor = "1"] = match;
  const value = Number(dividend.replaceAll("_", "")) / Number(divisor);
  const timeout = timerOfSetting("electionTimeoutMs");
  return { ...timeout, ms: [Math.round(value * Math.min(...timeout.ms))] };
}

const rows: readonly Row[] = read("elections.md")
  .replace(/^[\s\S]*^## Timers$/m, "")
  .split("\n")
  .filter((line) => line.startsWith("| ") && !line.startsWith("| name "))
  .map(parseRow);

test("each timer has the default and the scaling that the page lists", (t) => {
  for (const { name, file, listed } of rows)
    t.deepEqual(listed, file === undefined ? timerOfSetting(name) : timerOfConstant(name, file), name);
});

test("the page lists every time among the settings of consensus", (t) => {
  const times = Object.keys(nodeKeys.consensus.settings).filter((name) => name.endsWith("Ms"));
  const listed = rows.filter(({ file }) => file === undefined).map(({ name }) => name);
  t.deepEqual(listed.sort(), times.sort());
});

test("by default fairnessTimeoutMs is above the allowance, even after a hand-over has doubled that", (t) => {
  const allowance = timerOfConstant("allowanceTimeouts", "../../consensus/terms/suspicion.ts");
  t.true(Math.min(...timerOfSetting("fairnessTimeoutMs").ms) > 2 * Math.max(...allowance.ms));
});
