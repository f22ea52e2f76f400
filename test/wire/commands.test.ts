/** Commands in place: read, written, carried. */
import { isDeepStrictEqual } from "node:util";
import test, { type ExecutionContext } from "ava";
import { createCommandReader } from "../../wire/command-reader.ts";
import { commandWriter } from "../../wire/command-writer.ts";
import { domainOf } from "../../wire/domain.ts";
import { encodeEnvelope, encodeSigned, open, senderOf } from "../../wire/envelope.ts";
import { payloadBytesMax } from "../../wire/limits.ts";
import type { BodyCase, ClientId, RequestId } from "../../wire/types.ts";
import fc from "../properties.ts";
import { arbitraryBodies } from "./arbitrary-body.ts";
import { bodies, bodyOf } from "./bodies.ts";
import { cluster, commandOf, engine, frameOf, seedOfClient } from "./cluster.ts";
import { openedBothWays } from "./opened-both-ways.ts";
import { hexOf } from "./plain.ts";
import { block, bytesOf, type Field, scalar, tag, text, varint } from "./raw-message.ts";
import { countTakenFlips } from "./tampered.ts";

const reader = createCommandReader(cluster);

/** What `open` says, in the reader's terms; undefined where these bytes are no command. */
function opened(bytes: Uint8Array): object | undefined {
  const result = open(bytes, cluster);
  if (!result.ok || result.value.body.$case !== "command") return undefined;
  const { signed, signature, body } = result.value;
  const { client, request, payload } = body.value;
  return { client, request, payload: hexOf(payload), signed: hexOf(signed), signature: hexOf(signature) };
}

function read(bytes: Uint8Array, start: number, end: number): object | undefined {
  if (!reader.read(bytes, start, end)) return undefined;
  const { client, request, payloadStart, payloadEnd, signedStart, signedEnd, signatureStart } = reader;
  return {
    client,
    request,
    payload: hexOf(bytes.subarray(payloadStart, payloadEnd)),
    signed: hexOf(bytes.subarray(signedStart, signedEnd)),
    signature: hexOf(bytes.subarray(signatureStart, signatureStart + 64)),
  };
}

/** The reader says what `open` says, wherever the bytes lie, and whatever lies around them. */
function agree(t: ExecutionContext, bytes: Uint8Array): boolean {
  const expected = opened(bytes);
  const around = new Uint8Array(bytes.length + 20).fill(0x0a);
  around.set(bytes, 7);
  t.deepEqual(read(bytes, 0, bytes.length), expected);
  t.deepEqual(read(around, 7, 7 + bytes.length), expected);
  return expected !== undefined;
}

const command = commandOf(7, 300, Buffer.from("transfer(Acct1->Acct2, 1%1)"));

test("it reads what open reads: any client, request and payload", async (t) => {
  const ids = fc.oneof(fc.constantFrom(0, 1, 127, 128, 0xffff_ffff), fc.nat(0xffff_ffff));
  const requests = fc.oneof(fc.constantFrom(1, 127, 128, 2 ** 53 - 1), fc.integer({ min: 1, max: 2 ** 53 - 1 }));
  const payloads = fc.uint8Array({ maxLength: 400 });
  const signature = new Uint8Array(64).fill(3);
  await fc.assert(
    fc.property(ids, requests, payloads, (client, request, payload) => {
      const who = client === 0 ? [] : scalar(1, client);
      const signer = client === 0 ? [] : scalar(3, client);
      const content = [...who, ...scalar(2, request), ...(payload.length === 0 ? [] : block(3, payload))];
      const signed = bytesOf(text(1, "juno/cmd"), block(2, cluster), signer, block(10, content));
      t.true(agree(t, encodeEnvelope(signed, signature)));
    }),
    { numRuns: 300 },
  );
});

test("payloads at and above their limit", (t) => {
  t.true(agree(t, commandOf(7, 1, new Uint8Array(payloadBytesMax))));
  t.false(agree(t, commandOf(7, 1, new Uint8Array(payloadBytesMax + 1))));
});

test("with a flipped, cut or added byte anywhere it takes what open takes", (t) => {
  const taken = countTakenFlips(command, (changed) => agree(t, changed));
  // Bits of the signature, the payload and the request's number are for the signature check.
  t.true(taken > 64 * 8 && taken < command.length * 8);
});

const domain = text(1, "juno/cmd");
const id = block(2, cluster);
const signer = scalar(3, 7);
const client = scalar(1, 7);
const request = scalar(2, 9);
const payload = block(3, [1, 2, 3]);
const body = (...fields: readonly Field[]): Field => block(10, fields.flat());

const refused: readonly [string, readonly Field[]][] = [
  ["fields in another order", [domain, id, signer, body(request, client, payload)]],
  ["another domain", [text(1, "juno/cmx"), id, signer, body(client, request, payload)]],
  ["another cluster", [domain, block(2, new Uint8Array(32)), signer, body(client, request, payload)]],
  ["no domain", [id, signer, body(client, request, payload)]],
  ["a signer who is not the client", [domain, id, scalar(3, 8), body(client, request, payload)]],
  ["a signer left out", [domain, id, body(client, request, payload)]],
  ["a signer of 0 written out", [domain, id, scalar(3, 0), body(request, payload)]],
  ["a client of 0 written out", [domain, id, body(scalar(1, 0), request, payload)]],
  ["a request of 0", [domain, id, signer, body(client, scalar(2, 0), payload)]],
  ["no request", [domain, id, signer, body(client, payload)]],
  ["a request of 2^53", [domain, id, signer, body(client, scalar(2, 2n ** 53n), payload)]],
  ["a request of ten bytes", [domain, id, signer, body(client, scalar(2, 2n ** 64n - 1n), payload)]],
  ["a client of 2^32", [domain, id, scalar(3, 2 ** 32), body(scalar(1, 2 ** 32), request, payload)]],
  ["a padded number", [domain, id, signer, body([...tag(1, 0), ...varint(7, 1)], request, payload)]],
  ["a padded tag", [domain, id, signer, body([...tag(1, 0, 1), 7], request, payload)]],
  ["a padded length", [domain, id, signer, body(client, request, [...tag(3, 2), ...varint(3, 1), 1, 2, 3])]],
  ["an empty payload written out", [domain, id, signer, body(client, request, block(3, []))]],
  ["two payloads", [domain, id, signer, body(client, request, payload, payload)]],
  ["an unknown field in the body", [domain, id, signer, body(client, request, payload, scalar(4, 1))]],
  ["an unknown field behind the body", [domain, id, signer, body(client, request, payload), scalar(11, 1)]],
  ["a body twice", [domain, id, signer, body(client, request, payload), body(client, request, payload)]],
  ["a length beyond the end", [domain, id, signer, body(client, request, [...tag(3, 2), 200, 1, 2, 3])]],
];

for (const [name, fields] of refused) {
  test(`${name}: refused, as open does`, (t) => {
    t.false(agree(t, encodeEnvelope(bytesOf(...fields), new Uint8Array(64))));
  });
}

test("with these fields in order it is taken", (t) => {
  t.true(agree(t, encodeEnvelope(bytesOf(domain, id, signer, body(client, request, payload)), new Uint8Array(64))));
});

test("other messages are no commands", (t) => {
  for (const kind of ["hello", "commandBatch", "timeout", "appendEntries", "relay"] as const) {
    t.false(agree(t, frameOf(bodyOf(kind))), kind);
  }
});

test("a signature of another length is refused", (t) => {
  const signed = bytesOf(domain, id, signer, body(client, request, payload));
  for (const length of [0, 63, 65]) t.false(agree(t, encodeEnvelope(signed, new Uint8Array(length))), `${length}`);
});

const ids = fc.oneof(fc.constantFrom(0, 1, 127, 128, 0xffff_ffff), fc.nat(0xffff_ffff));
const requests = fc.oneof(fc.constantFrom(1, 127, 128, 2 ** 32, 2 ** 53 - 1), fc.integer({ min: 1, max: 2 ** 53 - 1 }));
const payloads = fc.oneof(fc.uint8Array({ maxLength: 300 }), fc.constantFrom(new Uint8Array(65_536).fill(7)));

test("commands written by hand are byte for byte what the schema's codec makes", async (t) => {
  await fc.assert(
    fc.property(ids, requests, payloads, (id, number, payload) => {
      const [client, request] = [id as ClientId, number as RequestId];
      // In place of a signature stand the signed bytes.
      const sign = (message: Uint8Array) =>
        Uint8Array.from({ length: 64 }, (_, i) => message[(i * 7) % message.length] ?? 0);
      const signed = encodeSigned(cluster, client, { $case: "command", value: { client, request, payload } });
      const written = commandWriter(cluster, client, sign)(request, payload);
      t.is(hexOf(written), hexOf(encodeEnvelope(signed, sign(signed))));
    }),
    { numRuns: 200 },
  );
});

test("the signature is over the signed bytes and nothing else", (t) => {
  const sign = (message: Uint8Array) => engine.sign(message, seedOfClient(7));
  const [client, request] = [7 as ClientId, 9 as RequestId];
  const payload = Buffer.from("ObserveAccounts");
  const signed = encodeSigned(cluster, client, { $case: "command", value: { client, request, payload } });
  t.is(hexOf(commandWriter(cluster, client, sign)(request, payload)), hexOf(encodeEnvelope(signed, sign(signed))));
});

const signature = new Uint8Array(64).fill(3);

for (const kind of Object.keys(domainOf) as BodyCase[]) {
  test(`${kind}: in place it is the same message`, async (t) => {
    await fc.assert(
      fc.property(arbitraryBodies[kind], (body) => {
        const { whole, inPlace } = openedBothWays(
          encodeEnvelope(encodeSigned(cluster, senderOf(body), body), signature),
        );
        t.deepEqual(inPlace, whole);
      }),
      { numRuns: 60 },
    );
  });
}

test("with a flipped, cut or added byte anywhere it is taken or refused alike, for the same reason", (t) => {
  let taken = 0;
  for (const body of bodies) {
    const frame = frameOf(body);
    const others = [frame.subarray(1), frame.subarray(0, -1), Uint8Array.of(...frame, 0)];
    for (let at = 0; at < frame.length; at++) for (const bit of [1, 4, 128]) others.push(withFlip(frame, at, bit));
    for (const other of others) {
      const { whole, inPlace } = openedBothWays(other);
      // ava's comparison is slow on bytes: it only shows the difference.
      if (!isDeepStrictEqual(inPlace, whole)) t.deepEqual(inPlace, whole);
      if (typeof whole !== "string") taken++;
    }
  }
  t.true(taken > 1000, `${taken} taken`);
});

function withFlip(frame: Uint8Array, at: number, bit: number): Uint8Array {
  const flipped = frame.slice();
  flipped[at] = (flipped[at] ?? 0) ^ bit;
  return flipped;
}
