/** The ways to pay: through the library, through a gateway's key, and through a gateway with a signer. */
import { setTimeout as sleep } from "node:timers/promises";
import * as library from "../../../client/index.ts";
import { readKeyFile } from "../../../config/files/key-file.ts";
import { opensslEngine } from "../../../pools/openssl.ts";
import * as sdk from "../../../sdk/index.ts";
import { seeded } from "../../chaos/seeded.ts";
import { accepted } from "../../cluster/reason-of.ts";
import type { Random } from "../../sim/random.ts";
import { accountCount, busyAccounts, largeAmount, type Payment } from "../bank.ts";
import { type Effect, type Outcome, readJournals } from "../observations.ts";
import { readBalance } from "./reading.ts";
import { type Activity, recordIfDefect, type User } from "./user.ts";

type Order = { readonly id: string; readonly payment: Payment };
type End = (Outcome & { readonly receipt?: sdk.Receipt | null }) | Error;
type Way = { readonly via: string; readonly client: number; readonly ledger: sdk.HttpLedger };
/** The orders of one idempotency key. */
type Keyed = { readonly way: Way; readonly key: string; readonly orders: readonly Order[]; tries: number };

/** An answer can stay unknown forever, as after 410. */
const triesMax = 8;

export function payingActivities(user: User): Record<string, Activity> {
  const { random, clients, genesis } = user;
  const { secretSeed } = accepted(readKeyFile(`${user.dir}/client${clients.signer}/key.pem`));
  const signer = { client: clients.signer, sign: async (bytes: Uint8Array) => opensslEngine.sign(bytes, secretSeed) };
  const waysOf = (name: "gateway" | "signer", options: sdk.LedgerOptions): Way[] =>
    user.gateways.map((url, i) => ({
      via: `${name} ${i}`,
      client: clients[name],
      ledger: sdk.openLedger(url, options),
    }));
  const [plain, signed] = [waysOf("gateway", {}), waysOf("signer", { signer, genesis, interface: user.bank })];
  const repeats = keysOfEarlierLives(user, [...plain, ...signed]);
  const payBy = (way: Way, payments: readonly Payment[]): Promise<boolean> =>
    payWithKey(user, { way, key: user.newName(), orders: ordersOf(user, payments), tries: 0 }, repeats);
  const size = (): number => random.pick([1, 1, 1, 3]);
  const unique = (count: number): Payment[] => Array.from({ length: count }, () => paymentOf(random, user.newName()));
  const equal = (everyMs: number, count: number): Promise<Payment[]> => equalPayments(user, everyMs, count);
  return {
    library: {
      restMs: 100,
      round: async () => payByLibrary(user, random.chance(0.3) ? await equal(200, 1) : unique(1)),
    },
    sendAll: { restMs: 0, round: async () => payByLibrary(user, await equal(2_000, user.waveSize)) },
    gateway: {
      restMs: 100,
      round: async () => payBy(random.pick(plain), random.chance(0.3) ? await equal(200, size()) : unique(size())),
    },
    signer: { restMs: 200, round: () => payBy(random.pick(signed), unique(size())) },
    // Two gateways cannot tell equal payments of one signer apart: docs/clients/exactly-once.md, Sharing a key.
    "equal signer": { restMs: 0, round: async () => payBy(random.pick(signed.slice(0, 1)), await equal(500, size())) },
    repeat: {
      restMs: 100,
      round: async () => {
        const areDone = await Promise.all(repeats.splice(0, 4).map((keyed) => payWithKey(user, keyed, repeats)));
        return areDone.length === 0 || areDone.includes(true);
      },
    },
  };
}

function paymentOf(random: Random, memo: string): Payment {
  const account = (): number => (random.chance(0.8) ? random.pick(busyAccounts) : random.between(0, accountCount - 1));
  const [from, to] = [account(), account()];
  return from === to ? paymentOf(random, memo) : { memo, from, to, amount: random.between(1, largeAmount) };
}

/** Waits for the next multiple of `everyMs`. All processes that do so go on at the same moment, with the same payments. */
async function equalPayments({ seed }: User, everyMs: number, count: number): Promise<Payment[]> {
  const now = performance.timeOrigin + performance.now();
  const moment = (Math.floor(now / everyMs) + 1) * everyMs;
  await sleep(moment - now);
  const memo = `equal ${moment}`;
  const random = seeded(seed, memo);
  return Array.from({ length: count }, () => paymentOf(random, memo));
}

function ordersOf(user: User, payments: readonly Payment[]): Order[] {
  return payments.map((payment) => ({ id: user.newName(), payment }));
}

function callOf({ payment }: Order): { module: string; command: string; args: Payment } {
  return { module: "bank", command: "pay", args: payment };
}

/** Some users give up so early that their command is still on its way. */
function patienceOf({ random, isEnding }: User): AbortSignal {
  // Payers who keep giving up and sending more would never get an answer from a slow gateway.
  if (isEnding) return AbortSignal.timeout(60_000);
  return AbortSignal.timeout(random.chance(0.1) ? random.between(1, 100) : 10_000);
}

export async function payByLibrary(
  user: User,
  payments: readonly Payment[],
  receipt: boolean = user.random.chance(0.2),
): Promise<boolean> {
  const [orders, signal] = [ordersOf(user, payments), patienceOf(user)];
  const [call, ...more] = orders.map(callOf);
  const via = more.length === 0 ? "library" : "sendAll";
  user.record(...orders.map((order) => ({ kind: "send" as const, via, client: user.clients.library, ...order })));
  const sending =
    call !== undefined && more.length === 0
      ? user.library.send(call, { signal, receipt }).then((result) => [result])
      : user.library.sendAll(orders.map(callOf), { signal });
  const ends = await sending.catch((error: Error & { results?: End[] }) => error.results ?? orders.map(() => error));
  return recordEnds(user, via, orders, ends).every((effect) => effect === "done");
}

async function payWithKey(user: User, keyed: Keyed, repeats: Keyed[]): Promise<boolean> {
  const { way, key, orders } = keyed;
  const [{ via, client, ledger }, signal] = [way, patienceOf(user)];
  const [call, ...more] = orders.map(callOf);
  user.record(...orders.map((order) => ({ kind: "send" as const, via, client, key, ...order })));
  const sending =
    call !== undefined && more.length === 0
      ? ledger.send(call, { key, signal, receipt: user.random.chance(0.2) }).then((result) => [result])
      : ledger.batch(orders.map(callOf), { key, signal });
  const ends: End[] = await sending.catch((error: Error) => orders.map(() => error));
  const [effect] = recordEnds(user, via, orders, ends);
  // A first "never" is not repeated, so that the log can contradict it.
  const isRepeated = effect === "done" ? user.random.chance(0.2) : effect === "unknown" || keyed.tries > 0;
  if (isRepeated && ++keyed.tries < triesMax) repeats.push(keyed);
  // A gateway's reads include the commands that it has answered.
  const [end] = ends;
  if (end !== undefined && !(end instanceof Error) && user.random.chance(0.3))
    await readBalance(user, via, end.index, (expression) => ledger.query("bank", expression, { signal }));
  return effect === "done";
}

function recordEnds(user: User, via: string, orders: readonly Order[], ends: readonly End[]): Effect[] {
  return orders.map(({ id }, i) => {
    const given = ends[i] ?? new Error("assert: each command has an end");
    const end: End = given instanceof library.Refused || given instanceof sdk.Refused ? given.result : given;
    if (end instanceof Error) {
      recordIfDefect(user, via, end);
      user.record({ kind: "error", via, id, effect: effectOf(end), text: `${end}` });
      return effectOf(end);
    }
    const { receipt, ...outcome } = end;
    user.known = Math.max(user.known, outcome.index);
    user.record({ kind: "result", via, id, outcome });
    if (receipt) recordReceipt(user, via, outcome.index, receipt);
    return "done";
  });
}

/** As docs/clients/exactly-once.md and javascript.md describe the errors. */
function effectOf(error: Error): Effect {
  if (error instanceof sdk.GatewayError) return error.effect;
  const hasSentNothing = error instanceof library.StillPending && error.requests.length === 0;
  return hasSentNothing || error instanceof library.RequestTaken || error instanceof TypeError ? "never" : "unknown";
}

function recordReceipt({ record, genesis, bank }: User, via: string, index: number, receipt: sdk.Receipt): void {
  const checked = sdk.checkReceipt(genesis, receipt, bank);
  if (checked.ok) record({ kind: "receipt", via, index, outcome: checked.value });
  else record({ kind: "defect", via, text: `the receipt of ${index} is refused: ${checked.reason}` });
}

/** After a crash, a program repeats its latest keys. Only the gateway knows what became of them. */
function keysOfEarlierLives({ journals, name }: User, ways: readonly Way[]): Keyed[] {
  const sends = readJournals(journals, `${name}.`).filter((one) => one.kind === "send");
  return [...Map.groupBy(sends, ({ key }) => key)].slice(-8).flatMap(([key, sent]) => {
    const way = ways.find(({ via }) => via === sent[0]?.via);
    const orders = [...new Map(sent.map(({ id, payment }) => [id, { id, payment }])).values()];
    return key === undefined || way === undefined ? [] : [{ way, key, orders, tries: 1 }];
  });
}
