import { setTimeout as delay } from "node:timers/promises";
import test from "ava";
import { createNodeStateMachine } from "../../../cluster/replica/node-state-machine.ts";
import { createSignedPool } from "../../../cluster/threads/signed-pool.ts";
import { textOfBytes } from "../../../hopper/run/canonical.ts";
import { publicKeyOf } from "../../../pools/public-key.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { encodeContractCommand, signingBytes } from "../../../state-machine/contract-command.ts";
import { payloadAt } from "../../../wire/entries.ts";
import type { NodeId } from "../../../wire/types.ts";
import { cluster, commandOf, engine, inForce } from "../../wire/cluster.ts";
import { entriesOf } from "../../wire/judge.ts";

const seedOf = (user: number) => new Uint8Array(32).fill(user);
const retiredUser = 9;
const identity = `\x01${"\0".repeat(31)}`;

/** Sets a policy, so that the outcome depends on who has signed. */
function signed(until: number, users: number[], flaw?: "forged" | "weak" | "unsigned") {
  const who = [0, { bytes: textOfBytes(sha256(publicKeyOf(seedOf(users[0] ?? 0)))) }] as const;
  const inner = { kind: "policy", who, policy: [0, { bytes: "k".repeat(32) }] } as const;
  const keys = users.map((user) => textOfBytes(publicKeyOf(seedOf(user))));
  if (flaw === "weak") keys[0] = identity;
  const message = signingBytes(cluster, { kind: "signed", inner, until, keys });
  const signatures = users.map((user) => textOfBytes(engine.sign(message, seedOf(user))));
  if (flaw === "forged") signatures[0] = textOfBytes(engine.sign(message, seedOf(77)));
  // Valid by ZIP-215 for any message.
  if (flaw === "weak") signatures[0] = identity + "\0".repeat(32);
  if (flaw === "unsigned") signatures.pop();
  return encodeContractCommand({ kind: "signed", inner, until, keys, signatures });
}

const kinds = [
  { isValid: true, payload: (i: number) => signed(1000 + i, [10 + i]) },
  { isValid: true, payload: (i: number) => signed(1000 + i, [10 + i, 2, 3]) },
  { isValid: true, payload: () => signed(1000, [1]) },
  { isValid: true, payload: (i: number) => signed(1000 + i, [1, retiredUser]) },
  { isValid: true, payload: () => signed(0, [1]) },
  { isValid: false, payload: (i: number) => signed(1000 + i, [1], "forged") },
  { isValid: false, payload: (i: number) => signed(1000 + i, [1, 2], "weak") },
  { isValid: false, payload: (i: number) => signed(1000 + i, [1, 2], "unsigned") },
  { isValid: false, payload: (i: number) => signed(1000 + i, [1]).subarray(0, 40) },
  { isValid: false, payload: (i: number) => new TextEncoder().encode(`CreateAccount A${i}`) },
];
const commands = Array.from({ length: 12 }, () => kinds).flat();
const entries = entriesOf(
  commands.map(({ payload }, i) => commandOf(7, i + 1, payload(i))),
  commands.map(() => 1),
);

async function startedPool(warnings: string[]) {
  const pool = createSignedPool({ engine: "simd", cluster, self: 0 as NodeId, verifierThreads: 2 }, (text) => {
    warnings.push(text);
  });
  while (pool.verifyAhead(entries) === undefined && warnings.length === 0) await delay(20);
  return pool;
}

test("the pool vouches for valid signatures only, and changes no outcome under any rules", async (t) => {
  const warnings: string[] = [];
  const pool = await startedPool(warnings);
  t.teardown(pool.close);
  // On a busy machine, a thread may be too late for a row.
  const found = new Map<number, Uint8Array>();
  const valid = [...commands.keys()].filter((row) => commands[row]?.isValid);
  for (let tries = 0; tries < 20 && found.size < valid.length; tries++) {
    const verifiedAt = pool.verifyAhead(entries);
    for (const row of commands.keys()) {
      const hash = verifiedAt?.(row);
      if (hash !== undefined) found.set(row, hash);
    }
  }
  t.deepEqual(new Set(found.keys()), new Set(valid));
  const retired = [{ role: "client", id: 99, publicKey: publicKeyOf(seedOf(retiredUser)), lastIndex: 1 }];
  for (const rules of [1, 2, 3]) {
    const configuration = { ...inForce.configuration, rules, retired } as typeof inForce.configuration;
    const [helped, alone] = [
      createNodeStateMachine(cluster, configuration),
      createNodeStateMachine(cluster, configuration),
    ];
    const texts = [...commands.keys()].map((row) => {
      const outcome = textOfBytes(helped.apply(payloadAt(entries, row), 7, row + 1, found.get(row)));
      t.is(outcome, textOfBytes(alone.apply(payloadAt(entries, row), 7, row + 1)));
      return outcome;
    });
    for (const expected of [
      "Policy set",
      "has run before",
      "key 1 is not valid",
      "key 2 is not valid",
      "was to run by",
    ])
      t.true(
        texts.some((text) => text.includes(expected)),
        expected,
      );
    t.deepEqual(helped.stateHash(), alone.stateHash());
  }
  await pool.close();
  t.is(pool.verifyAhead(entries), undefined);
  t.deepEqual(warnings, []);
});
