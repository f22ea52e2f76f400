// SmallBank, after H-Store's version: juno bench throughput --workload smallbank.mjs --accounts 10000
//
// Tables, transactions, shares and amounts follow src/benchmarks/edu/brown/benchmark/smallbank of
// github.com/apavlo/h-store at 0f3fc4d. Five files were opened at other commits: the loader at bade476, Balance at
// 41154d2, SendPayment at 6b491bd, TransactSavings at 7c30202, and smallbank.properties at ff5e3be. The differences:
//
// - There are `--accounts` customers, not a million, and their names are not padded with zeros.
// - Hot customers get the 90 % that H-Store's properties file suggests; its default is none.
// - The two customers of a transaction always differ, and there are no partitions.
// - Amounts are whole cents. First balances are spread evenly from $10,000 to $50,000, not in a random bell curve.
// - `amalgamate` conserves money, `transactSavings` adds its amount, and `writeCheck` without funds takes $1 more.
//   H-Store's procedures subtract in all three places.
// - A result has the changed rows, not their count. Clients sign each command, and check the signed answers.
//
// `balance` is ordered in the log like the others; a query would be cheaper. Commands run one after the other, so hot
// accounts cause no conflicts. Since `amalgamate` empties accounts, the share of refused payments rises at first.

/** A payment from an account without funds is meant to be refused. */
export const allowRefusals = true;

/** The first quarter of the customers is hot, and gets nine transactions in ten. */
const hotShare = 0.25;
const hotPercent = 90;
/** Two hot customers, so that one can pay the other. */
const accountsMin = 2 / hotShare;
const openedAtOnce = 50;

/** Amounts are cents. */
const transactions = [
  { command: "amalgamate", percent: 15, argsOf: (from, to) => ({ from, to }) },
  { command: "balance", percent: 15, argsOf: (customer) => ({ customer }) },
  { command: "depositChecking", percent: 15, argsOf: (customer) => ({ customer, amount: 130 }) },
  { command: "sendPayment", percent: 25, argsOf: (from, to) => ({ from, to, amount: 500 }) },
  { command: "transactSavings", percent: 15, argsOf: (customer) => ({ customer, amount: 2020 }) },
  { command: "writeCheck", percent: 15, argsOf: (customer) => ({ customer, amount: 500 }) },
];
const mix = transactions.flatMap((transaction) => Array(transaction.percent).fill(transaction));

export async function setup({ publish, ledger, accounts }) {
  if (accounts < accountsMin) throw new Error(`SmallBank needs more customers; use --accounts ${accountsMin} or more`);
  await publish("smallbank.hop");
  const openings = [];
  for (let first = 0; first < accounts; first += openedAtOnce) {
    const args = { first, count: Math.min(openedAtOnce, accounts - first) };
    openings.push({ module: "smallbank", command: "open", args });
  }
  // Short answers leave out the changed rows.
  const refused = (await ledger.sendAll(openings, { short: true })).find(({ ok }) => !ok);
  if (refused !== undefined) throw new Error(`the accounts cannot be opened: ${refused.text}`);
}

export function next({ accounts, random }) {
  const { command, argsOf } = mix[random(mix.length)];
  const hotCount = Math.floor(accounts * hotShare);
  const isHot = random(100) < hotPercent;
  const start = isHot ? 0 : hotCount;
  const count = isHot ? hotCount : accounts - hotCount;
  // Two different customers of the same group.
  const first = random(count);
  const second = (first + 1 + random(count - 1)) % count;
  return { module: "smallbank", command, args: argsOf(start + first, start + second) };
}
