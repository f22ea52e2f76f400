/** Coins and an escrow: moved by their owners alone, also where several have to sign. */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import test, { type ExecutionContext } from "ava";
import { runJunoHere } from "../cli/juno-here.ts";
import { runJuno } from "../cli/juno-process.ts";
import { eventually } from "../eventually.ts";
import { type AskStore, alice, bank, cluster, juno } from "./contract-cluster.ts";

const fileOf = (name: string): string => fileURLToPath(new URL(`../../hopper/${name}`, import.meta.url));
const coin = fileOf("std/coin.hop");
const escrow = fileOf("demo/escrow.hop");

const usd = `Unit(${bank}, "USD")`;
let movedAt = 0;
const call = (...args: string[]) => juno("call", coin, ...args);
const transfer = (from: string, to: string, n: number): string => `transfer(${usd}, main(${from}), main(${to}), ${n})`;
const inEscrow = (text: string) => juno("call", escrow, text, "--with", coin, "--client", "1");

test.serial("a coin is published, issued, and moved by its owner alone", async (t) => {
  t.regex(bank, /^key\("[0-9a-f]{64}"\)$/);
  const published = await runJuno(["contract", "publish", coin, escrow, "--dir", cluster.layout.dir]);
  t.is(published.code, 0, published.stderr);
  t.regex(published.stdout, /^Published std\/coin, version [0-9a-f]{16}, for \d+ gas\nPublished demo\/escrow/);
  const issued = await call(`issue(${usd}, main(${alice}), 100)`);
  t.is(issued.code, 0, issued.stderr);
  const stolen = await call(transfer(alice, bank, 1));
  t.is(stolen.code, 1);
  t.regex(stolen.stdout, /^Fault NotSigned, for \d+ gas/);
  const moved = await call(transfer(alice, bank, 30), "--client", "1", "-o", "json");
  t.is(moved.code, 0, moved.stderr);
  const [{ diff, index }] = JSON.parse(moved.stdout);
  movedAt = index;
  t.deepEqual(diff.map(({ after }: { after: string }) => /amount = (\d+)/.exec(after)?.[1]).toSorted(), ["30", "70"]);
  const wrong = await call("transfr(1)");
  t.is(wrong.code, 2);
  t.regex(wrong.stderr, /^call:1:1: error: .*\n1 \| transfr\(1\)\n/);
});

test.serial("an escrow pays back when the validators' clocks agree that it is due", async (t) => {
  const fund = (id: string, due: string): string =>
    `fund(id(0x"${id}"), ${alice}, ${bank}, key("${"a".repeat(64)}"), ${usd}, 20, ${due})`;
  for (const one of [fund("01", "2999-01-01T00:00Z"), fund("02", "2026-01-01T00:00Z")]) {
    const funded = await inEscrow(one);
    t.is(funded.code, 0, funded.stderr);
  }
  await eventually("the validators' clocks to agree on a time", async () =>
    (await inEscrow('expire(id(0x"02"))')).code === 0 ? true : undefined,
  );
  t.regex((await inEscrow('expire(id(0x"01"))')).stdout, /^Fault NotDue/);
});

test.serial("an account of two needs both, on one command", async (t) => {
  const both = `atLeast(2, [${bank}, ${alice}])`;
  t.is((await call(`issue(${usd}, main(${both}), 7)`)).code, 0);
  const payment = transfer(both, alice, 3);
  t.regex((await call(payment)).stdout, /^Fault NotSigned/);
  const publicKeys = await Promise.all(
    cluster.layout.clients.map(async ({ dir: folder }) => {
      return (await runJunoHere(["keys", "show", join(folder, "key.pem")])).stdout.trim();
    }),
  );
  const file = join(cluster.layout.dir, "pay.json");
  const written = await call(payment, "--keys", publicKeys.join(","), "--until", "100000", "--out", file);
  t.is(written.code, 0, written.stderr);
  t.regex((await juno("submit", file)).stderr, /some of its keys have not signed yet; each signs with/);
  for (const client of ["0", "1"]) {
    const signed = await juno("sign", file, "--client", client);
    t.regex(
      signed.stdout,
      /^std\/coin\.transfer\(u = Unit \{.*, n = 3\) for at most 100000 gas\nvalid up to log index 100000\nSigned; /,
      signed.stderr,
    );
  }
  t.is((await juno("submit", file)).code, 0);
  t.regex((await juno("submit", file)).stdout, /^Error: this command has run before/);
});

test.serial("a signer's expectation holds whatever the program does, and a policy lets another key sign", async (t) => {
  const expecting = (least: number) =>
    call(
      transfer(alice, bank, 3),
      ...["--client", "1", "--expect", `std/coin.purse[${usd}, main(${alice})] >= ${least}`],
    );
  t.regex((await expecting(-2)).stdout, /^Fault ExpectViolated/);
  t.is((await expecting(-3)).code, 0);
  t.regex((await juno("policy", alice, bank)).stdout, /^Fault NotSigned/);
  t.regex((await juno("policy", alice, bank, "--client", "1")).stdout, /^Policy set for \d+ gas/);
  const by = (client: string) => call(transfer(alice, bank, 0), "--client", client);
  t.regex((await by("1")).stdout, /^Fault NotSigned/);
  t.is((await by("0")).code, 0);
});

/** After all nodes were killed and started again. */
export async function afterRestart(t: ExecutionContext): Promise<void> {
  t.regex((await inEscrow('expire(id(0x"02"))')).stdout, /^Fault NoEscrow/);
  t.regex((await inEscrow('expire(id(0x"01"))')).stdout, /^Fault NotDue/);
}

export async function fromStore(t: ExecutionContext, query: AskStore): Promise<void> {
  const balance = `get purse[${usd}, main(${alice})].amount`;
  const shown = await query("std/coin", balance);
  t.is(shown.code, 0, shown.stderr);
  t.regex(shown.stdout, /^50 for \d+ gas\n {2}at index \d+\n$/);
  t.regex((await query("std/coin", balance, "--at", String(movedAt - 1))).stdout, /^100 for/);
  const early = await query("std/coin", balance, "--at", "1");
  t.is(early.code, 1);
  t.regex(early.stdout, /^Error: no module std\/coin is published|^Fault Missing/);
  const taking = await query("std/coin", `deposit(main(${alice}), Coin(${usd}, 1))`);
  t.is(taking.code, 1);
  t.regex(taking.stdout, /^Fault QueryWrites in deposit/);
}
