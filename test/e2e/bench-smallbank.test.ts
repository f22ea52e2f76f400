/** The example workload SmallBank on a real node, against a model of its six transactions. */
import test from "ava";
import { loadWorkload, setUpOwn } from "../../bench/load/own-workload.ts";
import { createRandom } from "../../bench/load/random.ts";
import { workloadOf } from "../../bench/load/workloads.ts";
import { startBenchCluster } from "../../bench/testbed/bench-cluster.ts";
import { ledgerOf } from "../../client/ledger.ts";

type Call = { readonly module: string; readonly command: string; readonly args: Record<string, number> };
type Customer = { savings: number; checking: number };

const workloadWith = (accounts: number) =>
  workloadOf({ workload: "examples/workload/smallbank.mjs", keys: 1, accounts, quick: true });

async function callsOf(accounts: number, count: number): Promise<Call[]> {
  const { next } = await loadWorkload(workloadWith(accounts));
  const turn = { accounts, principals: [], key: 0, data: null, random: createRandom(1).below };
  return Array.from({ length: count }, (_, number) => next({ ...turn, number }) as Call);
}

/** Returns a balance, the name of a fault, or nothing. */
function apply(bank: readonly Customer[], { command, args }: Call): number | string | undefined {
  const own = bank[args.customer ?? args.from];
  const other = bank[args.to ?? 0];
  if (own === undefined || other === undefined) return "NoAccount";
  const total = own.savings + own.checking;
  const { amount } = args;
  switch (command) {
    case "balance":
      return total;
    case "depositChecking":
      own.checking += amount;
      break;
    case "transactSavings":
      if (own.savings + amount < 0) return "NegativeSavings";
      own.savings += amount;
      break;
    case "amalgamate":
      own.savings = 0;
      own.checking = 0;
      other.checking += total;
      break;
    case "writeCheck":
      own.checking -= total < amount ? amount + 100 : amount;
      break;
    default:
      if (own.checking < amount) return "InsufficientFunds";
      own.checking -= amount;
      other.checking += amount;
  }
  return undefined;
}

const call = (command: string, args: Call["args"]): Call => ({ module: "smallbank", command, args });

/** Each limit from both sides, and customers that do not exist. */
const edges = [
  call("amalgamate", { from: 0, to: 1 }),
  call("depositChecking", { customer: 0, amount: 500 }),
  ...[501, 500].map((amount) => call("sendPayment", { from: 0, to: 1, amount })),
  ...[700, -701, -700, 500].map((amount) => call("transactSavings", { customer: 0, amount })),
  ...[500, 1].map((amount) => call("writeCheck", { customer: 0, amount })),
  call("balance", { customer: 0 }),
  call("balance", { customer: 60 }),
  call("amalgamate", { from: 1, to: 60 }),
  call("sendPayment", { from: 1, to: 60, amount: 1 }),
];

test("every result and all balances are those of the model", async (t) => {
  const accounts = 60;
  const { signal } = new AbortController();
  await using cluster = await startBenchCluster({ nodes: 1, engine: "simd", set: [], signal });
  const [{ client, owner }] = await cluster.senders(1);
  await t.throwsAsync(setUpOwn(client, [owner], workloadWith(7)), { message: /use --accounts 8 or more/ });
  await setUpOwn(client, [owner], workloadWith(accounts));
  const ledger = ledgerOf(client);
  const readBank = async (): Promise<Customer[]> => {
    const columnOf = async (table: string): Promise<number[]> => {
      const all = `for customer in scan ${table} limit 100, all = [] { append(all, get ${table}[customer] or 0) }`;
      return ((await ledger.query("smallbank", all)).value as unknown[]).map(Number);
    };
    const checking = await columnOf("checking");
    return (await columnOf("savings")).map((savings, customer) => ({ savings, checking: checking[customer] }));
  };
  const bank = await readBank();
  t.is(bank.length, accounts);
  t.true(bank.flatMap(Object.values).every((cents) => cents >= 1_000_000 && cents <= 5_000_000));
  const calls = [...edges, ...(await callsOf(accounts, 1000))];
  const results = await ledger.sendAll(calls);
  const seen = calls.map((sent, place) => ({ sent, ...results[place] })).sort((a, b) => a.index - b.index);
  const expected = seen.map(({ sent }) => apply(bank, sent));
  t.deepEqual(
    seen.map(({ sent, fault, value }) => fault?.name ?? (sent.command === "balance" ? Number(value) : undefined)),
    expected,
  );
  t.deepEqual(await readBank(), bank);
  const ofLoad = expected.slice(edges.length).filter((result) => typeof result === "string");
  t.deepEqual([...new Set(ofLoad)], ["InsufficientFunds"]);
});

test("the load has H-Store's mix, and a hot quarter gets nine transactions in ten", async (t) => {
  const calls = await callsOf(100, 50_000);
  const percentOf = ({ length }: readonly Call[]): number => Math.round((100 * length) / calls.length);
  const mix = [...Map.groupBy(calls, ({ command }) => command)].map(([command, own]) => [command, percentOf(own)]);
  t.deepEqual(Object.fromEntries(mix), {
    amalgamate: 15,
    balance: 15,
    depositChecking: 15,
    sendPayment: 25,
    transactSavings: 15,
    writeCheck: 15,
  });
  const customersOf = ({ args }: Call): number[] => (args.to === undefined ? [args.customer] : [args.from, args.to]);
  t.is(percentOf(calls.filter((sent) => customersOf(sent).every((customer) => customer < 25))), 90);
  t.is(percentOf(calls.filter((sent) => customersOf(sent).every((customer) => customer >= 25))), 10);
  t.deepEqual(
    [...new Set(calls.flatMap(customersOf))].sort((a, b) => a - b),
    [...Array(100).keys()],
  );
  t.false(calls.some(({ args }) => args.to !== undefined && args.to === args.from));
});
