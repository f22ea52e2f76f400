/** Fixed runs with broken links: the scenarios of single rules, and a star whose commands must not wait. */
import { readFileSync } from "node:fs";
import { replayScenario, scenariosOf } from "../consensus/scenario/replay-scenario.ts";
import { idealCrypto } from "../sim/crypto.ts";
import { breakLinks, flawOf } from "../sim/link-outage.ts";
import { bothWays, starAround } from "../sim/link-sets.ts";

const files = ["pings.txt", "lost-proof.txt", "broken-links.txt"];

type Failure = { readonly invariant: string; readonly message: string };

/** What breaks; undefined if nothing does. */
export function runLinks(): Failure | undefined {
  // Node 2 leads at first. The first set leaves a star around node 1, and the second cuts node 0 off from the leader.
  for (const links of [starAround(1, 4), bothWays(4, [[0, 2]])]) {
    const flaw = flawOf(breakLinks(links, 1), 2);
    if (flaw !== undefined) return { invariant: "CommitsWithAHub", message: flaw };
  }
  const failure = runScenarios();
  if (failure !== undefined) return failure;
  // This is the slowest run. The hub has one of the last ranks.
  const flaw = flawOf(breakLinks(starAround(1, 16), 1), 4);
  return flaw === undefined ? undefined : { invariant: "CommitsWithAHub", message: flaw };
}

/** Only the scenarios, which take a fraction of the time of a simulated cluster. */
export function runScenarios(): Failure | undefined {
  for (const file of files) {
    const scenarios = scenariosOf(readFileSync(new URL(`../consensus/scenarios/${file}`, import.meta.url), "utf8"));
    const differing = scenarios.find(({ text, above }) => !happens(file, text, above));
    if (differing !== undefined) return { invariant: "Scenario", message: `not as written: ${differing.name}` };
  }
  return undefined;
}

function happens(file: string, text: string, above: number): boolean {
  try {
    return replayScenario(file, text, idealCrypto(), above) === text;
  } catch {
    // A scenario cannot go on without a message that it delivers.
    return false;
  }
}
