import test from "ava";
import { createTimeSpent } from "../../../actors/applier/time-spent.ts";
import type { Mail } from "../../../actors/applier.ts";
import { createNodeStateMachine } from "../../../cluster/replica/node-state-machine.ts";
import {
  closeSignedPool,
  createSignedPool,
  holdsBack,
  type SignedPool,
  verifiedIn,
} from "../../../cluster/threads/applier/signed-pool.ts";
import { createRequestWindow, mark } from "../../../consensus/request-window.ts";
import { textOfBytes } from "../../../hopper/run/codec/canonical.ts";
import type { EngineName } from "../../../pools/engine.ts";
import { publicKeyOf } from "../../../pools/public-key.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { encodeContractCommand, signingBytes } from "../../../state-machine/contract-command.ts";
import { type Entries, payloadAt } from "../../../wire/entries.ts";
import type { LogIndex, NodeId, RequestId } from "../../../wire/types.ts";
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
  { isValid: true, payload: (i: number) => signed(i + 1, [4]) },
  {
    isValid: true,
    payload: (i: number) =>
      signed(
        1000 + i,
        Array.from({ length: 17 }, (_, user) => 10 + user),
      ),
  },
  { isValid: false, payload: (i: number) => signed(i, [1]) },
  { isValid: false, payload: (i: number) => signed(1000 + i, [1], "forged") },
  { isValid: false, payload: (i: number) => signed(1000 + i, [1, 2], "weak") },
  { isValid: false, payload: (i: number) => signed(1000 + i, [1, 2], "unsigned") },
  { isValid: false, payload: (i: number) => signed(1000 + i, [1]).subarray(0, 40) },
  { isValid: false, payload: (i: number) => new TextEncoder().encode(`CreateAccount A${i}`) },
];
const commands = Array.from({ length: 4 }, () => kinds).flat();
const entries = entriesOf(
  commands.map(({ payload }, i) => commandOf(7, i + 1, payload(i))),
  commands.map(() => 1),
);

const applyOf = (of: Entries): Mail => ({
  kind: "apply",
  segments: [{ first: 1 as LogIndex, entries: of, hashes: new Uint8Array(32 * of.count) }],
});

/** Gives mail to a pool as the applier's host does; resolves with what the applier gets, in that order. */
async function passed(mails: readonly Mail[], { engine = "simd" as EngineName, clients = new Map() } = {}) {
  const got: { mail: Mail; found: readonly (string | undefined)[] | undefined }[] = [];
  const warnings: string[] = [];
  const applier = { clients, spent: createTimeSpent() };
  const all = Promise.withResolvers<void>();
  const deliver = (mail: Mail): void => {
    if (holdsBack(pool, applier, mail)) return;
    const segment = mail.kind === "apply" ? mail.segments[0] : undefined;
    if (got.push({ mail, found: segment && verifiedIn(pool, segment.entries) }) === mails.length) all.resolve();
  };
  const setup = { engine, cluster, self: 0 as NodeId, verifierThreads: 2 };
  const pool: SignedPool = createSignedPool({ setup, warn: (text) => warnings.push(text), deliver });
  for (const mail of mails) deliver(mail);
  await all.promise;
  await closeSignedPool(pool);
  return { got, warnings, spent: applier.spent.by };
}

const rowsIn = (found: readonly (string | undefined)[] = []) => [...found.keys()].filter((row) => found[row]);

test("entries and repeats keep their order, other mail passes, and used requests are not checked", async (t) => {
  const window = createRequestWindow();
  mark(window, 1 as RequestId);
  const again = entriesOf(
    [1, 2, 2, 3].map((request) => commandOf(7, request, signed(1000, [1]))),
    [1, 1, 1, 1],
  );
  const plain = applyOf(entriesOf([commandOf(7, 4, new TextEncoder().encode("CreateAccount A"))], [1]));
  const [repeat, later] = [{ kind: "repeat", requests: [] }, { kind: "later" }] as const;
  const mails = [applyOf(entries), applyOf(again), plain, repeat, later];
  const { got, spent } = await passed(mails, { clients: new Map([[7, { window }]]) });
  t.deepEqual(
    got.map(({ mail }) => mails.indexOf(mail)),
    [4, 0, 1, 2, 3],
  );
  t.deepEqual(rowsIn(got[2]?.found), [1, 3]);
  t.deepEqual([...spent.keys()], [7]);
});

test("slices of a backlog keep their order, and let other work of the thread pass", async (t) => {
  const slice = (): Mail => ({ kind: "apply", segments: [], isSlice: true });
  const mails: Mail[] = [slice(), slice(), { kind: "apply", segments: [], tell: true }, { kind: "later" }];
  const { got } = await passed(mails);
  t.deepEqual(
    got.map(({ mail }) => mails.indexOf(mail)),
    [3, 0, 1, 2],
  );
});

test("if the threads cannot start, the mail arrives without results", async (t) => {
  const { got, warnings } = await passed([applyOf(entries), applyOf(entries)], { engine: "none" as EngineName });
  t.deepEqual(
    got.map(({ found }) => rowsIn(found)),
    [[], []],
  );
  t.is(warnings.length, 1);
});

test("the pool vouches for valid signatures only, and changes no outcome under any rules", async (t) => {
  const { got, warnings } = await passed([applyOf(entries)]);
  const found = got[0]?.found ?? [];
  t.deepEqual(
    rowsIn(found),
    [...commands.keys()].filter((row) => commands[row]?.isValid),
  );
  const retired = [{ role: "client", id: 99, publicKey: publicKeyOf(seedOf(retiredUser)), lastIndex: 1 }];
  for (const rules of [1, 2, 3]) {
    const configuration = { ...inForce.configuration, rules, retired } as typeof inForce.configuration;
    const [helped, alone] = [
      createNodeStateMachine(cluster, configuration),
      createNodeStateMachine(cluster, configuration),
    ];
    const texts = [...commands.keys()].map((row) => {
      const outcome = textOfBytes(helped.apply(payloadAt(entries, row), 7, row + 1, found[row]));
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
  t.deepEqual(warnings, []);
});
