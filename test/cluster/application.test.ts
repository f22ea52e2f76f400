/** A user's module: how it is loaded, checked and run. */

import { execSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { showOutcome } from "../../client/shown-outcome.ts";
import { checkApplication } from "../../cluster/check-application.ts";
import { composeServices } from "../../cluster/ops/export/compose-services.ts";
import { podFiles } from "../../cluster/ops/export/pod-files.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { createNodeStateMachine } from "../../cluster/replica/node-state-machine.ts";
import { reportCodec } from "../../cluster/replica/report-codec.ts";
import { loadApplication } from "../../config/files/application-file.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import type { CreateApplication } from "../../state-machine/application.ts";
import { validatorClientsFrom } from "../../wire/commanders.ts";
import { configurationOf } from "../../wire/configuration.ts";
import type { Checked, Digest } from "../../wire/types.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { must } from "../e2e/member-changes.ts";

const example = join(import.meta.dirname, "../../examples/key-value/store.mjs");
const reasonOf = (checked: Checked<unknown>): string => (checked.ok ? "" : checked.reason);

function fileWith(t: ExecutionContext, source: string): string {
  const dir = mkdtempSync(join(tmpdir(), "juno-application-"));
  t.teardown(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, "module.mjs"), source);
  return join(dir, "module.mjs");
}

/** A correct counter, but for the members that replace its own. */
const counter = (members: string, top = ""): string => `${top}
  const ok = (value) => ({ ok: true, text: String(value) });
  export function create([count] = [0]) {
    let hidden = 0;
    return { apply: () => ok(++count), query: () => ok(count), snapshot: () => Uint8Array.of(count), ${members} };
  }`;

test("init names a module's mistake, and writes nothing", async (t) => {
  for (const [source, expected] of [
    ["export default 1", /must export the function create$/],
    ["export async function create() {}", /create must be synchronous/],
    ["export function create() {}", /create must return an object with the function apply$/],
    ["module.exports = {}", /is it an ES module/],
    [counter("async apply() {}"), /apply must be synchronous/],
    [counter("", "export const commandMs = 10001;"), /commandMs must be a number from 0 to 10000$/],
    [counter("query: 1"), /with the function query$/],
    [counter("snapshot: () => '{}'"), /snapshot must return a Uint8Array$/],
    [counter("", "import './other.mjs';"), /imports ".\/other.mjs"; bundle the application into one file$/],
    [counter("", "import 'zod';"), /imports "zod"; bundle/],
  ] as const) {
    const application = fileWith(t, source);
    const dir = join(dirname(application), "cluster");
    t.regex(reasonOf(await initCluster({ dir, nodes: 1, clients: 1, application })), expected);
    t.false(existsSync(dir));
  }
});

test("the check names the first difference", async (t) => {
  const globals = [Date, Date.now, Math.random];
  for (const [source, expected] of [
    [counter(""), /^$/],
    [counter("apply: (_, { time }) => ok(new Date(time).toISOString())"), /^$/],
    [counter("apply: () => ok(Date.now() > 0)"), /^command 1 \("a"\): calls Date.now\(\)/],
    [counter("apply: () => ok(new Date().getUTCFullYear())"), /calls new Date\(\)/],
    [counter("query: () => ok(Math.random() < 1)"), /^question 1 \("q"\) after command 1 .*calls Math.random\(\)/],
    [counter("apply: () => ok(seed)", "const seed = Math.random();"), /^command 1 .*after a restart/],
    [
      counter("apply: (_, { time }) => ok(!!(count = 1 + new Date(time).getHours()))"),
      /^command 1 .*depends on the time zone/,
    ],
    [
      counter("query: () => ok(format(0.5))", "const { format } = new Intl.NumberFormat();"),
      /^question 1 .*depends on the locale/,
    ],
    [counter("apply: () => ok('a'.localeCompare('b'))"), /calls localeCompare\(\), which depends on the locale/],
    [counter("apply: () => ok(++hidden)"), /^command 2 \("b"\): gives .*"2".*"1".* after a restart/],
    [counter("apply: () => ok(!++hidden), query: () => ok(hidden)"), /^question 1 .*after a restart/],
    [counter("apply: () => ok(++outer)", "let outer = 0;"), /^command 1 .*must hold the whole state/],
    [counter("query: () => ok(++count)"), /^question 1 .*it changes the state$/],
    [counter("apply: () => ({ ...ok(++count), ok: false })"), /it is refused, but changes the state$/],
    [counter("apply: () => Promise.reject(1)"), /apply must be synchronous/],
    [counter("apply: () => 'done'"), /apply must return { ok: boolean, text: string }$/],
    [counter("apply: () => ok('x'.repeat(100000))"), /^$/],
    [counter("apply: () => ok('x'.repeat(100001))"), /at most 100000 characters$/],
    [counter("apply: () => ok('\\ud800')"), /half of a surrogate pair$/],
    [counter("apply: () => ok('1 for 5 gas\\nstd/money.Moved {}')"), /as contracts do$/],
  ] as const)
    t.regex(reasonOf(await checkApplication(fileWith(t, source), ["a", "b"], ["q"])), expected, source);
  t.deepEqual([Date, Date.now, Math.random], globals);
});

test("the example compares versions, also after a key was deleted", async (t) => {
  const commands = ["cas a 0 x y", "cas a 0 z", "cas a 1 z", "delete a", "cas a 3 x", "set __proto__ ", "get a"];
  t.deepEqual(
    must(await checkApplication(example, commands, ["get a", "get __proto__"])).map(({ text }) => text),
    ["1", "conflict: the version is 1", "3", "deleted", "conflict: the version is 0", "6", "no such key"],
  );
});

test("a command that throws halfway changes nothing, wherever the last snapshot was", (t) => {
  const create: CreateApplication = (snapshot) => {
    const seen = [...(snapshot ?? [])];
    return {
      apply: (payload, context) => {
        if (seen.push(payload[0] ?? 0) && payload[0] === 0) throw new Error("zero");
        payload.fill(99);
        return { ok: true, text: JSON.stringify(context) };
      },
      query: () => ({ ok: true, text: seen.join() }),
      snapshot: () => Uint8Array.from(seen),
    };
  };
  const validators = [{ id: 0, name: "node0", publicKey: new Uint8Array(32) }];
  const configuration = configurationOf({ name: "juno", validators, clients: [], admins: [], rules: 5 });
  const warnings: string[] = [];
  const start = (state?: Uint8Array) =>
    createNodeStateMachine(new Uint8Array(32) as Digest, configuration, state, {
      first: "",
      moduleOf: () => ({ create, commandMs: 0 }),
      warn: (text) => warnings.push(text),
    });
  const one = start();
  t.regex(showOutcome(one.apply(Uint8Array.of(1), 7, 1)).text, /not agreed on a time/);
  one.apply(reportCodec.encode({ kind: "clock", time: 5000 }), validatorClientsFrom, 2);
  t.is(showOutcome(one.apply(Uint8Array.of(1), 7, 3)).text, '{"client":7,"index":3,"time":5000}');
  const other = start(one.snapshot());
  for (const [i, byte] of [2, 0, 0x86, 3, 0, 0].entries()) {
    other.freeze();
    for (const machine of [one, other]) t.is(showOutcome(machine.apply(Uint8Array.of(byte), 7, 4 + i)).ok, byte !== 0);
  }
  t.is(showOutcome(one.query(Buffer.from("application\n"))).text, "1,2,134,3");
  t.deepEqual(new Uint8Array(Buffer.concat([...one.freeze().pieces])), other.snapshot());
  t.regex(warnings[0] ?? "", /^the application failed at index 5: Error: zero at /);
});

test("an exception runs about a second of declared work again, and more only to spare large snapshots", (t) => {
  const validators = [{ id: 0, name: "node0", publicKey: new Uint8Array(32) }];
  const configuration = configurationOf({ name: "juno", validators, clients: [], admins: [], rules: 5 });
  for (const [commandMs, snapshotBytes, expected] of [
    [5, 1, { snapshots: 24, repeated: 176 }],
    [5, 20_000_000, { snapshots: 6, repeated: 794 }],
    [0, 1, { snapshots: 0, repeated: 5000 }],
  ] as const) {
    const calls = { apply: 0, snapshot: 0 };
    const create: CreateApplication = () => ({
      apply: ([byte]) => {
        if (byte === 0) throw new Error("zero");
        calls.apply++;
        return { ok: true, text: "" };
      },
      query: () => ({ ok: true, text: "" }),
      snapshot: () => {
        calls.snapshot++;
        return new Uint8Array(snapshotBytes);
      },
    });
    const hosted = { first: "", moduleOf: () => ({ create, commandMs }), warn: () => undefined };
    const machine = createNodeStateMachine(new Uint8Array(32) as Digest, configuration, undefined, hosted);
    machine.apply(reportCodec.encode({ kind: "clock", time: 5000 }), validatorClientsFrom, 1);
    for (let i = 0; i < 5000; i++) machine.apply(Uint8Array.of(1), 7, 2 + i);
    const snapshots = calls.snapshot;
    machine.apply(Uint8Array.of(0), 7, 5002);
    t.deepEqual({ snapshots, repeated: calls.apply - 5000 }, expected);
  }
});

test("an endless query ends with an error, and its repeats do not run", (t) => {
  let runs = 0;
  const create: CreateApplication = () => {
    let isHalfway = false;
    return {
      apply: () => ({ ok: true, text: "" }),
      query: () => {
        isHalfway = true;
        for (runs++; ;) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
      },
      snapshot: () => Uint8Array.of(Number(isHalfway)),
    };
  };
  const validators = [{ id: 0, name: "node0", publicKey: new Uint8Array(32) }];
  const configuration = configurationOf({ name: "juno", validators, clients: [], admins: [], rules: 5 });
  const hosted = { first: "", moduleOf: () => ({ create, commandMs: 0 }), warn: () => undefined, queryMsMax: 200 };
  const machine = createNodeStateMachine(new Uint8Array(32) as Digest, configuration, undefined, hosted);
  for (let i = 0; i < 3; i++)
    t.regex(showOutcome(machine.query(Buffer.from("application\nloop"))).text, /within 0.2 s/);
  // A query that blocks cannot be told from one that was suspended, so it runs a second time.
  t.true(runs <= 2);
  t.is(machine.snapshot().at(-1), 0);
});

test("the page's command bundles a CommonJS package", async (t) => {
  const root = join(import.meta.dirname, "../..");
  const dir = dirname(fileWith(t, ""));
  writeFileSync(join(dir, "store.ts"), counter("", 'import { parse } from "yaml"; parse("a: 1");'));
  const [command] = /(?<=npx )esbuild .*/.exec(readFileSync(join(root, "docs/clients/state-machine.md"), "utf8")) ?? [];
  execSync(`"$NODE_PATH"/.bin/${command}`, {
    cwd: dir,
    stdio: "pipe",
    env: { ...process.env, NODE_PATH: join(root, "node_modules") },
  });
  t.is(reasonOf(await loadApplication(join(dir, "store.mjs"))), "");
});

test("exports carry the module, and nothing starts with another file", async (t) => {
  const other = fileWith(t, "throw new Error('this must not run')");
  const dir = dirname(other);
  const layout = must(
    await initCluster({ dir, nodes: 1, clients: 1, gateway: true, basePort: 0, application: example }),
  );
  const added = (await runJunoHere(["application", "add", fileWith(t, counter("")), "--dir", dir])).stdout.trim();
  const { nodes, gateway } = must(podFiles(layout));
  for (const files of [nodes[0]?.files, gateway]) {
    t.deepEqual(Buffer.from(files?.["application.mjs"] ?? ""), readFileSync(example));
    t.deepEqual(Buffer.from(files?.[basename(added)] ?? ""), Buffer.from(counter("")));
    t.regex(files?.["config.toml"] ?? "", /^application = "application.mjs"/m);
  }
  const copy = join(dir, "application.mjs");
  t.deepEqual(
    must(composeServices(layout)).map(({ reads }) => reads.includes(copy) && reads.includes(added)),
    [true, true],
  );
  writeFileSync(copy, readFileSync(other));
  for (const args of [
    ["config", "check", join(dir, "node0/config.toml")],
    ["config", "check", layout.gateway],
    ["up", "--dir", dir, "--application", other],
  ]) {
    const { code, stderr } = await runJunoHere(args);
    t.is(code, 2);
    t.regex(stderr, /application: this cluster runs the application with SHA-256 \w{64}, but .* has \w{64}/);
  }
});

test("founders bind their cluster to the module", async (t) => {
  const dir = dirname(fileWith(t, ""));
  const card = join(dir, "north.card");
  await runJunoHere([
    ..."found card --name north --host 127.0.0.1 --base-port 0 --no-tls".split(" "),
    "--out",
    card,
    "--dir",
    dir,
  ]);
  t.is((await runJunoHere(["found", "join", card, "--dir", dir, "--application", example])).code, 0);
  t.is(must(readGenesisFile(join(dir, "genesis.json"))).genesis.application?.length, 32);
  for (const name of ["north", "gateway"])
    t.is((await runJunoHere(["config", "check", join(dir, name, "config.toml")])).code, 0);
});

/** Its migration adds a byte to the counter's snapshot. */
const migrating = (byte) => `export function create(old = [0, 0]) {
  const state = old.length === 1 ? [old[0], ${byte}] : old;
  const apply = () => ({ ok: true, text: String(state[0]) });
  return { apply, query: apply, snapshot: () => Uint8Array.from(state) };
}`;

test("the check can begin with another version's state", async (t) => {
  const snapshot = Uint8Array.of(7);
  t.is(must(await checkApplication(fileWith(t, migrating("1")), ["a"], [], { snapshot }))[0].text, "7");
  for (const [byte, expected] of [
    ["Date.now() && 1", /^create: calls Date.now\(\)/],
    ["...Buffer.from(crypto.randomUUID())", /^create: calls crypto.randomUUID\(\)/],
    ["new Date(0).getHours()", /^create: depends on the time zone/],
    ...("Temporal" in globalThis ? [["Temporal.Now.plainDateISO('UTC').day", /^create: calls Temporal.Now/]] : []),
  ])
    t.regex(reasonOf(await checkApplication(fileWith(t, migrating(byte)), [], [], { snapshot })), expected);
});

test.serial("the check works on a build of Node.js without Temporal", async (t) => {
  const temporal = Object.getOwnPropertyDescriptor(globalThis, "Temporal");
  t.teardown(() => temporal && Object.defineProperty(globalThis, "Temporal", temporal));
  Reflect.deleteProperty(globalThis, "Temporal");
  const checked = await checkApplication(fileWith(t, migrating("1")), ["a"], [], { snapshot: Uint8Array.of(7) });
  t.is(must(checked)[0].text, "7");
});

test("the check only warns of a random name that leaves no trace", async (t) => {
  const file = fileWith(t, migrating("crypto.randomUUID().length"));
  const { ok, warnings } = await checkApplication(file, ["a"], [], { snapshot: Uint8Array.of(7) });
  t.true(ok);
  t.regex(String(warnings), /^create: calls crypto.randomUUID\(\)/);
});

test("a trial keeps the state of a version that has it outside of create", (t) => {
  const validators = [{ id: 0, name: "node0", publicKey: new Uint8Array(32) }];
  const configuration = configurationOf({ name: "juno", validators, clients: [], admins: [], rules: 6 });
  const sharing = () => {
    let count = 0;
    const create = (snapshot = [0]) => {
      [count] = snapshot;
      return {
        apply: () => ({ ok: true, text: String(++count) }),
        query: () => ({ ok: true, text: String(count) }),
        snapshot: () => Uint8Array.of(count),
      };
    };
    return { create, commandMs: 0 };
  };
  const modules = { first: sharing(), next: sharing() };
  const hosted = { first: "first", moduleOf: (hash) => modules[hash], warn: t.fail };
  const machine = createNodeStateMachine(new Uint8Array(32) as Digest, configuration, undefined, hosted);
  machine.apply(reportCodec.encode({ kind: "clock", time: 5000 }), validatorClientsFrom, 1);
  t.is(showOutcome(machine.apply(Uint8Array.of(1), 7, 2)).text, "1");
  for (const [i, version] of ["next", "first"].entries()) {
    t.true(machine.versions.trial(version).ok);
    t.is(showOutcome(machine.apply(Uint8Array.of(1), 7, 3 + i)).text, String(2 + i));
  }
});

test("a trial ends for a version that draws random numbers until one fits", (t) => {
  const validators = [{ id: 0, name: "node0", publicKey: new Uint8Array(32) }];
  const configuration = configurationOf({ name: "juno", validators, clients: [], admins: [], rules: 6 });
  const create = () => {
    // As a skip list chooses a level. The bound keeps a failure of this test from hanging.
    for (let level = 0; Math.random() < 0.5; level++) if (level > 10_000) throw new Error("endless");
    const apply = () => ({ ok: true, text: "" });
    return { apply, query: apply, snapshot: () => Uint8Array.of(0) };
  };
  const hosted = { first: "first", moduleOf: () => ({ create, commandMs: 0 }), warn: t.fail };
  const machine = createNodeStateMachine(new Uint8Array(32) as Digest, configuration, undefined, hosted);
  t.like(machine.versions.trial("next"), { ok: true, value: [{ random: "Math.random()" }] });
});
