/** Small parts of the wire format. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import test from "ava";
import { publicKeyOf } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { pathBytesLimit } from "../../wire/answer-tree.ts";
import { domainOf } from "../../wire/domain.ts";
import { encodeEnvelope, encodeSigned, open, sealInPlace, senderOf } from "../../wire/envelope.ts";
import { validatorsMax } from "../../wire/limits.ts";
import { faultyMax, quorumOf, toleranceText } from "../../wire/quorum.ts";
import { encodeResponse, putResult, responseToSeal, resultBytesOver } from "../../wire/results.ts";
import { signatureInput } from "../../wire/signature-input.ts";
import type { BodyCase, ClientId, LogIndex, NodeId, RequestId } from "../../wire/types.ts";
import fc from "../properties.ts";
import { arbitraryBodies } from "./arbitrary-body.ts";
import { bodies, bodyOf } from "./bodies.ts";
import { cluster, engine, frameOf, isClients, seedFor, seedOfNode } from "./cluster.ts";
import { reasonAgainst } from "./judge.ts";
import { hexOf, plain } from "./plain.ts";

// From the specification, Model.
const exact: readonly [validators: number, faulty: number, quorum: number][] = [
  [1, 0, 1],
  [2, 0, 2],
  [3, 0, 2],
  [4, 1, 3],
  [5, 1, 4],
  [6, 1, 4],
  [7, 2, 5],
  [8, 2, 6],
  [10, 3, 7],
  [13, 4, 9],
  [16, 5, 11],
  [64, 21, 43],
];

for (const [validators, faulty, quorum] of exact) {
  test(`${quorum} of ${validators} are a quorum, of whom ${faulty} may lie`, (t) => {
    t.is(faultyMax(validators), faulty);
    t.is(quorumOf(validators), quorum);
  });
}

for (let n = 1; n <= validatorsMax; n++) {
  test(`${n} validators: quorums share an honest one, and the honest ones are a quorum`, (t) => {
    const f = faultyMax(n);
    const quorum = quorumOf(n);
    t.true(3 * f + 1 <= n && 3 * (f + 1) + 1 > n, "f is the most that fits");
    t.true(2 * quorum - n >= f + 1, "two quorums share f + 1");
    t.true(n - f >= quorum, "the honest ones are a quorum");
    t.true(2 * (quorum - 1) - n < f + 1, "no smaller one would do");
  });
}

test("the old Juno's majority is not enough from 5 validators on (D5)", (t) => {
  const majority = (n: number): number => 1 + Math.floor(n / 2);
  const unsafe = Array.from({ length: 16 }, (_, i) => i + 1).filter((n) => 2 * majority(n) - n < faultyMax(n) + 1);
  t.deepEqual(unsafe, [5, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16]);
  for (const n of unsafe) t.true(quorumOf(n) > majority(n));
});

const id = fc.oneof(fc.constantFrom(0, 1, 127, 128, 0xffff_ffff), fc.nat(0xffff_ffff));
const position = fc.oneof(fc.constantFrom(1, 127, 128, 2 ** 32, 2 ** 53 - 1), fc.integer({ min: 1, max: 2 ** 53 - 1 }));
const outcome = fc.oneof(fc.uint8Array({ maxLength: 300 }), fc.constant(new Uint8Array(20_000).fill(5)));
const results = fc.array(
  fc.record({ request: position, index: position, outcome }).map(({ request, index, outcome: bytes }) => ({
    request: request as RequestId,
    index: index as LogIndex,
    outcome: bytes,
  })),
  { maxLength: 8 },
);

test("results made once are byte for byte what the schema's codec makes", async (t) => {
  await fc.assert(
    fc.property(id, id, results, fc.boolean(), (node, client, list, leading) => {
      const room = list.reduce((sum, { outcome: bytes }) => sum + bytes.length + resultBytesOver, 0);
      const encoded = new Uint8Array(room);
      let end = 0;
      for (const { request, index, outcome: bytes } of list) {
        const next = putResult(encoded, end, request, index, bytes);
        t.true(next - end <= bytes.length + resultBytesOver);
        end = next;
      }
      const own = encodeResponse(cluster, node as NodeId, client as ClientId, encoded.subarray(0, end), leading);
      const value = { node: node as NodeId, client: client as ClientId, results: list, leading };
      t.is(hexOf(own), hexOf(encodeSigned(cluster, node, { $case: "commandResponse", value })));
      const signature = new Uint8Array(64).fill(9);
      for (const path of [0, 32, pathBytesLimit].map((length) => new Uint8Array(length).fill(3))) {
        const unsealed = responseToSeal(cluster, node as NodeId, client as ClientId, encoded.subarray(0, end), leading);
        t.is(hexOf(sealInPlace(unsealed, signature, path)), hexOf(encodeEnvelope(own, signature, path)));
      }
    }),
    { numRuns: 300 },
  );
});

const publicKey = publicKeyOf(seedOfNode(0));

for (const kind of Object.keys(domainOf) as BodyCase[]) {
  test(`${kind}: what is written is read, byte for byte the same when written again`, async (t) => {
    await fc.assert(
      fc.property(arbitraryBodies[kind], (body) => {
        const signed = encodeSigned(cluster, senderOf(body), body);
        const signature = engine.sign(signed, seedOfNode(0));
        const opened = open(encodeEnvelope(signed, signature), cluster);
        if (!opened.ok) throw new Error(opened.reason);
        t.is(opened.value.signer, senderOf(body));
        t.deepEqual(plain(opened.value.body), plain(body));
        t.is(hexOf(opened.value.signed), hexOf(signed));
        t.is(hexOf(encodeSigned(cluster, opened.value.signer, opened.value.body)), hexOf(signed));
        return engine.verify(opened.value.signature, opened.value.signed, publicKey);
      }),
      { numRuns: 60 },
    );
  });
}

test("what is opened shares the frame's memory, so that nothing is copied", (t) => {
  const frame = frameOf(bodyOf("timeout"));
  const opened = open(frame, cluster);
  t.true(opened.ok && opened.value.signed.buffer === frame.buffer && opened.value.signature.buffer === frame.buffer);
});

const bulk = [
  "commandBatch",
  "relay",
  "appendEntries",
  "syncResponse",
  "logResponse",
  "configurationResponse",
  "snapshotResponse",
  "commandResponse",
  "queryResponse",
];

for (const body of bodies) {
  const signed = encodeSigned(cluster, senderOf(body), body);
  const digest = createHash("sha256").update(signed).digest();
  const byDigest = Buffer.concat([Buffer.from("juno/bulk"), digest]);
  const isBulk = bulk.includes(body.$case);

  test(`${body.$case}: signed ${isBulk ? "by its digest" : "as it is"}, and a signature made the other way is refused`, (t) => {
    t.is(hexOf(signatureInput(sha256, body.$case, signed)), hexOf(isBulk ? byDigest : signed));
    const entrance = isClients(body) ? "client" : "peer";
    const frame = (input: Uint8Array) => encodeEnvelope(signed, engine.sign(input, seedFor(body)));
    t.is(reasonAgainst(entrance, frame(isBulk ? byDigest : signed)), "");
    t.is(reasonAgainst(entrance, frame(isBulk ? signed : byDigest)), "invalid signature");
    t.is(reasonAgainst(entrance, frame(digest)), "invalid signature", "not without the tag");
  });
}

const root = fileURLToPath(new URL("../../", import.meta.url));

test("wire/gen/juno.ts is what buf makes of juno.proto; else run: npm run wire", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-wire-"));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const template = readFileSync(join(root, "buf.gen.yaml"), "utf8");
  const elsewhere = template.replace("out: wire/gen", `out: ${folder}`);
  t.not(elsewhere, template);
  writeFileSync(join(folder, "buf.gen.yaml"), elsewhere);
  execFileSync(
    process.execPath,
    [join(root, "node_modules/@bufbuild/buf/bin/buf"), "generate", "--template", join(folder, "buf.gen.yaml")],
    // The plugin is started as `node`: it has to be this one.
    {
      cwd: root,
      env: { ...process.env, PATH: `${dirname(process.execPath)}${delimiter}${process.env.PATH}` },
      stdio: ["ignore", "ignore", "pipe"],
    },
  );
  t.is(readFileSync(join(folder, "juno.ts"), "utf8"), readFileSync(join(root, "wire/gen/juno.ts"), "utf8"));
});

test("the faults that a cluster survives do not read as if crashes and liars added up", (t) => {
  t.deepEqual([1, 3, 4, 6, 7].map(toleranceText), [
    "none may crash or lie",
    "one may crash, none may lie",
    "one may crash or lie",
    "two may fail, of which one may lie",
    "two may crash or lie",
  ]);
});
