/**
 * Follows the pages for clients and the later sections on books, with the shop's cluster. The package's tests follow the
 * pages that begin with an empty folder.
 */

import { once } from "node:events";
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { openLedger } from "../../sdk/index.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { eventually } from "../eventually.ts";
import { findProgram } from "../find-program.ts";
import { headersOf } from "../gateway/token-of.ts";
import { blocksOf, follow, run, stopAll } from "../package/follow-page.ts";
import { ask, read } from "./operator.ts";
import { dismiss, newReader, untilAnswers, untilGateway } from "./reader.ts";

const checkout = join(import.meta.dirname, "../..");
/** Examples in the pages, and their values in this cluster. */
const actual = new Map([
  ["juno up", "juno up -n 1"],
  ["@north", "@client0"],
  ["@east-gateway", "@client2"],
  ["south-client", "client1"],
  ["https://books.example.org", "http://localhost:10300"],
  ["--genesis genesis.json", "--genesis juno-data/genesis.json"],
  ["2026-03-31", "2999-03-31"],
  ["curl ", "curl --silent --show-error --fail "],
]);
const reader = newReader((text) => [...actual].reduce((all, [example, value]) => all.replaceAll(example, value), text));
test.after.always(() => dismiss(reader));

const needing = (tool: string) => (findProgram(tool) === undefined ? test.serial.skip : test.serial);
const save = (file: string, text: string) => writeFileSync(join(reader.folder, file), text);
const ledger = () => openLedger(reader.env.GATEWAY ?? "", { token: reader.env.TOKEN });
const blocks = (page: string, heading?: string, language = "console") =>
  blocksOf(join(checkout, `docs/${page}.md`), language, heading);
const program = (page: string, heading: string, language: string) =>
  reader.adapt(blocks(page, heading, language).join(""));
const example = (file: string) => reader.adapt(readFileSync(join(checkout, "examples/http", file), "utf8"));
/** The first command under a heading, for a test that looks at its output. */
const command = (page: string, heading: string) => /^\$ (.*)/.exec(blocks(page, heading).join(""))?.[1] ?? "";

function runModule(...parts: readonly string[]): Promise<string> {
  save("program.mjs", parts.join("\n"));
  return run(reader, "node program.mjs");
}

/** A program that follows the log never ends, so it is stopped when it has printed what is expected. */
async function untilPrinted(t: ExecutionContext, line: string, expected: RegExp): Promise<void> {
  const follower = { ...reader, running: [] };
  t.teardown(async () => void (await stopAll(follower)));
  save("printed", "");
  await follow(t, follower, [`$ ${line} > printed 2>&1 &`]);
  await eventually(
    () => `${expected} from ${line} in:\n${read(reader, "printed")}`,
    () => expected.test(read(reader, "printed")),
  );
  t.regex(read(reader, "printed"), expected);
}

/** Lets programs import the checkout's source as `juno-bft`, which spares building the package. */
function linkSource(): void {
  const own = join(reader.root, "node_modules/juno-bft");
  mkdirSync(own, { recursive: true });
  const exports = { ".": "./client.mjs", "./http": "./sdk.mjs", "./browser": "./sdk.mjs" };
  writeFileSync(join(own, "package.json"), JSON.stringify({ exports }));
  for (const name of ["client", "sdk"])
    writeFileSync(join(own, `${name}.mjs`), `export * from "${new URL(`../../${name}/index.ts`, import.meta.url)}";`);
}

test.serial("starts the shop as its README says, and sells tea", async (t) => {
  linkSource();
  reader.env.PORT = String((await freePorts(1, "127.0.0.1"))[0]);
  await run(reader, "juno new .");
  for (const step of blocksOf(join(checkout, "examples/shop/README.md"), "console")
    .join("")
    .split(/^(?=\$ )/m)) {
    await follow(t, reader, [step], () => untilAnswers(`http://localhost:${reader.env.PORT}`));
    await untilGateway(reader);
  }
  await stopAll(reader);
  await follow(t, reader, blocks("clients/http", "Tokens"));
  await ledger().send({ module: "std/money", command: 'issue(Unit(@client2, "EUR"), main(@client2), 4)' });
  await ledger().send({ module: "shop", command: 'buy(@client2, @client2, id(0x"17"), "Tea", 4, "", 0x"")' });
});

for (const [tool, file] of [
  ["node", "service.ts"],
  ["python3", "ship.py"],
] as const)
  needing(tool)(`the shop's ${file} sends the local token only to the local gateway (needs ${tool})`, async (t) => {
    const sent: unknown[] = [];
    await using server = createServer((request, response) => {
      sent.push(request.headers.authorization);
      response.writeHead(400).end("{}");
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const url = `http://127.0.0.1:${Object(server.address()).port}`;
    save(`copy-${file}`, read(reader, file).replace("http://localhost:10300", url));
    const folder = temporaryFolder(t);
    mkdirSync(join(folder, "juno-data/gateway"), { recursive: true });
    writeFileSync(join(folder, "juno-data/gateway/token"), "local\n");
    writeFileSync(join(folder, "other-token"), "other\n");
    const { GATEWAY, TOKEN_FILE, ...env } = reader.env;
    const program = `${tool} ${join(reader.folder, `copy-${file}`)} # exits with 1`;
    for (const variables of ["", `GATEWAY=${url}`, `GATEWAY=${url} TOKEN_FILE=other-token`, "TOKEN_FILE=mistyped"])
      await run({ ...reader, folder, env }, `${variables} ${program}`);
    t.deepEqual(sent, ["Bearer local", undefined, "Bearer other"]);
  });

needing("curl")("HTTP: sends, repeats, reads and follows (needs curl)", async (t) => {
  for (const heading of ["Send a command", "Learn its result", "Learn its result", "Read the state"])
    await follow(t, reader, blocks("clients/http", heading));
  await untilPrinted(t, command("clients/http", "Follow the log"), /^data: .*"CreateAccount Ann"/m);
  await follow(t, reader, blocks("clients/http", "Routes of the original Juno"));
});

needing("python3")("HTTP: the programs in Python (needs python3)", async (t) => {
  save("send.py", program("clients/http", "Programs", "python"));
  t.is(await run(reader, "python3 send.py"), 'Created Account: "Python"\n');
  save("follow.py", example("follow.py"));
  await untilPrinted(t, "python3 follow.py", /^\d+ CreateAccount Python$/m);
  save("refused.py", example("follow.py").replace("last + 1", "'nothing'"));
  t.regex(await run(reader, "python3 refused.py # exits with 1"), /^The gateway refuses: .*\bfrom\b/);
});

needing("go")("HTTP: the program in Go (needs go)", async (t) => {
  save("main.go", example("main.go"));
  // With the user's own cache, Go need not compile its standard library again.
  await run({ ...reader, env: process.env }, "go build main.go");
  await untilPrinted(t, "./main", /^\d+ CreateAccount Go$/m);
});

const withGenesis = `import { readFileSync } from "node:fs";
const genesis = JSON.parse(readFileSync("juno-data/genesis.json", "utf8"));`;

test.serial("HTTP: the programs in JavaScript", async (t) => {
  const withKey = `import { createPrivateKey } from "node:crypto";
const key = createPrivateKey(readFileSync("juno-data/client0/key.pem")).toCryptoKey("Ed25519", false, ["sign"]);
const token = process.env.TOKEN;`;
  const signing = program("clients/http", "Without trust in the gateway", "ts");
  t.is(await runModule(withGenesis, withKey, signing, "console.log(text);"), 'Created Account: "Bob"\n');
  save("follow.mjs", program("clients/http", "Programs", "js"));
  await untilPrinted(t, "node follow.mjs", /^\d+ CreateAccount JavaScript /m);
});

const payment = {
  u: { issuer: "@client0", code: "USD" },
  from: { owner: "@client0", name: "main" },
  to: { owner: "@client2", name: "main" },
  n: "30",
};

test.serial("values: issues money to a name, which pays with the JSON of the page on HTTP", async (t) => {
  await follow(t, reader, blocks("clients/javascript", "Names"));
  const body = program("clients/http", "Call a contract", "json")
    .replaceAll("USD", JSON.stringify(payment.u))
    .replaceAll("ANN", JSON.stringify(payment.to))
    .replaceAll("BOB", JSON.stringify(payment.from));
  const headers = headersOf(join(reader.folder, "juno-data"));
  const answer = await fetch(`${reader.env.GATEWAY}/v1/commands`, { method: "POST", headers, body });
  t.regex(await answer.text(), /"amount":"470"/);
});

test.serial("receipts: proves a payment, a balance and a past entry", async (t) => {
  const args = { ...payment, from: payment.to, to: payment.from, n: "170" };
  actual.set("16537", String((await ledger().send({ module: "std/money", command: "transfer", args })).index));
  save("pay.json", JSON.stringify({ ...payment, n: "25" }));
  await follow(t, reader, blocks("clients/receipts"));
  t.regex(await ask(reader, "verify", join(reader.folder, "balance.json")), /^Valid.*\b175\b/s);
  t.regex(await ask(reader, "verify", join(reader.folder, "posting.json")), /^Valid.*transfer.*\b170\b/s);
});

test.serial("the JavaScript client sends commands, calls a contract and checks a receipt", async (t) => {
  const first = program("clients/javascript", "# The JavaScript client", "js");
  t.is(await runModule(first, "console.log(results[1].text);"), "Just (5 % 1)\n");
  const given = `import { checkReceipt, connect } from "juno-bft";
import { money } from "./money.ts";
const ledger = await connect("juno-data/client0/config.toml");
const call = { module: "std/money", command: "transfer", args: ${JSON.stringify(payment)} };
const [{ u, from, to }, payments] = [call.args, [call.args]];`;
  const parts = [program("clients/javascript", "Contracts", "js"), program("clients/receipts", "In programs", "js")];
  t.regex(await runModule(withGenesis, given, ...parts, "await ledger.close();"), /'transfer'.*n: '30'.*'Moved'/s);
  t.regex(
    await ask(reader, "contract", "query", "std/money", 'get purse[Unit(@client0, "USD"), main(@client0)].amount'),
    /\b85\b/,
  );
});

needing("curl")("reading: selects rows and entries (needs curl)", async (t) => {
  const { rows } = JSON.parse(await run(reader, command("clients/http", "Tables")));
  t.like(rows, [{ value: JSON.parse(program("clients/http", "Tables", "json")).rows[0].value }]);
  t.regex(await run(reader, command("clients/http", "Times")), /CreateAccount Ann/);
});

test.serial("reading: exports CSV", async (t) => {
  await follow(t, reader, blocks("clients/http", "CSV"));
  t.regex(read(reader, "orders.csv"), /,Tea,4,.*Paid/);
  t.regex(read(reader, "march.csv"), /buy.*Tea/);
  t.notRegex(read(reader, "march.csv"), /CreateAccount/);
});

needing("sqlite3")("reading: sums a column of the mirror (needs sqlite3)", async (t) => {
  await follow(t, reader, blocks("clients/http", "SQL"));
});

test.serial("changes the shop's contract", async (t) => {
  appendFileSync(join(reader.folder, "shop.hop"), "\ntable stock : Text => Nat\n");
  await follow(t, reader, blocks("clients/build-an-application", "Change the contract"));
  t.regex(read(reader, "shop.ts"), /\bstock\b/);
  t.regex(await ask(reader, "contract", "query", "shop", 'get stock["Tea"] or 7'), /^7 for \d+ gas$/m);
});

/** The book's balances as CSV. The gateway's own command makes it wait for all earlier ones. */
async function balances(): Promise<string> {
  await ledger().send("ObserveAccounts");
  return ask(reader, "books", "balances", "trade", "-o", "csv");
}

test.serial("books: checks a bank's export, imports a FEC, and undoes an import", async (t) => {
  const page = "books";
  await ask(reader, "books", "open", "trade", "--currency", "EUR");
  save("bank.csv", "Date,Description,Amount\n2026-01-05,Rent,-850.00\n");
  t.regex(await run(reader, command(page, "A bank's export")), /^Unsorted .* 850\.00.*Nothing was sent/ms);

  const titles = "JournalCode|EcritureNum|EcritureDate|CompteNum|Debit|Credit";
  const debits = Array.from({ length: 250 }, (_, i) => `AN|1|20260101|${411_000 + i}|1,00|0,00`);
  save("123456789FEC20261231.txt", [titles, ...debits, "AN|1|20260101|101000|0,00|250,00"].join("\n"));
  await follow(t, reader, blocks(page, "A journal, such as a French FEC"));
  t.regex(await balances(), /^101000,-250\.00$.*^890000,0\.00$/ms);
  t.like(await ledger().books.posting("trade", "2026-AN-1/2"), { day: "2026-01-01" });

  save("postings.csv", "reference,date,from,to,amount\nINV-1,2026-02-03,Sales,Till,5\n");
  const imported = await ask(reader, "books", "import", "trade", join(reader.folder, "postings.csv"));
  actual.set("120-450 --postings 328", /--entries (\S+ --postings \d+)/.exec(imported)?.[1] ?? "");
  await follow(t, reader, blocks(page, "Undoing an import"));
  t.regex(await balances(), /^Till,0\.00$/m);
});

test.serial("books: gives an account to another member, with both signatures", async (t) => {
  actual.set("juno contract sign south.json", "$& && $& --client 1");
  await follow(t, reader, blocks("books", "Shared books"));
  t.regex(await balances(), /^South,/m);
  t.regex(await ask(reader, "books", "post", "trade", "1", "South=-5", "Till=5", "--day", "2026-03-01"), /NotOwner/);
});
