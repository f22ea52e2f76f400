import { randomBytes } from "node:crypto";
import { Point } from "@noble/ed25519";
import test from "ava";
import { createBatchEquation } from "../../pools/batch-equation.ts";
import { findInvalid } from "../../pools/find-invalid.ts";
import { nobleEngine } from "../../pools/noble.ts";
import { opensslEngine } from "../../pools/openssl.ts";
import { generateKeyPair } from "../../pools/public-key.ts";
import { numbersPerCheck } from "../../pools/signature-batch.ts";
import { createSimdEngine } from "../../pools/simd.ts";
import { sodiumEngine } from "../../pools/sodium.ts";
import { cases } from "../search-size.ts";
import { batchOf, type OneCheck, oneByOne, together } from "./batch-of.ts";
import { drawnHints } from "./drawn-hints.ts";
import { drawsOf, kinds } from "./mutated-checks.ts";
import { bytesOf, numberOf, smallOrderEncodings } from "./odd-encodings.ts";
import { engine, honest, newSigner, signerOf, wrong } from "./signed-checks.ts";

const { n: order } = Point.CURVE();

test("every small-order key with every small-order R, however encoded, among honest and wrong ones", (t) => {
  const odd = smallOrderEncodings.flatMap((key) =>
    smallOrderEncodings.map((R) => ({
      key,
      message: Buffer.from("Zcash"),
      signature: Uint8Array.from(Buffer.concat([R, new Uint8Array(32)])),
    })),
  );
  t.is(odd.length, 196);
  t.deepEqual(
    together(engine, odd),
    Array.from({ length: 196 }, () => true),
  );
  const among = odd.flatMap((check, number) => [check, number % 7 === 3 ? wrong(number) : honest(number)]);
  t.deepEqual(
    together(engine, among),
    among.map((_, at) => at % 2 === 0 || ((at - 1) / 2) % 7 !== 3),
  );
});

test("mutated and odd signatures have the reference's verdict, in batches and by themselves (seeded)", (t) => {
  const draw = drawsOf(20_260_101);
  const seen = new Map<string, Set<boolean>>();
  for (let done = 0; done < cases(1000);) {
    const length = 1 + draw(120);
    // Mostly honest batches, mostly bad ones, and mixed ones.
    const badPercent = [2, 30, 95][draw(3)] ?? 0;
    const chosen = Array.from({ length }, () => (draw(100) < badPercent ? 1 + draw(kinds.length - 1) : 0));
    const checks = chosen.map((kind) => (kinds[kind] ?? raise()).make(signerOf(draw(16)), draw));
    const hints = new Uint8Array(32 * length);
    const valid = together(engine, checks, hints);
    for (const [at, check] of checks.entries()) {
      const kind = kinds[chosen[at] ?? 0] ?? raise();
      // A signature that sodium accepts needs no second opinion (see one-verdict.ts), and noble takes a millisecond.
      const { signature, message, key } = check;
      const expected = sodiumEngine.accepts(signature, message, key) || nobleEngine.verify(signature, message, key);
      if (valid[at] !== expected || (kind.valid !== undefined && kind.valid !== expected)) {
        t.fail(`${kind.name}: ${Buffer.concat([key, signature, message]).toString("hex")} is ${expected}`);
      }
      seen.set(kind.name, (seen.get(kind.name) ?? new Set()).add(expected));
    }
    t.deepEqual(oneByOne(engine, checks), valid);
    t.deepEqual(together(engine, checks, drawnHints(hints, draw)), valid);
    done += length;
  }
  t.is(seen.size, kinds.length);
});

test("unknown and wrong hints become the x-coordinates of R, in batches of any size", (t) => {
  const draw = drawsOf(7);
  for (const length of [1, 3, 4, 70, 600]) {
    const checks = Array.from({ length }, (_, number) => honest(number));
    const xs = Buffer.concat(
      checks.map(({ signature }) => bytesOf(Point.fromBytes(signature.subarray(0, 32)).toAffine().x)),
    );
    for (const hints of [new Uint8Array(32 * length), drawnHints(xs, draw), Uint8Array.from(xs)]) {
      t.false(together(engine, checks, hints).includes(false));
      t.deepEqual(Buffer.from(hints), xs);
    }
  }
});

test("culprits are found exactly, wherever they are and in whatever way they are bad", (t) => {
  const [small = new Uint8Array(32)] = smallOrderEncodings;
  const ways: readonly ((number: number) => OneCheck)[] = [
    wrong,
    // S of the order and more.
    (number) => ({ ...honest(number), signature: new Uint8Array(64).fill(0xff) }),
    // R, then the key, that is no point: y = 2.
    (number) => ({ ...honest(number), signature: Uint8Array.from(Buffer.concat([bytesOf(2n), bytesOf(1n)])) }),
    (number) => ({ ...honest(number), key: bytesOf(2n) }),
    (number) => ({ ...honest(number), signature: Uint8Array.from(Buffer.concat([small, bytesOf(5n)])) }),
  ];
  const draw = drawsOf(3);
  for (const length of [1, 2, 3, 4, 5, 63, 64, 65, 255, 256, 257, 600]) {
    for (const bad of [0, 1, 2, length >> 1, length]) {
      const culprits = new Set(Array.from({ length: bad }, () => draw(length)));
      const checks = Array.from({ length }, (_, number) =>
        culprits.has(number) ? (ways[draw(ways.length)] ?? wrong)(number) : honest(number),
      );
      t.deepEqual(
        together(engine, checks),
        checks.map((_, number) => !culprits.has(number)),
      );
    }
  }
});

test("k culprits among 256 cost O(k log n) additions of points, counted", (t) => {
  const equation = createBatchEquation();
  const additions = (culprits: ReadonlySet<number>): number => {
    const checks = Array.from({ length: 256 }, (_, number) => (culprits.has(number) ? wrong(number) : honest(number)));
    const { data, checks: numbers } = batchOf(checks);
    for (const [at, { key }] of checks.entries()) {
      numbers[at * numbersPerCheck + 3] = equation.keys.find(key) ?? equation.keys.add(key);
    }
    equation.load(data, 0, data.length, numbers, 256);
    const before = equation.operations();
    const valid = new Uint8Array(256);
    findInvalid(256, equation, valid, 256);
    for (const [number, each] of valid.entries()) t.is(each, culprits.has(number) ? 0 : 1);
    return Number(equation.operations() - before);
  };
  const draw = drawsOf(8);
  const good = additions(new Set());
  for (let round = 0; round < 30; round++) {
    const culprits = new Set(Array.from({ length: 1 + draw(6) }, () => draw(256)));
    const more = additions(culprits) - good;
    // For each culprit and level, less than half of what the good batch costs.
    t.true(more <= culprits.size * Math.log2(256) * 0.5 * good, `${[...culprits]}: ${more} after ${good}`);
  }
  // All of them: a single check each, some hundred additions.
  t.true(additions(new Set(Array.from({ length: 256 }, (_, number) => number))) <= 256 * 110 + good);
});

test("errors that add up to nothing do not pass: each signature has a random factor of its own", (t) => {
  const shifted = ({ signature, ...rest }: OneCheck, by: bigint): OneCheck => {
    const S = (numberOf(signature.subarray(32)) + by + order) % order;
    return { ...rest, signature: Uint8Array.from(Buffer.concat([signature.subarray(0, 32), bytesOf(S)])) };
  };
  for (let round = 0; round < 20; round++) {
    const checks = Array.from({ length: 16 }, (_, number) => honest(number, signerOf(0)));
    const [first = raise(), second = raise()] = checks;
    checks[0] = shifted(first, 7n);
    checks[1] = shifted(second, -7n);
    t.deepEqual(together(engine, checks).indexOf(true), 2);
  }
});

test("keys that come and go: more than there are tables, once or often, by all ways at once", (t) => {
  const own = createSimdEngine(sodiumEngine, nobleEngine);
  const { keysMax } = createBatchEquation();
  const crowd = Array.from({ length: keysMax + 40 }, newSigner);
  const checks = crowd.flatMap((signer, number) => [
    number % 5 === 0 ? wrong(number, signer) : honest(number, signer),
    // One in three keys is used often enough to get tables in place of others.
    ...(number % 3 === 0 ? Array.from({ length: 5 }, (_, again) => honest(again, signer)) : []),
  ]);
  const expected = checks.map(({ message }) => !Buffer.from(message).includes("!"));
  for (let round = 0; round < 3; round++) {
    t.deepEqual(together(own, checks), expected);
    t.deepEqual(oneByOne(own, checks), expected);
  }
});

test("a key never gives way to another one of the same batch", (t) => {
  const own = createSimdEngine(sodiumEngine, nobleEngine);
  const { keysMax } = createBatchEquation();
  const known = Array.from({ length: keysMax }, newSigner);
  const checks = known.map((signer, number) => honest(number, signer));
  together(own, checks);
  // With those of the others, these keys are more than there are tables.
  const others = Array.from({ length: 78 }, newSigner).flatMap((signer) =>
    [0, 1, 2, 3].map((at) => honest(at, signer)),
  );
  const batch = [...checks.slice(0, 200), ...others];
  t.deepEqual(
    together(own, batch),
    batch.map(() => true),
  );
});

test("agrees with libsodium around each limit of keys and checks", (t) => {
  const own = createSimdEngine(sodiumEngine, nobleEngine);
  const { keysMax, checksMax } = createBatchEquation();
  const crowd = Array.from({ length: keysMax + 1 }, newSigner);
  const checks = crowd.map((signer, number) => honest(number, signer));
  for (const count of [255, 256, 257, checksMax - 1, checksMax, checksMax + 1, keysMax - 1, keysMax, keysMax + 1]) {
    // The last key claims the first one's signature.
    const batch = [...checks.slice(0, count), { ...honest(0, crowd[0]), key: honest(0, crowd[count - 1]).key }];
    const expected = batch.map(({ signature, message, key }) => sodiumEngine.accepts(signature, message, key));
    t.deepEqual(together(own, batch), expected, `${count} keys`);
  }
});

// The search for culprits would hide a sum that fails wrongly, so this asks the equation itself.
test("one sum agrees with libsodium around each change of its method, for keys and for checks", (t) => {
  const equation = createBatchEquation();
  const crowd = Array.from({ length: equation.checksMax }, newSigner);
  const sumOf = (checks: readonly OneCheck[]): boolean => {
    const { data, checks: numbers } = batchOf(checks);
    for (const [at, { key }] of checks.entries())
      numbers[at * numbersPerCheck + 3] = equation.keys.find(key) ?? equation.keys.add(key);
    equation.load(data, 0, data.length, numbers, checks.length);
    return equation.sum(0, checks.length);
  };
  const accepts = ({ signature, message, key }: OneCheck): boolean => sodiumEngine.accepts(signature, message, key);
  const own = crowd.map((signer, number) => honest(number, signer));
  t.true(own.every(accepts));
  const draw = drawsOf(9);
  for (const keys of [1, 71, 72, 99, 100, 101, 111, 112, 299, 300, 599, 600, 601, 699, 700, 1023, 1024]) {
    for (const count of [keys, equation.checksMax]) {
      const checks = Array.from({ length: count }, (_, number) => own[number % keys] ?? honest(0));
      t.true(sumOf(checks), `${count} checks of ${keys} keys`);
      const place = draw(count);
      const culprit = wrong(place, crowd[place % keys]);
      t.is(sumOf(checks.with(place, culprit)), accepts(culprit), `check ${place} of ${count}, ${keys} keys`);
    }
  }
  // Valid by ZIP-215 for any message: key and R of small order, and S = 0.
  const odd = smallOrderEncodings.map((key) => ({ ...honest(0), key, signature: Buffer.concat([key], 64) }));
  for (const keys of [100, 600]) t.true(sumOf([...own.slice(0, keys), ...odd]));
});

test("long messages, of any length about the limit and over it", (t) => {
  const { dataBytesMax } = createBatchEquation();
  const lengths = [dataBytesMax - 65, dataBytesMax - 64, dataBytesMax - 63, 3 * dataBytesMax];
  const checks = lengths.flatMap((bytes, number) => [honest(number), honest(number, undefined, bytes), wrong(number)]);
  const expected = checks.map((_, at) => at % 3 !== 2);
  t.deepEqual(together(engine, checks), expected);
  t.deepEqual(oneByOne(engine, checks), expected);
});

test("only what was asked for is written, in shared memory too", (t) => {
  const batch = batchOf(
    Array.from({ length: 20 }, (_, number) => (number === 9 ? wrong(number) : honest(number))),
    "shared",
  );
  const valid = new Uint8Array(20).fill(7);
  engine.many?.verify(batch, 5, 12, valid);
  t.deepEqual(Array.from(valid), [7, 7, 7, 7, 7, 1, 1, 1, 1, 0, 1, 1, 7, 7, 7, 7, 7, 7, 7, 7]);
});

test("the engine signs and checks without libsodium too", (t) => {
  const own = createSimdEngine(opensslEngine, nobleEngine);
  const { publicKey, secretSeed } = generateKeyPair();
  const message = randomBytes(50);
  const signature = Uint8Array.from(own.sign(message, secretSeed));
  t.true(own.verify(signature, message, publicKey));
  t.deepEqual(together(own, [{ signature, message, key: publicKey }, honest(1), wrong(2)]), [true, true, false]);
});

function raise(): never {
  throw new Error("nothing there");
}
