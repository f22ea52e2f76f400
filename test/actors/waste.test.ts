/** docs/internals/requests.md, Accounts: all clients share one small allowance for waste. */
import test from "ava";
import {
  accountOf,
  chargeWaste,
  clientAccountId,
  createAccounts,
  isInDebt,
  ofAllWaste,
  payForCommit,
  payForTime,
  peerAccountId,
  wasteMax,
  wasteOfOneMin,
} from "../../actors/receiver/accounts.ts";
import { withWrongSignature } from "../../bench/faults/client-faults.ts";
import fc from "../properties.ts";
import { cases } from "../search-size.ts";
import { commandOf, digest, frameOf, inForce } from "../wire/cluster.ts";
import { receiverBench } from "./receiver-bench.ts";

test("clients that waste all they can stay within one bound in every window, at any rate of commits", async (t) => {
  const attack = fc.record({
    clients: fc.integer({ min: 1, max: 20 }),
    cost: fc.integer({ min: 100, max: 5000 }),
    commits: fc.nat(1000),
    isOn: fc.array(fc.boolean(), { minLength: 8, maxLength: 8 }),
  });
  const isBounded = fc.property(attack, ({ clients, cost, commits, isOn }) => {
    const accounts = createAccounts();
    const [honest, ...faulty] = Array.from({ length: 1 + clients }, (_, id) =>
      accountOf(accounts, clientAccountId(id, true)),
    );
    return isOn.every((isAttacking) => {
      let wasted = 0;
      for (let ms = 0; ms < 5000; ms += 20) {
        while (isAttacking && !faulty.every(isInDebt)) {
          for (const account of faulty.filter((other) => !isInDebt(other))) {
            chargeWaste(accounts, account, cost);
            wasted += cost;
          }
        }
        payForCommit(accounts, commits, 150 * commits);
        payForTime(accounts, 20, 3);
      }
      chargeWaste(accounts, honest, wasteOfOneMin);
      return !isInDebt(honest) && wasted <= wasteMax + clients * cost + 5_000_000 * ofAllWaste;
    });
  });
  await t.notThrowsAsync(fc.assert(isBounded, { numRuns: cases(30) }));
});

test("a lone client is stopped just above the allowance, and a peer never", (t) => {
  const isStopped = (id, waste) => {
    const accounts = createAccounts();
    chargeWaste(accounts, accountOf(accounts, id), waste);
    return isInDebt(accountOf(accounts, id));
  };
  t.deepEqual(
    [-1, 0, 1].map((more) => isStopped(clientAccountId(7, true), wasteMax + more)),
    [false, false, true],
  );
  t.false(isStopped(peerAccountId(1, true), 10 * wasteMax));
});

test("two batches with wrong signatures stop their client until time has paid for them, and nobody else", (t) => {
  const bench = receiverBench();
  const valid = (at) => commandOf(7, at + 1, Uint8Array.of(1));
  const commands = Array.from({ length: 200 }, (_, at) => (at % 8 === 0 ? withWrongSignature(valid(at)) : valid(at)));
  const refusedAfter = (mail) => {
    bench.mail(mail);
    bench.answerAll();
    return bench.state.rejects["command with an invalid signature"];
  };
  const frame = frameOf({ $case: "commandBatch", value: { client: 7, commands } });
  t.deepEqual(
    [1, 2, 3].map(() => refusedAfter({ kind: "frame", entrance: "client", connection: 1, frame })),
    [25, 50, 50],
  );
  t.is(bench.holds.at(-1), "1 held");
  bench.frame("client", commandOf(8, 1, Uint8Array.of(1)), 2);
  bench.answerAll();
  t.deepEqual([...bench.posts.at(-1).mail.entries.clients], [8]);
  bench.mail({ kind: "committedUpTo", index: 100_000, bytes: 0 });
  t.is(refusedAfter({ kind: "later", passedMs: 20 }), 50);
  t.is(refusedAfter({ kind: "later", passedMs: 1000 }), 75);
});

test("copies in a batch are waste before any of them is committed, but another order is none", (t) => {
  const isStopped = (requestAt) => {
    const bench = receiverBench();
    const commands = Array.from({ length: 200 }, (_, at) => commandOf(7, requestAt(at), Uint8Array.of(1)));
    const frame = frameOf({ $case: "commandBatch", value: { client: 7, commands } });
    for (let sent = 0; sent < 10; sent++) bench.frame("client", frame);
    return isInDebt(accountOf(bench.state.accounts, clientAccountId(7, false)));
  };
  t.deepEqual([(at) => 1 + (at % 2), (at) => 200 - at].map(isStopped), [true, false]);
});

const wasteOf = ({ state }, client) => accountOf(state.accounts, clientAccountId(client, false)).wasted;

function chargeByApplier(bench, client, waste) {
  bench.mail({ kind: "charge", charges: [[clientAccountId(client, false), 0, waste]] });
}

/** The configuration in which client 7 has another key. */
function withNewKey() {
  const { configuration } = inForce;
  const publicKey = configuration.validators[0].publicKey;
  const clients = configuration.clients.map((client) => (client.id === 7 ? { ...client, publicKey } : client));
  return {
    kind: "configured",
    configuration: { ...configuration, index: 5, clients },
    origin: { term: 2, index: 5, hash: digest(5) },
  };
}

test("waste that the applier reports stops its client", (t) => {
  const bench = receiverBench();
  chargeByApplier(bench, 7, wasteMax + 1);
  bench.frame("client", commandOf(7, 1, Uint8Array.of(1)));
  bench.answerAll();
  t.deepEqual([bench.holds, bench.posts], [["1 held"], []]);
});

test("a replaced key starts without waste", (t) => {
  const bench = receiverBench();
  for (const client of [7, 8]) chargeByApplier(bench, client, wasteMax);
  bench.mail(withNewKey());
  t.deepEqual([wasteOf(bench, 7), wasteOf(bench, 8)], [0, wasteMax]);
});

test("a command that a change of the configuration overtakes is no waste", (t) => {
  const bench = receiverBench();
  bench.frame("client", commandOf(7, 1, Uint8Array.of(1)));
  bench.mail(withNewKey());
  bench.answerAll();
  t.deepEqual([bench.state.rejects, wasteOf(bench, 7)], [{ "command for another configuration": 1 }, 0]);
});

test("clients with some waste share one turn in a batch, and are not read while a message of theirs waits", (t) => {
  const bench = receiverBench();
  for (const client of [7, 8]) {
    chargeByApplier(bench, client, wasteOfOneMin + 1);
    const commands = Array.from({ length: 600 }, (_, at) => commandOf(client, at + 1, Uint8Array.of(1)));
    const frame = frameOf({ $case: "commandBatch", value: { client, commands } });
    bench.mail({ kind: "frame", entrance: "client", connection: client, frame, more: true });
  }
  bench.mail({ kind: "drained" });
  t.deepEqual(bench.holds, ["7 held", "8 held"]);
  bench.answerAll();
  const sizes = bench.posts.map(({ mail }) => mail.entries.count);
  t.true(Math.max(...sizes) <= 256, `${sizes}`);
  t.deepEqual(bench.holds.slice(2), ["7 released", "8 released"]);
});
