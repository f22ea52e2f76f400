/** The search for rare events: which seeds it runs, where it ends, and when it fails. */
import test, { type ExecutionContext } from "ava";
import { calm } from "./options.ts";
import { assertReached, checked, findBySeed, type Scenario, searchSeeds } from "./seed-search.ts";
import { simulate } from "./simulation.ts";
import { broken, type Invariant } from "./world.ts";

/** A scenario with the given events by seed, and the list of the seeds that it has run. */
function scripted(name: string, saved: number[], events: Record<number, string[]>): Scenario & { ran: number[] } {
  const ran: number[] = [];
  const run = (seed: number): string[] => {
    ran.push(seed);
    return events[seed] ?? [];
  };
  return { name, saved, seedMax: 5, run, ran };
}

/** Runs assertions apart from the test, and returns their errors and logs. */
async function attempt(t: ExecutionContext, assertions: (inner: ExecutionContext) => unknown) {
  const result = await t.try((inner) => void assertions(inner));
  result.discard();
  return { errors: result.errors.map(({ message }) => message), logs: result.logs };
}

test("if the saved seeds reach each event, all of them run, and no other seed does", (t) => {
  const scenario = scripted("calm", [9, 7, 8], { 9: ["a"], 7: ["b"] });
  t.deepEqual(searchSeeds(["a", "b"], [scenario]), { missing: [], advice: [] });
  t.deepEqual(scenario.ran, [9, 7, 8]);
});

test("a search ends at the first seed with the missing event, and logs that seed", async (t) => {
  const scenario = scripted("calm", [2], { 2: ["a"], 3: ["a", "b"], 4: ["b"] });
  t.deepEqual(await attempt(t, (inner) => assertReached(inner, ["a", "b"], [scenario])), {
    errors: [],
    logs: ['found by a search: "b"; to skip it, save seed 3 for calm'],
  });
  t.deepEqual(scenario.ran, [2, 1, 3]);
});

test("a search tries no seed beyond the limit of its scenario", (t) => {
  const scenario = scripted("short", [], { 4: ["below"], 5: ["at"], 6: ["above"] });
  const longer = { ...scripted("long", [], {}), seedMax: 7 };
  t.deepEqual(searchSeeds(["below", "at", "above"], [scenario, longer]).missing, ["above"]);
  t.deepEqual(longer.ran, [1, 2, 3, 4, 5, 6, 7]);
});

test("a scenario is searched only while one of its events is missing", (t) => {
  const general = scripted("general", [], { 1: ["common"] });
  const special = { ...scripted("special", [], { 3: ["rare"] }), searchedFor: ["rare"] };
  const idle = { ...scripted("idle", [9], { 9: ["saved"] }), searchedFor: ["saved"] };
  t.deepEqual(searchSeeds(["common", "rare", "saved"], [general, special, idle]).missing, []);
  t.deepEqual([general.ran, special.ran, idle.ran], [[1], [1, 2, 3], [9]]);
});

test("an event that no seed reaches fails the test, which names it", async (t) => {
  const options = { ...calm, nodes: 1, commands: 1, faultMs: 100 };
  const run = (seed: number) => checked(simulate({ seed, options })).markers.keys();
  const scenario = { name: "calm", saved: [1], seedMax: 2, run };
  const several = await attempt(t, (inner) => assertReached(inner, ["a cluster of one", "N05 halves"], [scenario]));
  t.deepEqual(several.errors, ["no seed reaches: N05 halves"]);
  const single = await attempt(t, (inner) => findBySeed(inner, "a fork", { saved: 1, seedMax: 2 }, () => undefined));
  t.deepEqual(single.errors, ["no seed reaches: a fork"]);
});

test("a broken invariant ends a search, although a later seed has the event", (t) => {
  const options = { ...calm, nodes: 1, commands: 1, faultMs: 100 };
  const canary: Invariant = { name: "Canary", atEnd: () => broken("Canary", "on purpose") };
  const run = (seed: number): string[] => {
    checked(simulate({ seed, options, watch: seed === 2 ? [canary] : [] }), "calm");
    return seed === 3 ? ["rare"] : [];
  };
  t.throws(() => searchSeeds(["rare"], [{ name: "calm", saved: [1], seedMax: 5, run }]), {
    message: "seed 2 of calm: invariant Canary is broken: on purpose",
  });
});

test("the search for one event returns the result of the first run that has it", async (t) => {
  const thirds = (seed: number) => (seed % 3 === 0 ? seed : undefined);
  t.is(findBySeed(t, "a third", { saved: 9, seedMax: 8 }, thirds), 9);
  const shifted = await attempt(t, (inner) =>
    inner.is(findBySeed(inner, "a third", { saved: 7, seedMax: 8 }, thirds), 3),
  );
  t.deepEqual(shifted, { errors: [], logs: ['found by a search: "a third"; to skip it, save seed 3 for this test'] });
});
