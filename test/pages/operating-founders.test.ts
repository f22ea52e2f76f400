/** Four organisations found a cluster as the page on members says, and two of them operate deals. */
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { follow, run, stopAll } from "../package/follow-page.ts";
import {
  ask,
  bring,
  edit,
  followSection,
  inText,
  namesOf,
  otherMachine,
  read,
  start,
  untilVoting,
} from "./operator.ts";
import { dismiss, newReader, untilGateway } from "./reader.ts";

const deals = "../clients/deals.md";
const north = newReader();
// `join` derives the HTTP ports from the node's port, so they may belong to another test.
north.env.JUNO_LISTEN_HTTP = "off";
const others = { east: otherMachine(north), south: otherMachine(north), west: otherMachine(north) };
const { east } = others;
test.after.always(() => dismiss(north));

test.serial("founds a cluster", async (t) => {
  const all = Object.entries({ north, ...others });
  await followSection(t, north, ["members.md", "Found a cluster together"], async (step) => {
    for (const [name, founder] of Object.entries(others))
      await follow(t, founder, [step.replaceAll(/north(?!\.card)/g, name)]);
    if (!step.includes("found card")) return;
    for (const [name, from] of all) for (const [, to] of all) if (to !== from) bring(from, to, `${name}.card`);
  });
  t.is(new Set(all.map(([, founder]) => read(founder, "juno-data/genesis.json"))).size, 1);
  for (const [name, founder] of all) await untilVoting(founder, name);
  t.is(await namesOf(north, "validator"), "east north south west");
  t.regex(await ask(north, "contract", "publish", "std/money", "std/deal"), /^Published std\/deal/m);
});

test.serial("rotates a party's certificate", async (t) => {
  for (const party of [east, north]) {
    const [http, partners] = await freePorts(2, "127.0.0.1");
    edit(party, "juno-data/gateway/config.toml", /^listen = .*/m, `listen = "http://127.0.0.1:${http}"`);
    edit(party, "juno-data/gateway/config.toml", /^\[\[node\]\].*/ms, "");
    await follow(t, party, [`$ ${inText("members.md", "juno gateway")} &`], () => untilGateway(party));
    await run(party, `juno deal ${inText(deals, "card --listen").replace("HOST:PORT", `127.0.0.1:${partners}`)}`);
  }
  await ask(north, "deal", "partner", join(east.folder, "east.partner"));
  const accepted = await ask(east, "deal", "partner", join(north.folder, "north.partner"));
  const [, old = ""] = /^fingerprint +(\S+)/m.exec(accepted) ?? [];

  await run(north, inText(deals, "juno deal card --renew"));
  bring(north, east, "north.partner", "CARD");
  await run(east, inText(deals, "juno deal partner CARD --remove").replace("OLD_FINGERPRINT", old));
  await run(north, inText(deals, "juno deal card --retire"));
  t.false((await ask(east, "deal", "partner")).includes(old));
  t.deepEqual(readdirSync(join(north.folder, "juno-data/north-gateway/deals/own")), ["2.json"]);
});

test.serial("backs deals up, and restores them from a partner", async (t) => {
  await run(north, "echo Ten days > terms.txt; juno deal open --with east --attach terms.txt > deal.id");
  await followSection(t, north, [deals, "Backup and restore"], async (step) => {
    if (!step.includes("backup")) return;
    await stopAll({ ...north, running: north.running.slice(-1) });
    rmSync(join(north.folder, "juno-data/gateway/data"), { recursive: true });
    await start(t, north, "gateway");
    await untilGateway(north);
  });
  t.true(existsSync(join(north.folder, "monday.deals.sqlite")));
  t.regex(await run(north, "juno deal get $(cat deal.id) terms.txt"), /^Ten days$/m);
});
