/** Honest leaders are not replaced because of a burst of commands, slow disks or distances. */
import test from "ava";
import { createStory } from "../liars/story.ts";
import { cases, isLongForm } from "../search-size.ts";
import { calm, type Options, realTimers } from "./options.ts";
import { simulate } from "./simulation.ts";

const busy: Options = {
  ...calm,
  commands: 150,
  clients: 3,
  faultMs: 5_000,
  ...realTimers,
};

/** With an election timeout that suits the distance. */
const distant = { distanceMs: 150, delayMs: 10, electionTicksMin: 500, electionTicksMax: 1000 };

const places: Readonly<Record<string, Partial<Options>>> = {
  "under overload": { burst: 150, batchCommandsMax: 2 },
  "on slow disks, with timeoutScale 2": { syncMs: 60, electionTicksMin: 200, electionTicksMax: 400 },
  "on disks that are slow at times": { syncMs: 3, slowSync: 0.05 },
  "between continents": distant,
  "between continents, under overload": { ...distant, burst: 150 },
};

const inShortForm = ["on disks that are slow at times", "between continents, under overload"];

for (const [place, options] of Object.entries(places)) {
  if (!isLongForm && !inShortForm.includes(place)) continue;
  test(`honest leaders keep their office ${place}`, (t) => {
    for (let seed = 2; seed <= 2 * cases(1); seed += 2) {
      const story = createStory();
      const { failure } = simulate({ seed, options: { ...busy, ...options }, watch: [story.watch] });
      t.is(failure, undefined);
      t.is(story.reigns.length, 1, `seed ${seed}: ${story.reigns.map(({ node, term }) => `${node} in ${term}`)}`);
    }
  });
}
