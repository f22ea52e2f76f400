/** The seller's service. It talks to the seller's own gateway, and decides whose commands it relays: browsers never reach the gateway. */
import { hash } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer, type IncomingMessage } from "node:http";
import { json } from "node:stream/consumers";
import { openLedger, Refused, readSignedCall, type SignedFile } from "juno-bft/http";
import { money } from "./money.ts";
import { shop } from "./shop.ts";

// The local gateway has its token in this file, if it needs one. No other gateway may get that token.
const localFile = "juno-data/gateway/token";
const hasLocalToken = process.env.GATEWAY === undefined && existsSync(localFile);
const tokenFile = process.env.TOKEN_FILE ?? (hasLocalToken ? localFile : undefined);
const options = tokenFile === undefined ? {} : { token: await readFile(tokenFile, "utf8") };
const ledger = openLedger(process.env.GATEWAY ?? "http://localhost:10300", options);
const [store, bank] = [ledger.contract(shop), ledger.contract(money)];
const genesis = await ledger.genesis();
const seller = await ledger.principal();
const vouchers = { issuer: seller, code: "EUR" };

const bodyBytesMax = 16_000;
const gasMax = 100_000;

const files: Readonly<Record<string, readonly [type: string, file: URL]>> = {
  "/": ["text/html", new URL("index.html", import.meta.url)],
  "/page.js": ["text/javascript", new URL("page.js", import.meta.url)],
  "/juno.js": ["text/javascript", new URL(import.meta.resolve("juno-bft/browser"))],
};

/** A request that is wrong: nothing was sent. */
class BadRequest extends Error {}

/** All that the page shows. A new buyer gets play money. */
async function visit({ buyer }: { readonly buyer: string }): Promise<object> {
  if (!/^key:[\da-f]{64}$/.test(buyer)) throw new BadRequest("buyer: expected a key");
  const account = { owner: buyer, name: "main" };
  const [purse] = await Array.fromAsync(bank.rows("purse", { key: [vouchers, account] }));
  // With an idempotency key, two visits at once still pay one gift.
  if (purse === undefined) await bank.call.issue({ u: vouchers, to: account, n: 100n }, { key: `gift for ${buyer}` });
  const prices = await Array.fromAsync(store.rows("prices", { key: [seller] }));
  const orders = await Array.fromAsync(store.rows("orders", { key: [seller], where: { buyer } }));
  const [newest] = await ledger.entries(-1);
  return { genesis, shop, seller, index: newest?.index ?? 0, balance: purse?.value.amount ?? 100n, prices, orders };
}

type Purchase = { readonly signed: SignedFile; readonly address: string; readonly salt: string };

/** Relays a purchase from this seller, and nothing else. A real shop would store the address and its salt here. */
async function buy({ signed, address, salt }: Purchase): Promise<object> {
  const { module, command, args, gas } = readSignedCall(signed, shop);
  if (module !== shop.path || command !== "buy" || gas > gasMax || !("seller" in args) || args.seller !== seller)
    throw new BadRequest("not a purchase from this shop");
  if (args.address !== `0x${hash("sha256", salt + address)}`)
    throw new BadRequest("the buyer has signed another address");
  return ledger.send({ signed }, { key: hash("sha256", JSON.stringify(signed)), receipt: true });
}

async function answer(request: IncomingMessage): Promise<object> {
  if (!(Number(request.headers["content-length"]) <= bodyBytesMax)) throw new BadRequest("expected a short JSON body");
  const body = await json(request);
  if (request.url === "/visit") return visit(body as { buyer: string });
  if (request.url === "/buy") return buy(body as Purchase);
  throw new BadRequest("no such address");
}

/** After a 503 nobody knows whether the command took effect, and the page sends the same one again. */
function statusOf(error: unknown): number {
  if (error instanceof Refused) return 422;
  return error instanceof BadRequest || error instanceof SyntaxError || error instanceof TypeError ? 400 : 503;
}

const server = createServer(async (request, response) => {
  const [type = "application/json", file] = files[request.url ?? ""] ?? [];
  response.setHeader("Content-Type", `${type}; charset=utf-8`);
  const withBigints = (_: string, value: unknown): unknown => (typeof value === "bigint" ? String(value) : value);
  try {
    response.end(file === undefined ? JSON.stringify(await answer(request), withBigints) : await readFile(file));
  } catch (error) {
    response.writeHead(statusOf(error)).end(JSON.stringify({ error: String(error) }));
  }
});

await store.call.offer({ seller, item: "Tea", price: 4n });
const { index } = await store.call.offer({ seller, item: "Teapot", price: 35n });
const port = Number(process.env.PORT ?? 8080);
server.listen(port, "localhost", () => console.log(`The shop is at http://localhost:${port}`));

for await (const { fields } of store.events("Bought", { from: index }))
  if (fields.seller === seller) console.log(`Sold: ${fields.item} for ${fields.price}`);
