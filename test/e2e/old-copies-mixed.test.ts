/** Seeded mixes of upgrades, new keys and calls, compared with a model. The callers stay connected, but they lag, pause or hear nothing. */
import { setTimeout as sleep } from "node:timers/promises";
import test, { type ExecutionContext } from "ava";
import { eventually } from "../eventually.ts";
import { presentKey, promisedMs, replaceKey, replaceKeyWhilePaused } from "../gateway/replace-key.ts";
import { priceOf, shop, startShop, supplierOf, tariff } from "../gateway/shop.ts";
import fc from "../properties.ts";
import { cases, searchSeed } from "../search-size.ts";
import "../gateway/as-own-user.ts";

type Versions = { readonly shop: number; readonly imported: number };

/** Each with the payment that it means under a version of the shop. */
const forms = [
  { call: { command: "pay(supplier(), price())" }, means: ({ shop }: Versions) => [supplierOf(shop), priceOf(shop)] },
  { call: { command: 'pay("fees", tariff.fee())' }, means: ({ imported }: Versions) => ["fees", imported] },
  {
    call: { command: 'pay("loop", for n in [1, 2], s = 0 { s + n * price() })' },
    means: ({ shop }: Versions) => ["loop", 3 * priceOf(shop)],
  },
  { call: { command: 'pay("literal", 7)' }, means: () => ["literal", 7] },
  { call: { command: "pay", args: { to: "args", n: 9 } }, means: () => ["args", 9] },
];

const calls = fc.array(fc.record({ caller: fc.nat(2), form: fc.nat(forms.length - 1) }), {
  minLength: 2,
  maxLength: 6,
});
/** A step's calls begin once its upgrade has been answered, or with `isRacing` while it is under way. */
const step = fc.record({
  upgrade: fc.constantFrom("shop", "shop", "tariff", undefined),
  isRacing: fc.nat(3).map((n) => n === 0),
  isGatewayHeld: fc.nat(3).map((n) => n === 0),
  calls,
});

const byAll = [0, 1, 2].map((caller) => ({ caller, form: 0 }));
/** With every seed, the first two steps have the plain case. */
const steps = [
  { upgrade: undefined, isRacing: false, isGatewayHeld: false, calls: byAll },
  { upgrade: "shop", isRacing: false, isGatewayHeld: true, calls: byAll },
  ...(await fc.sample(step, { seed: searchSeed, numRuns: cases(14) })),
];

const namedForms = [
  { call: { module: "echo", command: "echo", args: { who: "@client4" } } },
  { call: { module: "echo", command: "echo(@client4)" } },
  { query: { module: "echo", expression: "@client4" } },
];
const namingCallers = ["library", "library behind a proxy", "gateway", "SDK"] as const;

const namedCall = fc.record({ caller: fc.constantFrom(...namingCallers), form: fc.nat(namedForms.length - 1) });
const absences = ["none", "pause", "silence"] as const;
/** Each step replaces a key, which its callers may miss by their `absence`. Its calls begin a second after the change was answered. */
const keyStep = fc.record({
  absence: fc.constantFrom(...absences),
  calls: fc.array(namedCall, { minLength: 2, maxLength: 6 }),
});
const namedByAll = namingCallers.flatMap((caller) => namedForms.map((_, form) => ({ caller, form })));
/** With every seed, the first two steps have the plain cases. */
const keySteps = [
  { absence: "pause", calls: namedByAll },
  { absence: "silence", calls: namedByAll },
  ...(await fc.sample(keyStep, { seed: searchSeed, numRuns: cases(3) })),
];
/** How long the links stay silent after a step's calls have begun. */
const silenceMs = 500;

/** Returns the calls that paid with the values of a version that had been replaced when they began. */
async function runMix(t: ExecutionContext): Promise<string[]> {
  const { open, owner, publish, proxy, holdLog, startGateway } = await startShop(t, 4);
  const ledgers = [await open(2), await open(3)];
  const gateway = await startGateway();
  const model = new Map<string, number>();
  const outdated: string[] = [];
  let versions: Versions = { shop: 1, imported: 1 };
  let newestTariff = 1;
  let keys = 0;

  const send = async (caller: number, call: object): Promise<unknown> => {
    const body = { module: "shop", command: "", ...call };
    if (caller < ledgers.length) return (await ledgers[caller]?.send(body))?.value;
    const key = `key ${keys++}`;
    const answer = await gateway.ask("/v1/commands?wait=60", { call: body }, key);
    if (answer.code === "behind" && answer.effect === "never") return undefined;
    t.like(await gateway.ask("/v1/commands?wait=60", { call: body }, key), { status: 200, index: answer.index });
    return answer.value;
  };
  const upgrade = async (path: string | undefined): Promise<void> => {
    if (path === "tariff") await publish(path, tariff(++newestTariff));
    if (path !== "shop") return;
    await publish(path, shop(versions.shop + 1));
    versions = { shop: versions.shop + 1, imported: newestTariff };
  };

  for (const { isGatewayHeld, isRacing, calls, upgrade: path } of steps) {
    if (isGatewayHeld) await holdLog();
    else proxy.release();
    const upgrading = upgrade(path);
    if (!isRacing) await upgrading;
    const atStart = versions;
    const values = await Promise.all(calls.map(({ caller, form }) => send(caller, forms[form]?.call ?? {})));
    await upgrading;
    for (const [i, { caller, form }] of calls.entries()) {
      if (values[i] === undefined) {
        t.true(form < 3, "a call without a module's code was refused");
        continue;
      }
      const [to = "", amount] = values[i] as string[];
      const allowed = [atStart, versions].map((one) => String(forms[form]?.means(one)));
      if (!allowed.includes(`${to},${amount}`))
        outdated.push(`${caller < 2 ? "library" : "gateway"}: ${to}, ${amount}`);
      model.set(to, (model.get(to) ?? 0) + Number(amount));
    }
  }
  proxy.release();
  const { index: atLeast } = await owner.send("ObserveAccounts");
  const { rows } = await gateway.ask(`/v1/tables/shop.paid?atLeast=${atLeast}&limit=1000`);
  const paid = rows.map(({ key, value }: { key: string[]; value: string }) => [key[0], Number(value)]);
  t.deepEqual(Object.fromEntries(paid), Object.fromEntries(model));
  return outdated;
}

/** Returns the calls in which a name stood for a key that had been replaced a second before. */
async function runKeyMix(t: ExecutionContext): Promise<string[]> {
  const { dir, open, publish, proxy, proxyFor, signingAt, startGateway } = await startShop(t, 4);
  await publish("echo", "command echo (who : Principal) = who\n");
  const proxies = [proxy, await proxyFor(3)];
  const libraries = { library: await open(2), "library behind a proxy": await open(3) };
  const gateway = await startGateway();
  const signing = await signingAt(gateway.url, 0);

  /** Undefined if the gateway refuses a call without effect, or a query. */
  const send = async ({ caller, form }: (typeof namedByAll)[number]): Promise<unknown> => {
    const { call, query } = namedForms[form] ?? {};
    if (caller === "library" || caller === "library behind a proxy") {
      const ledger = libraries[caller];
      return (await (call ? ledger.send(call) : ledger.query("echo", "@client4"))).value;
    }
    // An SDK with a signer needs `args`.
    if (caller === "SDK" && call?.args !== undefined) return (await signing.send(call)).value;
    const answer = await (call ? gateway.ask("/v1/commands?wait=60", { call }) : gateway.ask("/v1/query", query));
    if (answer.status === 503 && answer.effect === "never") return undefined;
    if (query !== undefined && answer.code === "behind") return undefined;
    t.like(answer, { status: 200, ok: true });
    return answer.value;
  };
  /** Each caller learns the present key, so that only the next change can be missed. */
  const untilAllKnow = async (key: string): Promise<void> => {
    for (const caller of namingCallers)
      await eventually(`the key at the ${caller}`, async () => (await send({ caller, form: 0 })) === key || undefined);
  };

  const outdated = new Set<string>();
  await untilAllKnow(presentKey(dir));
  for (const { absence, calls } of keySteps) {
    const speakers = absence === "silence" ? proxies.map(({ silence }) => silence()) : [];
    const key = absence === "pause" ? replaceKeyWhilePaused(dir) : await replaceKey(dir);
    if (absence !== "pause") await sleep(promisedMs);
    const sending = Promise.all(calls.map(send));
    if (absence === "silence") await Promise.race([sending, sleep(silenceMs)]);
    for (const speak of speakers) speak();
    for (const [i, value] of (await sending).entries())
      if (value !== undefined && value !== key) outdated.add(`${calls[i]?.caller} after a ${absence}`);
    await untilAllKnow(key);
  }
  return [...outdated];
}

test.serial("no call pays with the values of a replaced version", async (t) => {
  t.deepEqual(await runMix(t), []);
});

test.serial("no name stands for a replaced key", async (t) => {
  t.deepEqual(await runKeyMix(t), []);
});
