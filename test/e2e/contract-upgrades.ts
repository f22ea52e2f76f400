/** Upgrades of a contract: who may publish one, which are refused, and the rows that stay or are migrated. */
import test, { type ExecutionContext } from "ava";
import { showReceipt } from "../../client/shown-outcome.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { type AskStore, bank, cluster, file, juno } from "./contract-cluster.ts";

const firstOf = (authority: string): string => `module register upgrade by ${authority}
data Entry = Entry { text : Text }
table entries : Text => Entry
table counts : Text => Nat
pub proc seen (name : Text) -> Nat reads counts = get counts[name] else NoCount
pub proc written (name : Text) -> Text reads entries =
  let entry = get entries[name] else NoEntry
  entry.text
command write (name, text : Text) = put entries[name] = Entry(text)
command count (name : Text, n : Nat) = put counts[name] = n
command read (name : Text) = written(name)
command total (name : Text) = seen(name)
`;

const secondOf = (first: string): string =>
  `${first
    .replace("Entry = Entry { text : Text }", "Entry = Entry { text : Text, size : Nat }")
    .replace("= Entry(text)", "= Entry(text, 1)")
    .replace("= seen(name)", "= seen(name) + 100")}data Before = Before { text : Text }
migrate table entries (b : Before) = Entry(b.text, 5)
command size (name : Text) =
  let entry = get entries[name] else NoEntry
  entry.size
`;

const pinnedOf = (hash: string): string => `module reader
use register #"${hash}" (seen, written)
command ask (name : Text) = seen(name)
command quote (name : Text) = written(name)
`;

/** With more rows than one command migrates. */
const wideOf = (authority: string): string => `module wide upgrade by ${authority}
table rows : Nat => Nat
command fill (from : Nat) =
  for i in range(2500), acc = () { put rows[from + i] = from + i }
command read (i : Nat) = get rows[i] else None
`;

const source = firstOf(bank);
const first = file("first", source);
const second = file("second", secondOf(source));
let hash = "";
let upgradedAt = 0;
const checkCall = async (
  t: ExecutionContext,
  path: string,
  call: string,
  expected: RegExp,
  ...flags: string[]
): Promise<void> => {
  const { stdout, stderr } = await juno("call", path, call, ...flags);
  t.regex(stdout, expected, `${call}: ${stderr}`);
};
/** Calls the first version, which stays callable by its hash. "ann" in CBOR is a text of three bytes. */
const byHash = async (command: string): Promise<string> => {
  const call = { kind: "call", module: hash, command, args: ["\x63ann"], gasLimit: 100_000, expect: [] } as const;
  await using client = await cluster.client();
  return showReceipt(await client.send(encodeContractCommand(call))).text;
};

test.serial("a contract's authority alone publishes its next version, and only one that can follow", async (t) => {
  const checked = await runJunoHere(["hopper", "check", first]);
  hash = /register #"([0-9a-f]{64})"/.exec(checked.stdout)?.[1] ?? "";
  const published = await juno("publish", first, file("pinned", pinnedOf(hash)));
  t.is(published.code, 0, published.stdout + published.stderr);
  t.true(published.stdout.startsWith(`Published register, version ${hash.slice(0, 16)}, for `), published.stdout);
  await Promise.all([
    checkCall(t, first, 'write("ann", "hello")', /^\(\) for \d+ gas/),
    checkCall(t, first, 'count("ann", 7)', /^\(\) for \d+ gas/),
  ]);
  await checkCall(t, first, 'read("ann")', /^"hello" for/);

  const cannot = "Error: module register cannot follow its version before at \\d+:\\d+: ";
  const refusals: readonly (readonly [text: string, expected: RegExp])[] = [
    [
      source.replace("table counts : Text => Nat\n", "").replace(/pub proc seen.*\n|command (count|total).*\n/g, ""),
      new RegExp(`^${cannot}.*\`counts\``),
    ],
    [
      secondOf(source).replace(/migrate .*\n/, ""),
      new RegExp(`^${cannot}the rows of \`entries\` have another type than those stored`),
    ],
    [
      source.replace("= seen(name)", "= written(name)"),
      new RegExp(`^${cannot}the command \`total\` has another signature`),
    ],
    [pinnedOf(hash).replace("seen(name)", "seen(name) + 1"), /^Fault Frozen/],
  ];
  const theft = await juno("publish", second, "--client", "1");
  t.is(theft.code, 1, theft.stderr);
  t.regex(theft.stdout, /^Fault NotSigned/);
  for (const [i, [text, expected]] of refusals.entries()) {
    const refused = await juno("publish", file(`refused${i}`, text));
    t.is(refused.code, 1, refused.stderr);
    t.regex(refused.stdout, expected);
  }
  t.regex((await juno("publish", first)).stdout, /^Published already: register/);
  await checkCall(t, first, 'read("ann")', /^"hello" for/);
});

test.serial("an upgrade migrates the rows, and modules that pin the first version keep it", async (t) => {
  const upgraded = await juno("publish", second, "-o", "json");
  t.is(upgraded.code, 0, upgraded.stdout + upgraded.stderr);
  const [{ diff, index }] = JSON.parse(upgraded.stdout);
  upgradedAt = index;
  const migrated = {
    key: 'register.entries["ann"]',
    before: 'Entry { text = "hello" }',
    after: 'Entry { text = "hello", size = 5 }',
  };
  t.deepEqual(diff, [migrated]);
  const pinned = file("pinned", pinnedOf(hash));
  await Promise.all([
    checkCall(t, second, 'read("ann")', /^"hello" for/),
    checkCall(t, second, 'size("ann")', /^5 for/),
    checkCall(t, second, 'total("ann")', /^107 for/),
    checkCall(t, pinned, 'ask("ann")', /^7 for/, "--with", first),
    checkCall(t, pinned, 'quote("ann")', /^Fault TableMigrated/, "--with", first),
  ]);
  t.regex(await byHash("total"), /^Fault Superseded/);
  t.regex(await byHash("read"), /^Fault Superseded/);
});

test.serial("an upgrade of more rows than one command migrates takes effect as a whole, or not at all", async (t) => {
  const wide = file("wide", wideOf(bank));
  t.is((await juno("publish", wide)).code, 0);
  for (const from of [0, 2500]) await checkCall(t, wide, `fill(${from})`, /^\(\) for/, "--gas", "10000000");
  const migration = "migrate table rows (n : Nat) = ";
  const failing = file("failing", `${wideOf(bank)}${migration}match n { 4999 => fail Last, n => n }\n`);
  const givenUp = await juno("publish", failing);
  t.is(givenUp.code, 1, givenUp.stderr);
  t.regex(
    givenUp.stdout,
    /^No upgrade to wide, version [0-9a-f]{16}; rows are as they were: Fault Last in migrate rows/,
  );
  await checkCall(t, wide, "read(4998)", /^4998 for/);
  const doubled = await juno("publish", file("doubled", `${wideOf(bank)}${migration}n * 2\n`));
  t.is(doubled.code, 0, doubled.stderr);
  t.regex(doubled.stdout, /^Published wide, version [0-9a-f]{16}, for \d+ gas\n$/);
  await checkCall(t, wide, "read(4998)", /^9996 for/);
});

/** After all nodes were killed and started again. */
export async function afterRestart(t: ExecutionContext): Promise<void> {
  await checkCall(t, second, 'size("ann")', /^5 for/);
  const pinned = file("pinned", pinnedOf(hash));
  await checkCall(t, pinned, 'ask("ann")', /^7 for/, "--with", first);
  await checkCall(t, pinned, 'quote("ann")', /^Fault TableMigrated/, "--with", first);
  t.regex(await byHash("total"), /^Fault Superseded/);
  t.regex(await byHash("read"), /^Fault Superseded/);
}

export async function fromStore(t: ExecutionContext, query: AskStore): Promise<void> {
  const entry = ["register", 'get entries["ann"]'];
  const [latest, early] = await Promise.all([query(...entry), query(...entry, "--at", String(upgradedAt - 1))]);
  t.regex(latest.stdout, /^Entry \{ text = "hello", size = 5 \} for/, latest.stderr);
  t.regex(early.stdout, /^Entry \{ text = "hello" \} for/, early.stderr);
}
