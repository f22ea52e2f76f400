/** Follows the page on members from top to bottom with one cluster, and then recovers that cluster from two of its nodes. */
import test from "ava";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { eventually } from "../eventually.ts";
import { run, stopAll } from "../package/follow-page.ts";
import { ask, bring, edit, followSection, inText, namesOf, otherMachine, start, untilVoting } from "./operator.ts";
import { dismiss, newReader } from "./reader.ts";

const page = "members.md";
const admin = newReader();
const stops = new Map<string, () => Promise<unknown>>();
test.after.always(() => dismiss(admin));

const newMachine = () => otherMachine(admin, "genesis.json", "configuration.json", "admin0/config.toml");
const create = async (name: string) => (await ask(admin, "send", `CreateAccount ${name}`)).includes("Created Account");

test.serial("replaces a dead machine", async (t) => {
  await run(admin, "juno init");
  for (const name of ["node0", "node1", "node3"]) stops.set(name, await start(t, admin, name));
  await untilVoting(admin, ...stops.keys());
  t.true(await create("early"));
  const [reader, machine] = [{ ...admin }, otherMachine(admin)];
  await followSection(t, reader, [page, "Replace a dead machine"], (step) => {
    if (!step.includes("scp")) return;
    for (const file of step.match(/(?<= )juno-data\/\S+/g) ?? []) bring(admin, machine, file);
    reader.folder = machine.folder;
  });
  await untilVoting(machine, "node4");
  t.is(await namesOf(admin, "validator"), "node0 node1 node3 node4");
});

test.serial("moves a node", async (t) => {
  await stops.get("node1")?.();
  const [peers, clients] = await freePorts(2, "127.0.0.1");
  for (const [key, port] of Object.entries({ peers, clients }))
    edit(admin, "juno-data/node1/config.toml", new RegExp(`^${key} = .*`, "m"), `${key} = "tcp://127.0.0.1:${port}"`);
  await start(t, admin, "node1");
  await run(admin, inText(page, "juno member update").replace(":10000", `:${peers}`).replace(":10100", `:${clients}`));
  const answers = async () => /node1 .*votes/.test(await ask(admin, "member", "list")) || undefined;
  t.true(await eventually("node1 at its new address", answers));
});

test.serial("adds a standby by its card, and lets it take a validator's place", async (t) => {
  const machine = newMachine();
  await run(machine, inText(page, "juno member card"));
  bring(machine, admin, "juno-data/node5.card", "node5.card");
  await start(t, machine, "node5");
  await run(admin, `${inText(page, "juno member add")} --standby`);
  t.is(await namesOf(admin, "standby"), "node5");
  await followSection(t, admin, [page, "Standbys and read replicas"]);
  t.is(await namesOf(admin, "validator"), "node1 node3 node4 node5");
});

test.serial("adds a client", async (t) => {
  await followSection(t, admin, [page, "Add a client"]);
  t.regex(await ask(otherMachine(admin, "genesis.json", "shop"), "send", "CreateAccount shop"), /Created Account/);
});

test.serial("turns read-only mode on and off", async (t) => {
  t.deepEqual(await followSection(t, admin, [page, "Read-only mode"], () => create("late")), [false, true]);
});

test.serial("restricts publishers and the demo", async (t) => {
  await followSection(t, admin, [page, "Publishers and the demo"]);
  t.false(await create("refused"));
  const publish = (client: string) => ask(admin, "contract", "publish", "std/money", "--client", client);
  t.regex(await publish("1"), /^Fault NotPublisher.*\nOnly .* publishers --help$/m);
  t.regex(await publish("0"), /^Published/m);
  await run(admin, "juno demo on client0");
  t.true(await create("allowed"));
});

test.serial("recovers from two of four nodes", async (t) => {
  await stopAll(admin);
  await followSection(t, admin, ["recovery.md", "# Recovery"]);
  t.regex(await run(admin, "juno send ObserveAccounts --dir successor"), /allowed.*early.*late.*shop/s);
  await run(admin, "juno down --dir successor");
  t.regex(await run(admin, inText("recovery.md", "juno audit --dir")), /^origin: the log and state/m);
});

test.serial("collects the approvals of several admins", async (t) => {
  const site = otherMachine(admin);
  await run(site, `${inText(page, "juno init --admins")} -n 1`);
  await start(t, site, "node0");
  await untilVoting(site, "node0");
  await ask(site, "send", "ObserveAccounts");
  const [reader, second] = [otherMachine(site, "genesis.json", "admin0"), otherMachine(site, "genesis.json", "admin1")];
  const isMember = await followSection(t, reader, [page, "Several admins"], async () => {
    if (reader.folder !== second.folder) bring(reader, second, "change-1.json");
    reader.folder = second.folder;
    return (await namesOf(site, "client")).includes("client1");
  });
  t.deepEqual(isMember, [true, true, true, false]);
});
