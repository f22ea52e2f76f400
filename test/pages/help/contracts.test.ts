import { readFileSync, writeFileSync } from "node:fs";
import { freePorts } from "../../../cluster/ops/init/free-ports.ts";
import { untilGateway } from "../reader.ts";
import { copyFromCheckout, cover, example, given, reader, run, start } from "./terminal.ts";

const [eastHttp, eastPort, northPort] = await freePorts(3, "127.0.0.1");

cover("contracts");

const usd = { issuer: "@client0", code: "USD" };
const mainOf = (owner: string) => ({ owner, name: "main" });
const balance = `juno contract query std/money 'get purse[Unit(@client0, "USD"), main(@client1)].amount'`;

function keysOfTwoClients(): string {
  const [first, second] = JSON.parse(readFileSync("juno-data/genesis.json", "utf8")).clients;
  return `${first.publicKey},${second.publicKey}`;
}

given("a cluster", "juno up -n 1 --detach", "cp juno-data/genesis.json .");
example("juno contract who --client 1", /[\da-f]{64}/);
example("juno contract publish std/money std/money/escrow", /Published std\/money\/escrow/);
example(`juno contract call std/money 'issue(Unit(@client0, "USD"), main(@client1), 100)'`, /Issued/);
example(balance, /\b100\b.*\n +at index/);
given(
  "money, and the arguments of a transfer",
  `juno contract call std/money 'issue(Unit(@client0, "USD"), main(@client0), 50)'`,
  () =>
    writeFileSync("transfer.json", JSON.stringify({ u: usd, from: mainOf("@client0"), to: mainOf("@client1"), n: 5 })),
);
example("juno contract call std/money transfer --args transfer.json", /\b105\b/, { effect: balance });
example(
  "juno contract call std/money transfer --args transfer.json --keys HEX,HEX --until 5000 --out pay.json",
  /contract sign/,
  { fill: () => ({ "HEX,HEX": keysOfTwoClients() }) },
);
given("the first signature", "juno contract sign pay.json");
example("juno contract sign pay.json --client 1", /contract submit/);
example("juno contract submit pay.json", /\b110\b/, { effect: balance });

let paidAt = "";
example("juno new shop", /Published shop/, { effect: "juno contract publish shop/shop.hop" });
given(
  "a paid order",
  `juno contract call std/money 'issue(Unit(@client0, "EUR"), main(@client1), 4)'`,
  `juno contract call shop/shop.hop 'offer(@client0, "Tea", 4)'`,
  async () => {
    const buy = `'buy(@client0, @client1, id(0x"01"), "Tea", 4, "", 0x"")'`;
    const output = await run(`juno contract call shop/shop.hop ${buy} --client 1 --receipt paid.json -o ndjson`);
    paidAt = /"index":(\d+)/.exec(output)?.[1] ?? "";
    await run(`juno contract rows shop.orders --at-least ${paidAt}`);
  },
  // The payment's commit certificate may reach the disk only with the next write.
  "juno send ObserveAccounts",
  "juno backup node0 copy.sqlite",
);
example(`juno contract rows shop.orders --where '{"state":"Paid"}' -o csv`, /Tea.*Paid/);
example("juno verify paid.json --genesis genesis.json", /^Valid.*Tea/s);
example("juno receipt 16537 > posting.json", /^Valid.*Tea/s, {
  fill: () => ({ 16537: paidAt }),
  effect: "juno verify posting.json",
});
example("juno contract query --ledger copy.sqlite --at 120 std/money 'now'", /^\d{13} for .*\n +at index/, {
  fill: () => ({ 120: paidAt }),
});
example("juno entries --from=-10", /Published shop/);
example("juno entries --since 2026-03-01 --until 2026-03-31 -o csv", /Published shop/, {
  fill: () => ({ "2026-03-01": "2020-03-01", "2026-03-31": "2200-03-31" }),
});

given("three CSV files, and another organisation", "juno client add south-client", () => {
  writeFileSync(
    "postings.csv",
    "reference,date,account,amount,memo\nC-1,2016-01-02,Assets:Bank,900.00,Capital\nC-1,2016-01-02,Equity,-900.00,Capital\n",
  );
  writeFileSync("payments.csv", "reference,date,Payer,Payee,amount\nP-1,2016-03-05,Assets:Bank,Expenses:Rent,200.00\n");
  writeFileSync("bank.csv", "reference,date,amount,memo\nB-1,2016-05-06,-7.25,Fee\nB-2,2016-05-07,-15.50,Card\n");
});
const balances = { effect: "juno books balances trade" };
example("juno books open trade --currency USD", /trade/);
example("juno books import trade postings.csv", /Assets:Bank +900\.00/, balances);
example("juno books import trade payments.csv --column from=Payer --column to=Payee", /Assets:Bank +700\.00/, balances);
example("juno books import trade bank.csv --account Assets:Bank --counterpart Unsorted --check", /22\.75/);
example("juno books undo trade postings.csv --check", /Assets:Bank.*-900\.00/);
example(
  "juno books post trade INV-17 Assets:Bank=12.50 Income:Sales=-12.50 --day 2016-03-31 --memo Tea",
  /Assets:Bank +712\.50/,
  balances,
);
example("juno books receipt trade INV-17 > posting.json", /^Valid.*INV-17/s, { effect: "juno verify posting.json" });
example("juno books reverse trade INV-17 --day 2016-04-01", /Assets:Bank +700\.00/, balances);
example("juno books balances trade --at 2016-12-31 --depth 2 -o csv", /Assets:Bank,700\.00/);
example("juno books balances trade --year 2016 --depth 1", /Expenses .*200\.00/);
example("juno books statement trade Assets:Bank --month 2016-03 -o csv", /INV-17.*712\.50/);
example("juno books export trade > journal.csv", /INV-17-reversal,2016-04-01/, { effect: "cat journal.csv" });
example("juno books export trade --year 2016 -o hledger > 2016.journal", /^2016-03-31 .*Tea/m, {
  effect: "cat 2016.journal",
});
example("juno books account trade Assets:Cash --floor 0", /Assets:Cash/);
example(
  "juno books account trade South --owner south-client --floor=-500 --cosigner south-client --out south.json",
  /contract sign/,
);
const asSouth = "--config juno-data/south-client/config.toml";
given(
  "that both have signed",
  "juno contract sign south.json",
  `juno contract sign south.json ${asSouth}`,
  "juno contract submit south.json",
);
example("juno books debits trade South anyone", /S-1/, {
  fill: () => ({ anyone: `anyone ${asSouth}` }),
  effect: "juno books post trade S-1 South=3 Assets:Bank=-3 --day 2016-06-01",
});
example("juno books close trade 2016-12-31", /2016-12-31/);
example("juno books open shop --currency EUR --keeper client0,gateway", /shop/);
example("juno books list", /^(?=.*USD).*EUR/s);

const asEast = "--config east.toml";
example("juno deal card --name north --listen north.example:10400", /^north\.partner$/m, {
  fill: () => ({ 10400: `${northPort}` }),
});
given(
  "a second party, a contract and documents",
  () => {
    writeFileSync(
      "east.toml",
      `[gateway]\nlisten = "http://127.0.0.1:${eastHttp}"\nclient = "juno-data/client1/config.toml"\ndata = "east-data"\n`,
    );
    copyFromCheckout("test/upgrades/0.4/modules/supply.hop", "supply.hop");
    writeFileSync(
      "offer.json",
      JSON.stringify({ name: "tea", order: { buyer: "@east", seller: "@north", u: usd, price: 800 } }),
    );
    writeFileSync("terms.pdf", "Delivery within ten days.");
    writeFileSync("address.txt", "1 Harbour Road");
  },
  "juno contract publish std/deal",
  () => start(`juno gateway ${asEast}`, /listening/),
  () => untilGateway(reader, "east.toml"),
  `juno deal card --name east --listen 127.0.0.1:${eastPort} ${asEast}`,
  `juno deal partner north.partner ${asEast}`,
  `juno deal allow supply.hop ${asEast}`,
);
example("juno deal partner east.partner", /Accepted east/);
example("juno deal allow supply.hop", /Allowed supply/);
example("juno deal open supply.hop --with east", /^[\da-f]{64}$/m);
example("juno deal list", /supply +north, east/);

let dealId = "";
const fill = () => ({ ID: dealId });
given("the deal's id", async () => {
  dealId = /[\da-f]{8,}/.exec(await run("juno deal list"))?.[0] ?? "";
});
example("juno deal call ID offer --args offer.json --attach terms.pdf", /step 1 by north/, { fill });
example("juno deal attach ID address.txt", /address\.txt.*seal/, { fill });
example("juno deal show ID", /step 0.*step 2/s, { fill });
example(`juno deal query ID 'get orders["tea"].price or 0'`, /^800$/m, { fill });
example("juno deal get ID terms.pdf > terms.pdf", /^Delivery within ten days\.$/, { fill, effect: "cat terms.pdf" });
example("juno deal disclose ID --step 1 --only terms.pdf > proof.json", /^Valid.*terms\.pdf/s, {
  fill,
  effect: "juno verify proof.json",
});
example("juno deal erase ID address.txt", /Erased the document/, { fill });
example("juno deal restore", /step/);

example(`juno contract policy 'role(@client0, "teller")' @client1`, /policy/i);
example(`juno contract policy 'role(@client0, "teller")' 'atLeast(1, [])'`, /policy/i);
example("juno contract policy @client0 'atLeast(2, [@client1, @client2])'", /policy/i);
given("that client0 can no longer pay alone", () =>
  run("juno contract call std/money transfer --args transfer.json", 1),
);
example("juno mirror books.sqlite", /is at index \d+, and follows the log/, { keepsRunning: true });
