/** Follows the pages on quotas, backups, history, monitoring, callers, deploying and recovery, with one node that prunes and its gateway. */
import { existsSync, globSync, mkdirSync, realpathSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { moveArchives } from "../e2e/move-archives.ts";
import { eventually } from "../eventually.ts";
import { findProgram } from "../find-program.ts";
import { askAt } from "../gateway/configured-gateway.ts";
import { headersOf } from "../gateway/token-of.ts";
import { follow, run, stopAll } from "../package/follow-page.ts";
import { ask, bring, edit, followSection, inText, otherMachine, read, start, untilVoting } from "./operator.ts";
import { dismiss, newReader, untilAnswers, untilGateway } from "./reader.ts";

const [offlinePort] = await freePorts(1, "127.0.0.1");
const reader = newReader((command) =>
  command
    .replace("10400", String(offlinePort))
    .replace("/mnt/archives", "archives")
    .replace("/var/lib/juno", "juno-data"),
);
test.after.always(() => dismiss(reader));

const withTool = (name: string) => (findProgram(name) === undefined ? test.serial.skip : test.serial);
const at = (file: string) => join(reader.folder, file);
const request = (path: string, init?: RequestInit) =>
  fetch(`${reader.env.GATEWAY}${path}`, { ...init, headers: { ...headersOf(at("juno-data")), ...init?.headers } });
const untilStatus = (status: number, path: string, init?: RequestInit) =>
  eventually(`${status} for ${path}`, async () => (await request(path, init)).status === status || undefined);
let stopGateway: () => Promise<unknown>;

async function startGateway(t: ExecutionContext): Promise<void> {
  stopGateway = await start(t, reader, "gateway");
  await untilGateway(reader);
}

test.serial("starts a node that answers at the addresses for monitoring", async (t) => {
  await run(reader, "juno init -n 1");
  const config = "juno-data/node0/config.toml";
  edit(reader, config, /^checkpointEntries = .*/m, "checkpointEntries = 100");
  edit(reader, config, /^keepEntries = .*/m, 'keepEntries = 10\narchiveFolder = "../../archives"');
  await follow(t, reader, [`$ ${inText("deploying.md", "juno start")} &`]);
  await startGateway(t);
  const [, url] = /^http = "(.*?)"/m.exec(read(reader, config)) ?? [];
  for (const path of ["/livez", "/readyz?", "/metrics", "/v1/"])
    await untilAnswers(url + inText("monitoring.md", path));
  t.like(JSON.parse(await run(reader, `${inText("monitoring.md", "juno status -o")} 2>/dev/null`)), [
    { role: "leader" },
  ]);
});

test.serial("sets quotas", async (t) => {
  const quotas = await followSection(t, reader, ["members.md", "Quotas"], async () => {
    const [first, , third] = JSON.parse(await ask(reader, "quota", "-o", "json"));
    return [first.quotaBytes, third.quotaBytes];
  });
  t.deepEqual(quotas, [
    [2 ** 29, 2 ** 29],
    [2 ** 29, 2 ** 31],
    [50e6, 2 ** 31],
    [50e6, 50e6],
  ]);
});

test.serial("restores the keys of a gateway that has lost its disk", async (t) => {
  await ask(reader, "books", "open", "trade", "--currency", "USD");
  t.regex(await ask(reader, "books", "import", "trade", "examples/books/postings.csv"), /7 new/);
  const once = { method: "POST", body: "CreateAccount once", headers: { "Idempotency-Key": "once" } };
  const first = await (await request("/v1/commands", once)).text();
  t.regex(first, /Created Account/);
  await followSection(t, reader, ["storage-and-backup.md", "A gateway's keys"]);
  await stopGateway();
  // The next tests need a gap, and the entry 1234.
  const fill = (count: number) => ask(reader, "send", ...Array<string>(count).fill("ObserveAccount once"));
  await fill(1300);
  await eventually("the node to prune entry 1234", async () => {
    await fill(50);
    return Number(/"logFrom": (\d+)/.exec(await ask(reader, "status", "-o", "json"))?.[1]) > 1234 || undefined;
  });
  for (const folder of globSync(at("archives/*"))) moveArchives(folder);
  rmSync(at("juno-data/gateway/data"), { recursive: true });
  bring(reader, reader, "keys-monday.sqlite", "juno-data/gateway/data/keys.sqlite");
  await startGateway(t);
  t.regex(await (await request("/v1/commands", once)).text(), /Created Account/);
});

test.serial("backs a node up, and makes a new node from the backup", async (t) => {
  const [moving, machine] = [{ ...reader }, otherMachine(reader, "admin0/config.toml")];
  await followSection(t, moving, ["storage-and-backup.md", "Backup"], (step) => {
    if (!step.includes("audit")) return;
    bring(reader, machine, "monday.sqlite");
    moving.folder = machine.folder;
  });
  t.true(existsSync(join(machine.folder, "juno-data/node1.card")));
  t.regex(await ask(machine, "audit", join(machine.folder, "juno-data/node1/data")), /^committed: up to index \d{4}/m);
});

test.serial("fills the gateway's gap from files", async (t) => {
  await untilStatus(410, "/v1/entries/1234/receipt");
  await followSection(t, reader, ["storage-and-backup.md", "Fill a gap from files"]);
  t.true(await untilStatus(200, "/v1/entries/1234/receipt"));
  // The audit below needs them in their place.
  for (const file of globSync(at("archives/*/moved/*"))) renameSync(file, file.replace("/moved/", "/"));
});

test.serial("gives an auditor statements and receipts without a node", async (t) => {
  const auditor = otherMachine(reader);
  for (const file of ["monday.sqlite", "archives"]) bring(reader, auditor, file);
  bring(reader, auditor, "juno-data/genesis.json", "genesis.json");
  const url = `http://127.0.0.1:${offlinePort}`;
  await followSection(t, auditor, ["storage-and-backup.md", "Statements and receipts without a node"], () =>
    eventually(url, () => fetch(url).catch(() => undefined)),
  );
  const tokenFile = join(auditor.folder, "token");
  const headers = { Authorization: `Bearer ${read(auditor, "token").trim()}` };
  t.like(await askAt(`${url}/v1/books`), {
    status: 401,
    detail: `this gateway needs the token in ${realpathSync(tokenFile)}, which programs send as Authorization: Bearer TOKEN`,
  });
  t.regex(
    await ask(auditor, "books", "statement", "trade", "Assets:Bank", "--gateway", url, "--token-file", tokenFile),
    /INV-1 .*9745\.00/,
  );
  const verified = await ask(reader, "verify", join(auditor.folder, "receipt.json"));
  t.regex(verified, /^Valid: .* at index 1234,/);
  // The validator logs reports between the commands, so the page's entry 1234 may be one of those.
  const { entries } = await (await fetch(`${url}/v1/entries?from=1234&limit=1&reports=0`, { headers })).json();
  t.regex(verified, entries[0]?.index === 1234 ? /^command +ObserveAccount once$/m : /^sent by +validator 0 /m);
});

withTool("curl")("names a caller, and revokes it (needs curl)", async (t) => {
  const strict = { ...reader, adapt: (command: string) => reader.adapt(command.replace("curl", "curl --fail")) };
  await followSection(t, strict, ["keys-and-tls.md", "Callers"], () =>
    untilStatus(401, "/v1/cluster", { headers: { Authorization: "" } }),
  );
  const headers = { Authorization: `Bearer ${read(reader, "token").trim()}` };
  t.is((await request("/v1/commands", { method: "POST", body: "ObserveAccounts", headers })).status, 403);
  const verb = (name: string) =>
    run(
      reader,
      `${inText("keys-and-tls.md", `juno gateway ${name}`).replace("NAME", "shop")} --config juno-data/gateway/config.toml`,
    );
  t.is(await verb("callers"), "shop  1000/s  read call:std/money.transfer\n");
  await verb("revoke");
  await untilStatus(401, "/v1/cluster", { headers });
});

withTool("openssl")("makes a token for a gateway behind a proxy (needs openssl)", async (t) => {
  await followSection(t, reader, ["deploying.md", "The gateway behind nginx"]);
  t.regex(read(reader, "juno-data/gateway/token"), /^[0-9a-f]{64}\n$/);
  t.is(statSync(at("juno-data/gateway/token")).mode & 0o777, 0o600);
});

test.serial("audits the whole history of a stopped node", async (t) => {
  t.is((await stopAll(reader)).at(-1), 0);
  const audit = inText("storage-and-backup.md", "juno audit juno-data");
  t.regex(await run(reader, audit), /^missing: entries 1 /m);
  t.notRegex(await run(reader, `${audit} archives/*/*.sqlite`), /^missing/m);
});

for (const heading of ["A damaged or lost store", "A forked ledger"])
  test.serial(`recovers the only validator: ${heading}`, async (t) => {
    await followSection(t, reader, ["recovery.md", heading], async () => {
      const successor = otherMachine(reader);
      renameSync(at("successor"), join(successor.folder, "juno-data"));
      const stop = await start(t, successor, "node0");
      await untilVoting(successor, "node0");
      t.regex(await ask(successor, "send", "ObserveAccount once"), /^Just/m);
      await stop();
    });
  });

test.serial("recovers from a backup and the saved folders", async (t) => {
  const site = otherMachine(reader, "genesis.json", "node0", "admin0", "client0", "client1", "client2", "gateway");
  for (const data of globSync(join(site.folder, "juno-data/*/data"))) rmSync(data, { recursive: true });
  bring(reader, site, "monday.sqlite");
  t.regex(await run(site, "juno recover monday.sqlite --dir bare"), /^warning: .* recover again with --genesis/m);
  bring(reader, site, "keys-monday.sqlite");
  mkdirSync(join(site.folder, "juno-data/gateway/data"));
  renameSync(join(site.folder, "keys-monday.sqlite"), join(site.folder, "juno-data/gateway/data/keys.sqlite"));
  await followSection(t, site, ["recovery.md", "From a backup"]);
  await followSection(t, site, ["recovery.md", "Back to a backup"]);
  for (const file of ["admin0/key.pem", "client0/key.pem", "gateway/config.toml"])
    t.true(existsSync(join(site.folder, "successor", file)), file);
  t.regex(read(site, "successor/node0/config.toml"), /^keepEntries = 10$/m);
});

test.serial("creates a cluster for several machines, and exports files for other programs", async (t) => {
  const site = otherMachine(reader);
  await followSection(t, site, ["deploying.md", "A cluster on several machines"]);
  t.regex(read(site, "juno-data/node3/config.toml"), /^peers = "tls\+tcp:\/\/0\.0\.0\.0:10003"/m);
  for (const [heading, ...files] of [
    ["systemd", "juno@.service", "juno-gateway.service", "alerts.yml", "grafana.json"],
    ["Containers", "Dockerfile"],
    ["Compose", "compose.json"],
    ["Kubernetes", "juno.json", "juno-secrets.json", "juno-first-start.json", "kustomization.yaml"],
  ] as const) {
    await followSection(t, site, ["deploying.md", heading]);
    for (const file of files) t.true(existsSync(join(site.folder, "deploy", file)), file);
  }
});
