/** The buyer's page. It signs each purchase with a key that cannot leave the browser, and checks the receipt itself. */
import { checkReceipt, principalOf, signCall } from "./juno.js";

const find = (selector) => document.querySelector(selector);
const hexOf = (bytes) => Array.from(new Uint8Array(bytes), (byte) => byte.toString(16).padStart(2, "0")).join("");
const randomHex = () => hexOf(crypto.getRandomValues(new Uint8Array(16)));

function resultOf(request) {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

/** IndexedDB can keep a key that no script can read. */
async function loadKeyPair() {
  const opening = indexedDB.open("shop");
  opening.onupgradeneeded = () => opening.result.createObjectStore("keys");
  const db = await resultOf(opening);
  const keys = () => db.transaction("keys", "readwrite").objectStore("keys");
  const kept = await resultOf(keys().get("buyer"));
  if (kept !== undefined) return kept;
  const made = await crypto.subtle.generateKey("Ed25519", false, ["sign"]);
  await resultOf(keys().add(made, "buyer"));
  return made;
}

/** Repeats a request until the service has decided. A signed call runs once, however often it is sent. */
async function post(path, body) {
  for (;;) {
    const response = await fetch(path, { method: "POST", body: JSON.stringify(body) }).catch(() => undefined);
    const answer = response?.status < 500 ? await response.json().catch(() => undefined) : undefined;
    if (answer !== undefined) return answer;
    await new Promise((resolve) => setTimeout(resolve, 1000));
  }
}

const keyPair = await loadKeyPair();
const buyer = await principalOf(keyPair.publicKey);
let shown = await show();

async function show() {
  const visit = await post("visit", { buyer });
  const lineOf = ({ item, state, memo }) =>
    Object.assign(document.createElement("li"), { textContent: `${item}, ${state}. ${memo}` });
  find("#balance").textContent = visit.balance;
  find("select").replaceChildren(...visit.prices.map(({ key, value }, i) => new Option(`${key[1]}: ${value} EUR`, i)));
  find("ul").replaceChildren(...visit.orders.map(({ value }) => lineOf(value)));
  find("button").disabled = false;
  return visit;
}

/** Returns what to tell the buyer. */
async function buy({ item, memo, address }) {
  const { genesis, shop, seller, prices, index } = shown;
  const { key, value: price } = prices[item];
  const salt = randomHex();
  const hidden = hexOf(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(salt + address)));
  const args = { seller, buyer, order: `0x${randomHex()}`, item: key[1], price, memo, address: `0x${hidden}` };
  const call = { module: shop.path, command: "buy", args };
  const signed = await signCall({ genesis, interface: shop, call, keys: [keyPair], after: index });
  const { error, receipt, noReceipt } = await post("buy", { signed, address, salt });
  if (error !== undefined) return error;
  if (receipt === null) return `Paid, without a receipt: ${noReceipt}`;
  const checked = checkReceipt(genesis, receipt, shop);
  if (!checked.ok || !checked.value.ok || checked.value.call?.args.order !== args.order)
    return "The shop has sent a false receipt.";
  Object.assign(find("#receipt"), { href: URL.createObjectURL(new Blob([JSON.stringify(receipt)])), hidden: false });
  return `Paid at index ${checked.value.index}, according to validators ${checked.value.nodes.join(" and ")}.`;
}

find("form").addEventListener("submit", async (event) => {
  event.preventDefault();
  find("button").disabled = true;
  find("#receipt").hidden = true;
  find("[role=status]").textContent = "Waiting for the ledger …";
  find("[role=status]").textContent = await buy(Object.fromEntries(new FormData(event.target))).catch(String);
  shown = await show();
});
