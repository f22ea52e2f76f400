/** The limits that a gateway sets on connections, refused proposals and disclosures. The tests are serial, since they replace the clocks. */
import { createPublicKey, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { mock } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import test, { type ExecutionContext } from "ava";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { generateTlsKey, issueCertificate } from "../../cluster/tls/issue-certificate.ts";
import { noPayments } from "../../deals/public-step.ts";
import { createParty } from "../../deals/step.ts";
import { type Card, type DealFolder, fingerprintOf } from "../../gateway/deals/cards.ts";
import { disclose } from "../../gateway/deals/disclose.ts";
import type { Host } from "../../gateway/deals/host.ts";
import * as limits from "../../gateway/deals/limits.ts";
import { encodeMessage } from "../../gateway/deals/messages.ts";
import { partnerAnswers } from "../../gateway/deals/partner-answers.ts";
import { type Answers, listenToPartners } from "../../gateway/deals/partner-server.ts";
import { erase, write } from "../../gateway/deals/store.ts";
import { takeStep } from "../../gateway/deals/take-step.ts";
import { openParty, type PartyDisk, principalNamed, publicKeyNamed, tab } from "./sim-parts.ts";
import "../gateway/as-own-user.ts";

const [ann, deal, salt] = [principalNamed("ann"), "ab".repeat(32), new Uint8Array(32)];

test.afterEach.always(() => mock.reset());

function cardOf(name: string) {
  const key = generateTlsKey();
  const cert = issueCertificate({ key }, { name, hosts: [], publicKey: createPublicKey(key) }, 1);
  const card = {
    name,
    principal: principalNamed(name),
    certificate: new X509Certificate(cert).raw.toString("base64"),
  } as Card;
  const filed = { file: "", fingerprint: fingerprintOf(card), bind: "", gib: 1, accepted: 0, expiresMs: 0 };
  return { ...filed, card, cert, key: key.export({ type: "pkcs8", format: "pem" }).toString() };
}

const [own, bob, eve, unknown] = [cardOf("ann"), cardOf("bob"), cardOf("eve"), cardOf("unknown")];

/** Ann's port, on which timers run only by `mock.timers.tick`. */
async function openPort(t: ExecutionContext) {
  const [port = 0] = await freePorts(1, "127.0.0.1");
  const address = { host: "127.0.0.1", port };
  const folder: DealFolder = { path: "", own: () => [own], partners: () => [bob, eve], contracts: () => [] };
  const answers = { settled: async () => ({ ok: true, value: null }) } as Partial<Answers> as Answers;
  const server = await listenToPartners(address, {
    folder,
    answers,
    timeoutScale: 1,
    onFailure: (error) => t.fail(String(error)),
  });
  t.teardown(server.close);
  mock.timers.enable({ apis: ["setTimeout"] });
  const opened = async (socket: Socket, event: string) => {
    const closed = new Promise((resolve) => socket.on("error", () => {}).once("close", resolve));
    await once(socket.resume(), event);
    return { socket, closed };
  };
  return {
    silent: () => opened(connect(address), "connect"),
    as: ({ key, cert }: typeof own) =>
      opened(
        connectTls({ ...address, key, cert, ca: own.cert, servername: "ann", checkServerIdentity: () => undefined }),
        "secureConnect",
      ),
  };
}

/** The status of the answer to one question. */
function ask({ socket, closed }: { socket: Socket; closed: Promise<unknown> }): Promise<string> {
  const body = encodeMessage({ deal, index: 1 });
  const answer = new Promise<string>((resolve) => socket.once("data", (data) => resolve(data.toString().slice(9, 12))));
  socket.write(
    Buffer.concat([
      Buffer.from(`POST /v1/settled HTTP/1.1\r\nHost: ann\r\nContent-Length: ${body.length}\r\n\r\n`),
      body,
    ]),
  );
  return Promise.race([answer, closed.then(() => "closed")]);
}

// It runs first: sockets of other tests clear their timers late, which would remove this one from the replaced clock.
test.serial("a step waits a minute behind one that does not end", async (t) => {
  using party = openParty("ann");
  mock.timers.enable({ apis: ["setTimeout"] });
  const requests = { active: new Map(), queues: new Map([[deal, new Promise<undefined>(() => undefined)]]) };
  const taken = takeStep(hostOf(party), requests, { deal, documents: [], key: ["shop", "1"], fingerprint: "" });
  await nextTurn();
  mock.timers.tick(limits.queueMs - 1);
  t.is(await Promise.race([taken, nextTurn("waits")]), "waits");
  mock.timers.tick(1);
  t.like(await taken, { code: "busy", effect: "never" });
  t.deepEqual([requests.active.size, requests.queues.size], [0, 1]);
});

test.serial("strangers have 64 connections of five seconds each, and keep no partner out", async (t) => {
  const port = await openPort(t);
  const early = await port.as(bob);
  t.is(await ask(early), "200");
  const [first, second, third] = [await port.as(unknown), await port.as(unknown), await port.as(unknown)];
  const silent = [];
  while (silent.length < limits.strangersMax - 3) silent.push(await port.silent());
  // It counts as a stranger until its handshake ends.
  const late = await port.as(eve);
  t.deepEqual([await ask(late), await ask(first), await ask(second)], ["200", "closed", "401"]);
  mock.timers.tick(limits.strangerMs - 1);
  t.is(await ask(third), "401");
  const last = await port.as(unknown);
  mock.timers.tick(1);
  await Promise.all(silent.map(({ closed }) => closed));
  mock.timers.tick(limits.strangerMs);
  t.deepEqual([await ask(last), await ask(early), await ask(late)], ["closed", "200", "200"]);
});

test.serial("a partner's 17th connection closes its oldest one, and none of another partner", async (t) => {
  const port = await openPort(t);
  const all = [await port.as(eve)];
  const openAnother = async () => {
    const one = await port.as(bob);
    t.is(await ask(one), "200");
    all.push(one);
    return Promise.all(all.slice(0, 3).map(ask));
  };
  for (let count = 1; count <= limits.partnerConnectionsMax; count++) t.false((await openAnother()).includes("closed"));
  t.deepEqual(await openAnother(), ["200", "closed", "200"]);
});

/** Ann's gateway, whose ledger has this row. */
function hostOf({ own, store, machines }: PartyDisk, row?: { parties: string[]; steps: number; head: string }): Host {
  const view = { index: 5, now: 1_000_000, row, erasures: [], found: [], next: undefined };
  const ledger = {
    readRows: async () => ({ ok: true, value: view }),
    prove: async () => ({ index: view.index, head: row?.head, receipt: {} }),
    isConnected: async () => true,
  };
  return {
    own,
    store,
    machines,
    ledger,
    party: createParty(),
    unproven: new Set(),
    jobs: new Map(),
    pauses: new Map(),
    fetched: new Set(),
  } as unknown as Host;
}

test.serial("a partner's refused proposals get a tenth of the time, and its signed ones do not count", async (t) => {
  using party = openParty("ann");
  const checkMs = 100;
  let [now, count, flaw] = [0, 0, undefined as string | undefined];
  mock.method(performance, "now", () => now);
  const allows = () => {
    now += checkMs;
    return flaw === undefined;
  };
  const { propose } = partnerAnswers(hostOf({ ...party, own: { ...party.own, allows } }));
  const answerTo = async (name: string) => {
    const items = [salt, tab.item, new Uint8Array(0)].map((content) => ({ salt, content }));
    const [parties, keys] = [[principalNamed(name), ann], [name, "ann"].map(publicKeyNamed)];
    const answer = await propose(principalNamed(name), {
      target: { parties },
      time: 1_000_000 - count++,
      index: 5,
      keys,
      items,
    });
    return answer.ok ? "signed" : answer.code;
  };
  while (now < 2 * limits.refusedBurstMs) t.is(await answerTo("bob"), "signed");

  flaw = "it is not allowed";
  const codes = [];
  for (let i = 0; i < 14; i++) codes.push(await answerTo("bob"));
  // The burst allows ten, time pays off one meanwhile, and the last one exceeds the limit.
  t.deepEqual(codes, [...Array(12).fill("refused"), "busy", "busy"]);
  t.is(await answerTo("eve"), "refused");
  let spentMs = 0;
  for (const end = now + 100_000; now < end; now += checkMs)
    if ((await answerTo("bob")) === "refused") spentMs += checkMs;
  t.is(spentMs, 100_000 * limits.refusedShare);

  flaw = undefined;
  now += checkMs / limits.refusedShare;
  t.is(await answerTo("bob"), "signed");
});

test.serial("a disclosure has at most 64 MiB, and single steps of a larger deal can be disclosed", async (t) => {
  using party = openParty("ann");
  const sizes = [...Array(8).fill(limits.disclosureBytesMax / 8), 1];
  const heads = sizes.map((_, number) => (number === 0 ? deal : `step ${number}`));
  const label = Buffer.from('{"name":"a","type":"a/b"}\n');
  for (const [number, size] of sizes.entries()) {
    const opened = { salt, content: Buffer.concat([label], size) };
    const items = [
      ...["key", "action", "outcome"].map((seal) => ({ seal, opened: undefined })),
      { seal: `seal ${number}`, opened },
    ];
    const shown = {
      deal,
      number,
      head: heads[number] ?? "",
      before: heads[number - 1],
      by: ann,
      time: 1,
      root: "",
      payments: noPayments,
    };
    write(party.store, {
      kind: "hold",
      parties: [ann],
      steps: [{ ...shown, state: "pending", key: undefined, command: undefined, items }],
    });
  }
  const host = hostOf(party, { parties: [ann], steps: 8, head: "step 8" });
  const shownBytes = async (choice: object) => {
    const made = await disclose(host, deal, choice);
    if (!made.ok) return made.code;
    return made.value.steps
      .flatMap(({ items = [] }) => items)
      .reduce((sum, { content = "" }) => sum + Buffer.byteLength(content, "base64"), 0);
  };
  t.is(await shownBytes({ all: true }), "too-large");
  t.is(await shownBytes({ step: 1, seals: ["seal 1"] }), sizes[1]);
  erase(party.store, { id: deal, parties: [ann] }, "seal 8");
  t.is(await shownBytes({ all: true }), limits.disclosureBytesMax);
});
