/**
 * A user's process: `user-process.ts SETUP LIFE`. When its input ends, each activity goes on until it gets one more answer, and then
 * the process exits. So a run also shows that everything works again after the faults. Any input before its end slows the user down.
 */
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { bookkeepingActivities } from "./bookkeeping.ts";
import { followingActivities } from "./following.ts";
import { payingActivities } from "./paying.ts";
import { readingActivities } from "./reading.ts";
import { type Activity, openUser, recordIfDefect } from "./user.ts";

const [setupFile = "", life] = process.argv.slice(2);
const user = await openUser(JSON.parse(readFileSync(setupFile, "utf8")), Number(life));
if (user.name.startsWith("payer")) {
  // Request numbers come from the clocks. With coarse ones, processes choose equal numbers even if a busy machine wakes them apart.
  const [date, elapsed] = [Date.now, performance.now.bind(performance)];
  Date.now = () => Math.floor(date() / 1_000) * 1_000;
  performance.now = () => Math.floor(elapsed());
}
const activities = user.name.startsWith("payer")
  ? payingActivities(user)
  : { ...readingActivities(user), ...followingActivities(user), ...bookkeepingActivities(user) };
const open = new Set(Object.keys(activities));
const say = (line: string): void => void process.stdout.write(`${line}\n`);

let slowedAt = Number.POSITIVE_INFINITY;
process.stdin.once("data", () => {
  slowedAt = performance.now();
});
process.stdin.resume().once("end", () => {
  user.isEnding = true;
  setInterval(() => say(`waiting for ${[...open].join(", ")}`), 5_000);
});

async function repeat(name: string, { restMs, round }: Activity): Promise<void> {
  for (;;) {
    const began = performance.now();
    const isAnswered = await round().catch((error: unknown) => {
      say(`${name}: ${error}`);
      recordIfDefect(user, name, error);
      return false;
    });
    if (isAnswered && user.isEnding) break;
    // On a busy machine the users ask for less, or the gateways would fall ever further behind.
    await sleep(user.random.between(0, 2 * restMs) + Math.min(performance.now() - began, 10 * restMs));
    const until = performance.now() + (performance.now() - slowedAt) / 4;
    while (!user.isEnding && performance.now() < until) await sleep(200);
  }
  open.delete(name);
}

say("started");
await Promise.all(Object.entries(activities).map(([name, activity]) => repeat(name, activity)));
process.exit(0);
