/**
 * Mishaps in a drawn order. After each, a statement is complete or refused, and all that is served is the same as before (site.ts). A
 * receipt stays until the gateway's own copy is damaged, and an import of all files brings everything back.
 */
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import test from "ava";
import fc from "../properties.ts";
import { cases, searchSeed } from "../search-size.ts";
import {
  at,
  backUp,
  damageEntry,
  hasAll,
  hasStatement,
  juno,
  openSite,
  post,
  pruneAll,
  pruning,
  receipts,
  recover,
  type Site,
  startGateway,
  startNode,
  stopGateway,
} from "./site.ts";
import "../gateway/as-own-user.ts";

type World = {
  readonly site: Site;
  /** Arguments for an import: the backups, and the earlier clusters. */
  readonly files: string[];
  /** The receipts that the gateway must still have. */
  owed: readonly string[];
};

const dayOf = (n: number): string => `2016-0${1 + (n % 9)}-01`;
const someIndex = ({ postings }: Site, n: number): number => postings[n % postings.length]?.index ?? 0;

/** Each runs while the gateway is stopped, with a drawn number. */
const mishaps: Readonly<Record<string, (world: World, n: number) => Promise<unknown>>> = {
  pruning: ({ site }) => pruneAll(site),
  "a node's crash": async ({ site }) => {
    await site.cluster.end(0, "SIGKILL");
    await startGateway(site);
    startNode(site, 0, pruning);
  },
  "damaged results": async (world, n) => {
    damageEntry(at(world.site, "gateway/data/results.sqlite"), someIndex(world.site, n));
    world.owed = [];
  },
  "damaged books": async ({ site }, n) => {
    using db = new DatabaseSync(at(site, "gateway/data/books.sqlite"));
    db.prepare("UPDATE posting SET body = replace(body, 'Bank', 'Bonk') WHERE entry = ?").run(someIndex(site, n));
  },
  "a lost checkpoint": async ({ site }) => rmSync(at(site, "gateway/data/checkpoint"), { force: true }),
  "a restored gateway": async (world) => {
    rmSync(at(world.site, "gateway/data"), { recursive: true });
    cpSync(join(world.site.root, "saved"), at(world.site, "gateway/data"), { recursive: true });
    world.owed = [];
  },
  "a recovery from a damaged store": async ({ site, files }, n) => {
    const [backup, index] = [await backUp(site), someIndex(site, n)];
    await post(site, dayOf(n));
    await site.cluster.end(0, "SIGTERM");
    damageEntry(at(site, "node0/data/ledger.sqlite"), index);
    files.push(backup, at(site, "node0"), "--genesis", site.cluster.layout.genesis);
    await recover(site, at(site, "node0"), backup);
    startNode(site, 0, pruning);
  },
};

const names = [...Object.keys(mishaps), "pruning"];
const size = { minLength: names.length, maxLength: names.length };
const plans = fc.noBias(fc.tuple(fc.shuffledSubarray(names, size), fc.array(fc.nat(999), size)));

for (const [run, [order, numbers]] of (await fc.sample(plans, { seed: searchSeed, numRuns: cases(1) })).entries()) {
  test.serial(`history ${run} outlasts ${order.join(", ")}`, async (t) => {
    const site = await openSite(t, [pruning]);
    const world: World = { site, files: [], owed: [] };
    await post(site, dayOf(0));
    await startGateway(site);
    t.true(await hasAll(site));
    for (const [step, name] of order.entries()) {
      const n = numbers[step] ?? 0;
      t.log(name, n);
      await stopGateway(site);
      if (step === 0) cpSync(at(site, "gateway/data"), join(site.root, "saved"), { recursive: true });
      await post(site, dayOf(n));
      await mishaps[name]?.(world, n);
      await startGateway(site);
      await post(site, dayOf(n >> 3));
      for (const from of [dayOf(0), dayOf(n >> 5)]) await hasStatement(site, from);
      t.true(await hasStatement(site, "2017-01-01"));
      const served = await receipts(site);
      t.deepEqual(
        world.owed.filter((ref) => !served.includes(ref)),
        [],
        name,
      );
      world.owed = served;
      if (n % 4 !== 0 && step < order.length - 1) continue;
      await juno(0, "gateway", "import", at(site, "node0"), ...world.files, "--config", site.cluster.layout.gateway);
      t.true(await hasAll(site), `the import after ${name}`);
    }
  });
}
