import test from "ava";
import type { ActorName, Mailbox } from "../../actors/mailbox.ts";
import { packMails, unpackMails } from "../../actors/runtime/packed-mail.ts";
import type { Outgoing } from "../../consensus/protocol.ts";
import type { Write } from "../../wire/durable.ts";
import { type Entries, emptyColumns, type Segment, sliceSegment } from "../../wire/entries.ts";
import type { ClientId, Digest, LogIndex, NodeId, PointVote, Signature, Term } from "../../wire/types.ts";
import fc, { type Arbitrary } from "../properties.ts";
import { arbitraryBodies, arbitraryCertificate } from "../wire/arbitrary-body.ts";

type Mail = Mailbox[ActorName];

const number = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
const term = number.map((one) => one as Term);
const index = number.map((one) => one as LogIndex);

/** Entries in which every field has a different number, in memory that threads share. */
function entriesOf(count: number, dataBytes: number): Entries {
  const data = new Uint8Array(new SharedArrayBuffer(dataBytes)).map((_, at) => at);
  const columns = emptyColumns(count);
  let next = 1;
  for (const column of Object.values(columns)) for (const at of column.keys()) column[at] = next++;
  return { count, data, ...columns };
}

const segment = fc
  .record({ first: index, count: fc.nat(5), dataBytes: fc.nat(300), cut: fc.boolean() })
  .map(({ first, count, dataBytes, cut }): Segment => {
    const whole = { first, entries: entriesOf(count, dataBytes), hashes: new Uint8Array(count * 32).fill(9) };
    return cut && count > 2 ? sliceSegment(whole, (first + 1) as LogIndex, (first + count - 2) as LogIndex) : whole;
  });

const write: Arbitrary<Write> = fc.record(
  {
    append: segment,
    acknowledged: fc.record({ term, index }),
    lock: arbitraryCertificate,
    commit: arbitraryCertificate,
  },
  { requiredKeys: [] },
);
const vote: Arbitrary<Outgoing> = fc
  .oneof(arbitraryBodies.appendEntriesResponse, arbitraryBodies.commitVote)
  .map((body) => ({ kind: "body", to: "everyone", body }));

const client = fc.nat().map((id) => id as ClientId);
const amounts = fc.array(fc.tuple(client, fc.double({ min: 0, noNaN: true })));

const mail: Arbitrary<Mail> = fc.oneof(
  fc.record({ kind: fc.constant("write" as const), write, release: fc.array(vote, { maxLength: 3 }) }),
  fc.record({ kind: fc.constant("send" as const), message: vote }),
  fc.record(
    {
      kind: fc.constant("apply" as const),
      segments: fc.array(segment, { maxLength: 3 }),
      tell: fc.constant(true as const),
    },
    { requiredKeys: ["kind", "segments"] },
  ),
  fc.record({
    kind: fc.constant("results" as const),
    clients: fc.array(client),
    ends: fc.array(fc.nat()),
    results: fc.uint8Array({ maxLength: 100 }),
    tags: fc.array(fc.array(fc.integer({ min: 0, max: 2 ** 48 - 1 }))),
  }),
  fc.record({ kind: fc.constant("reply" as const), client, hasPath: fc.boolean(), frame: fc.uint8Array() }),
  fc.record({ kind: fc.constant("replicated" as const), certificate: arbitraryCertificate }),
  fc.record({ kind: fc.constant("committed" as const), certificate: arbitraryCertificate }),
  fc.record({
    kind: fc.constant("vote" as const),
    of: fc.constantFrom("commit" as const, "replication" as const),
    vote: arbitraryBodies.commitVote.map(({ value }) => value as PointVote),
    signature: fc.uint8Array({ minLength: 64, maxLength: 64 }).map((bytes) => bytes as Signature),
  }),
  fc.record({ kind: fc.constant("credit" as const), room: amounts }),
  fc.record({ kind: fc.constant("applied" as const), index, spent: amounts }),
);

test("packed mail is unpacked unchanged", async (t) => {
  await fc.assert(
    fc.property(fc.array(mail, { maxLength: 4 }), (mails) => {
      const packed = packMails(mails);
      if (packed === undefined) return t.fail("not packed");
      // Clone it, as posting it to another thread does.
      t.deepEqual(unpackMails(structuredClone(packed)), mails);
      return undefined;
    }),
  );
});

const to = [1 as NodeId];
const commitVote = { term: 1 as Term, node: 1 as NodeId, index: 1 as LogIndex, hash: new Uint8Array(32) as Digest };
const small = { first: 1 as LogIndex, entries: entriesOf(1, 4096), hashes: new Uint8Array(32) };
const large = { ...small, entries: entriesOf(1, 4097) };

const notPacked: { readonly [what: string]: Mail } = {
  "another part of the state": { kind: "write", write: { term: 5 as Term }, release: [] },
  "a message that is no vote": {
    kind: "send",
    message: {
      kind: "body",
      to: "everyone",
      body: { $case: "timeout", value: { term: 1 as Term, node: 1 as NodeId } },
    },
  },
  "a vote to one node": {
    kind: "write",
    write: {},
    release: [{ kind: "body", to, body: { $case: "commitVote", value: commitVote } }],
  },
  "mail of another kind": { kind: "committedUpTo", index: 5 as LogIndex },
  "commands that are large": { kind: "apply", segments: [small, large] },
  "a slice of a backlog": { kind: "apply", segments: [small], isSlice: true },
  "results that are large": {
    kind: "results",
    clients: [1 as ClientId],
    ends: [4097],
    results: new Uint8Array(4097),
    tags: [[1]],
  },
};

for (const [what, one] of Object.entries(notPacked)) {
  test(`one piece of mail prevents the packing of all mail with it: ${what}`, (t) => {
    const whole: Mail = { kind: "apply", segments: [small] };
    t.truthy(packMails([whole]));
    t.is(packMails([whole, one]), undefined);
  });
}
