/** Queries are answered without the log, also while it grows and f nodes are away. */
import test, { type ExecutionContext } from "ava";
import { runJuno } from "../cli/juno-process.ts";
import { type AskStore, bank, cluster, juno } from "./contract-cluster.ts";
import { sendWithOddClocks } from "./odd-clocks.ts";

const { dir } = cluster.layout;
/** A query that uses up its gas keeps all nodes busy, on a loaded machine for longer than the verb waits by default. */
const query = (...args: string[]) => juno("query", ...args, "--timeout", "120");
const eur = `Unit(${bank}, "EUR")`;
const balance = `(get purse[${eur}, main(${bank})]).amount`;
let issuedAt = 0;

test.serial("clients with odd clocks are served, and too old commands are not", (t) => sendWithOddClocks(t, cluster));

test.serial("a query is answered by f+1 validators, and wrong ones are refused with the reason", async (t) => {
  const issued = await juno("call", "std/coin", `issue(${eur}, main(${bank}), 100)`, "-o", "json");
  const [{ index }] = JSON.parse(issued.stdout);
  issuedAt = index;
  const asked = await query("std/coin", balance, "--at-least", String(index));
  t.is(asked.code, 0, asked.stderr);
  t.regex(asked.stdout, /^100 for \d+ gas\n {2}at index \d+, according to validators \d and \d/);
  const [answer] = JSON.parse((await query("std/coin", balance, "-o", "json", "--client", "1")).stdout);
  t.true(answer.ok && answer.index >= index && answer.validators.length >= 2);
  t.regex(answer.text, /^100 for \d+ gas$/);

  const wrong = await query("std/coin", "1 +");
  t.is(wrong.code, 1);
  t.regex(wrong.stdout, /^Error: the query does not check at 1:4: /);
  t.regex((await query("std/none", "1")).stdout, /^Error: no module std\/none is published; there are: demo\/escrow, /);
  t.regex((await query("std/coin", `deposit(main(${bank}), Coin(${eur}, 1))`)).stdout, /^Fault QueryWrites/);
  const endless = "for i in range(1000), n = 0 { for j in range(1000), m = n { m + j } }";
  t.regex((await query("std/coin", endless)).stdout, /^Fault OutOfGas/);
  const long = await query("std/coin", `"${"x".repeat(9000)}"`);
  t.deepEqual([long.code, long.stderr], [2, "a question of 9011 bytes is longer than 8192; split it\n"]);
  const mixed = await query("std/coin", "1", "--at", "3");
  t.is(mixed.code, 2);
  t.regex(mixed.stderr, /--at and --genesis are for a ledger file; name the file with --ledger/);
  const future = await juno("query", "std/coin", "1", "--at-least", "1000000", "--timeout", "1");
  t.is(future.code, 4);
  t.regex(future.stderr, /^no answer: timed out/m);
});

test.serial("queries are answered while one node is away and the log grows", async (t) => {
  // It stays away until all nodes start again.
  await cluster.end(3, "SIGKILL");
  const flood = runJuno(["repl", "--dir", dir], {
    input: "CreateAccount Acct1\nCreateAccount Acct2\nAdjustAccount Acct1 100000%1\nmany test:500\n",
  });
  const places: number[] = [];
  // Six answers have to come after the flood has begun.
  while (places.filter((place) => place > issuedAt).length < 6) {
    const answered = await query("std/coin", balance, "-o", "json", "--client", "1");
    t.is(answered.code, 0, answered.stderr);
    const [one] = JSON.parse(answered.stdout);
    t.regex(one.text, /^100 for/);
    places.push(one.index);
  }
  t.deepEqual(
    places,
    places.toSorted((a, b) => a - b),
  );
  t.regex((await flood).stdout, /Completed in/);
  t.regex((await query("demo/juno", 'get balances["Acct2"]')).stdout, /^500%1 for/);
});

/** After all nodes were killed and started again. */
export async function afterRestart(t: ExecutionContext): Promise<void> {
  t.regex((await query("std/coin", balance)).stdout, /^100 for \d+ gas/);
}

export async function fromStore(t: ExecutionContext, asked: AskStore): Promise<void> {
  const before = await asked("std/coin", balance, "--at", String(issuedAt - 1));
  t.regex(before.stdout, /^Fault Missing/, before.stderr);
  t.regex((await asked("std/coin", balance)).stdout, /^100 for \d+ gas\n {2}at index \d+\n$/);
}
