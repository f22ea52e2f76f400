/** Small parts of the command line. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import test from "ava";
import { flawOfFlags, overridesOfRun } from "../../cli/cluster/up-flags.ts";
import { confirm } from "../../cli/confirm.ts";
import { showCommand } from "../../cli/contract/show-command.ts";
import { secondsOf } from "../../cli/flags.ts";
import { plainReason } from "../../cli/plain-reason.ts";
import { checkSource } from "../../client/contracts/known-modules.ts";
import { readWrittenExpectation } from "../../client/contracts/written-call.ts";
import { readSource, sourceFinder } from "../../client/find-source.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { encode } from "../../hopper/run/codec/canonical.ts";
import { accountExists, invalidAccounts, sourceTooSmall } from "../../state-machine/demo/texts.ts";
import { readCall } from "../client/read-call.ts";
import { accepted } from "../cluster/reason-of.ts";

for (const [answer, expected] of [
  ["y\n", true],
  ["Yes\n", true],
  ["\n", false],
  ["no\n", false],
  ["yesterday\n", false],
  [undefined, false],
] as const) {
  test(`${JSON.stringify(answer) ?? "the end of the input"} is ${expected ? "a yes" : "a no"}`, async (t) => {
    const [stdin, stderr] = [new PassThrough(), new PassThrough()];
    if (answer === undefined) stdin.end();
    else stdin.write(answer);
    t.is(await confirm("Sign it?", { stdin, stderr }), expected);
    t.true(String(stderr.read()).startsWith("Sign it? [y/N] "));
  });
}

test("seconds are what a timer can wait for", (t) => {
  t.deepEqual(["0", "0.5", "30", "2147483"].map(secondsOf), [0, 0.5, 30, 2_147_483]);
  for (const text of ["2147483.001", "2147484", "9999999", "-1", "1e3", "", "5s"])
    t.throws(
      () => secondsOf(text),
      { message: "must be a number of seconds, such as 5 or 0.5, and at most 2147483" },
      text,
    );
});

test("results that print an error value get a sentence as well", (t) => {
  t.is(plainReason(sourceTooSmall), "Nothing was transferred: an account that pays holds less than the amount.");
  t.is(plainReason(invalidAccounts("a", "b")), "Nothing was transferred: one of the accounts does not exist.");
  t.is(plainReason(accountExists), undefined);
});

// The text that is shown to a person who is asked to sign a command for contracts.

test("a text does not hide its surroundings", (t) => {
  const source = { file: "a.hop", text: "module a\ncommand pay (note : Text, n : Nat) = n\n" };
  const call = readCall(source, [], 'pay("for tea", 1000)', 1000);
  if (!call.ok) return t.fail(call.reason);
  const args = [encode("\u202e0001 = n\u009b", { of: "Text" }, []), call.value.args[1] ?? ""];
  const shown = showCommand({ ...call.value, args }, () => source);
  t.is(shown, 'a.pay(note = "\\u202e0001 = n\\u009b", n = 1000) for at most 1000 gas');
});

test("a command is shown with its arguments, and an expectation with whose row it is", (t) => {
  const coin = readSource("std/coin");
  if (!coin.ok) return t.fail(coin.reason);
  const [bank, ann, bob] = ["a", "b", "c"].map((digit) => `key("${digit.repeat(64)}")`);
  const usd = `Unit(${bank}, "USD")`;
  const call = readCall(coin.value, [], `transfer(${usd}, main(${ann}), main(${bob}), 30)`, 1000);
  const expected = readWrittenExpectation(
    accepted(checkSource(coin.value)),
    `purse[${usd}, main(${ann})] >= -30`,
    10_000,
  );
  if (!call.ok || !expected.ok) return t.fail(call.ok ? (expected.ok ? "" : expected.reason) : call.reason);
  const shown = showCommand({ ...call.value, expect: [expected.value] }, sourceFinder());
  const account = 'Account \\{ owner = key\\("([0-9a-f]{64})"\\), name = "main" \\}';
  const row = `std/coin\\.purse\\[Unit \\{ .*, code = "USD" \\}, ${account}\\] >= -30$`;
  const [, from, whose] =
    new RegExp(`^std/coin\\.transfer\\(u = .*, from = ${account}, to = .*, n = 30\\) .*, expecting ${row}`).exec(
      shown,
    ) ?? [];
  t.truthy(from, shown);
  t.is(whose, from);
  t.regex(
    showCommand({ ...call.value, expect: [expected.value] }, () => undefined),
    /expecting std\/coin\.purse\[0x"[0-9a-f]+", 0x"[0-9a-f]+"\] >= -30$/,
  );
});

test("flags of a cluster that is there: what is so anyway is fine, anything else is refused with the way out", async (t) => {
  const dir = mkdtempSync(join(tmpdir(), "juno-flags-"));
  t.teardown(() => rmSync(dir, { recursive: true }));
  const made = await initCluster({ dir, nodes: 2, clients: 0, basePort: 12_000, name: "books" });
  if (!made.ok) throw new Error(made.reason);
  const configs = made.value.nodes.map(({ config }) => {
    const read = readNodeConfig(config, {}, {});
    if (!read.ok) throw new Error(read.reason);
    return read.value;
  });
  const flaw = (flags: object) => flawOfFlags({ dir, ...flags }, made.value, configs);
  t.is(flaw({}), undefined);
  t.is(flaw({ nodes: 2, basePort: 12_000, host: "127.0.0.1", transport: "tcp", name: "books" }), undefined);
  t.is(flaw({ basePort: 0, engine: "noble", threads: 1 }), undefined);
  t.regex(flaw({ clients: 2 }) ?? "", /has 0 clients; leave --clients out/);
  t.regex(flaw({ nodes: 3 }) ?? "", /has 2 nodes; leave --nodes out, or choose another --dir$/);
  t.regex(flaw({ basePort: 13_000 }) ?? "", /has ports starting at 12000; leave --base-port out/);
  t.regex(flaw({ host: "10.0.0.1" }) ?? "", /listens on 127\.0\.0\.1; leave --host out/);
  t.regex(flaw({ transport: "ipc" }) ?? "", /connects by tcp; leave --transport out/);
  t.regex(flaw({ name: "others" }) ?? "", /is called "books"; leave --name out/);
  t.deepEqual(overridesOfRun({ dir, clients: 2, engine: "noble", threads: 1, layout: "spread" }), {
    JUNO_THREADS_LAYOUT: "spread",
    JUNO_VERIFIER_ENGINE: "noble",
    JUNO_VERIFIER_THREADS: "1",
  });
});
