/** Attacks on a node's sockets and disk: B33, B43-B49, on a real listener, receiver and store. */
import { randomBytes } from "node:crypto";
import { evidenceMax } from "../../../ledger/store/evidence-rows.ts";
import { encodeHello } from "../../../transport/hello.ts";
import type { Evidence } from "../../../wire/durable.ts";
import { greetingOf } from "../../../wire/greeting.ts";
import type { Body, Digest, LogIndex, NodeId, Term } from "../../../wire/types.ts";
import { eventually } from "../../eventually.ts";
import { folderFor, opened } from "../../ledger/signed-cluster.ts";
import { bodyOf } from "../../wire/bodies.ts";
import { certificateOf, cluster, digest, frameOf, nodes, pointOf } from "../../wire/cluster.ts";
import { type Encounter, type Limits, must } from "../behaviour.ts";
import { type Entrance, framed, openEntrance, usual } from "../entrance.ts";

/** A vote of node 1's, each at another index. */
function vote(index: number, lie: Parameters<typeof frameOf>[1] = {}): Uint8Array {
  const value = { term: 1 as Term, node: 1 as NodeId, index: index as LogIndex, hash: digest(index % 256) };
  return frameOf({ $case: "commitVote", value }, lie);
}

/** The node whose entrance it is. */
const self = nodes[0] as NodeId;
const forgedBy = { seed: new Uint8Array(32).fill(99) };

/** Runs a row at an entrance of its own; the honest peer that was there before has to be heard at the end. */
async function atEntrance(limits: Partial<Limits>, row: (entrance: Entrance) => Promise<number>): Promise<number> {
  const entrance = await openEntrance(limits);
  try {
    const honest = await entrance.peer();
    honest.write(framed(frameOf(greetingOf(1 as NodeId, self))));
    await eventually("it is known whose the honest connection is", () => entrance.receiver.peers.all.size > 0);
    must(entrance.passed.splice(0).length === 1, "the greeting was not passed on");
    const count = await row(entrance);
    const before = entrance.passed.length;
    honest.write(framed(vote(1_000_000)));
    await eventually("the honest peer is heard", () => entrance.passed.length > before);
    return count;
  } finally {
    await entrance.close();
  }
}

async function closedFor(entrance: Entrance, reason: string, count: number): Promise<void> {
  const closed = (): number => entrance.stats().closed[reason] ?? 0;
  const what = (): string => `${count} connections closed as ${reason}: ${JSON.stringify(entrance.stats().closed)}`;
  await eventually(what, () => closed() >= count);
}

async function refusedAs(entrance: Entrance, reason: string, count: number): Promise<void> {
  const seen = (): number => entrance.receiver.rejects[reason] ?? 0;
  await eventually(`${count} are refused as ${reason}`, () => seen() >= count);
}

const knocking = { how: "loopback", family: "entrances" } as const;

export const entrances: readonly Encounter[] = [
  {
    ...knocking,
    id: "B33",
    name: "another version of the transport, another protocol, another cluster's id",
    mustObserve: "closed at the handshake, or at the first frame",
    run: (limits) =>
      atEntrance(limits, async (entrance) => {
        const version = Buffer.from(encodeHello("push"));
        version[3] = 1;
        (await entrance.stranger()).write(version);
        await closedFor(entrance, "badHello", 1);
        (await entrance.stranger()).write(encodeHello("pair0"));
        await closedFor(entrance, "wrongProtocol", 1);
        const elsewhere = { cluster: digest(9) as Digest };
        const peer = await entrance.peer();
        // Its sender may have entered the next configuration.
        peer.write(framed(vote(1, elsewhere)));
        await refusedAs(entrance, "another configuration", 1);
        must(!peer.closed, "closed for a vote of another configuration");
        peer.write(framed(frameOf(bodyOf("syncRequest"), elsewhere)));
        await closedFor(entrance, "app: another cluster", 1);
        return 4;
      }),
  },
  {
    ...knocking,
    id: "B43",
    name: "garbage: random frames, flipped bits at every place, cut frames, a wrong hello",
    mustObserve: "the connection is closed; nothing throws; nothing is accepted",
    run: (limits) =>
      atEntrance(limits, async (entrance) => {
        const good = vote(2);
        const idStart = Buffer.from(good).indexOf(cluster);
        const frames = [randomBytes(300), good.subarray(0, good.length - 1), Buffer.alloc(0)];
        for (let at = 0; at < good.length; at += 3) {
          // A vote under another id is dropped, and its connection stays.
          if (at >= idStart && at < idStart + 32) continue;
          const flipped = Buffer.from(good);
          flipped[at] = (flipped[at] ?? 0) ^ (1 << (at % 8));
          frames.push(flipped);
        }
        for (const frame of frames) {
          const peer = await entrance.peer();
          const gone = new Promise((resolve) => peer.once("close", resolve));
          peer.write(framed(frame));
          await gone;
        }
        (await entrance.stranger()).write(randomBytes(64));
        await closedFor(entrance, "badHello", 1);
        must(entrance.passed.length === 0, "a damaged frame was passed on");
        return frames.length + 1;
      }),
  },
  {
    ...knocking,
    id: "B44",
    name: "lengths above the limits: of a frame, a field, a list",
    mustObserve: "refused before any memory is allocated",
    run: (limits) =>
      atEntrance(limits, async (entrance) => {
        for (const length of [64 * 1024 + 1, 2 ** 32, 2 ** 40]) {
          const header = Buffer.alloc(8);
          header.writeBigUInt64BE(BigInt(length));
          (await entrance.peer()).write(header);
        }
        await closedFor(entrance, "frameTooLarge", 3);
        // A field of 2^28 bytes, and of 2^63, in a frame of a few.
        for (const prefix of ["0a80808080017a", "0affffffffffffffffff01"]) {
          (await entrance.peer()).write(framed(Buffer.from(prefix, "hex")));
        }
        await refusedAs(entrance, "malformed envelope", 2);
        return 5;
      }),
  },
  {
    ...knocking,
    id: "B45",
    name: "slowloris: no hello, half a hello, half a frame, single bytes",
    mustObserve: "closed after their deadlines; others are served meanwhile",
    run: (limits) =>
      atEntrance(limits, async (entrance) => {
        const before = entrance.stats().bytesIn;
        const sockets = [await entrance.stranger(), await entrance.stranger(), await entrance.peer()] as const;
        sockets[1].write(encodeHello("push").subarray(0, 5));
        sockets[2].write(framed(vote(3)).subarray(0, 20));
        const slow = await entrance.peer();
        slow.write(framed(Buffer.alloc(2_000)).subarray(0, 8));
        const sent = [...sockets, slow].reduce((sum, { bytesWritten }) => sum + bytesWritten, 0);
        await eventually("all has been read", () => entrance.stats().bytesIn === before + sent);
        for (let ms = 0; ms <= usual.handshakeMs; ms += 20) {
          slow.write("x");
          await entrance.clock.advance(20);
        }
        for (const reason of ["handshakeTimeout", "frameTimeout"])
          must(entrance.stats().closed[reason] === 2, `two connections should be closed as ${reason}`);
        return 4;
      }),
  },
  {
    ...knocking,
    id: "B46",
    name: "signature floods: well-formed votes with a wrong key, ten times as many as honest ones, on many connections",
    mustObserve:
      "a connection is closed at its first forged signature, and its waiting messages are dropped; all honest votes are accepted; four fifths of the checked signatures are honest",
    run: (limits) =>
      atEntrance(limits, async (entrance) => {
        const flood = Buffer.concat(Array.from({ length: 400 }, (_, at) => framed(vote(10_000 + at, forgedBy))));
        const honest = await entrance.peer();
        for (let at = 0; at < 10; at++) {
          const votes = Array.from({ length: 40 }, (_, i) => framed(vote(10 + 40 * at + i)));
          (await entrance.peer()).write(flood);
          honest.write(Buffer.concat(votes));
        }
        await closedFor(entrance, "app: invalid signature", 10);
        await eventually("all honest votes pass", () => entrance.passed.length >= 400);
        must(entrance.passed.length === 400, "a forged vote was passed on");
        const checked = entrance.receiver.counters["signatures checked"] ?? 0;
        must(checked - 400 <= checked / 5, `${checked - 400} of ${checked} signatures checked were of the flood`);
        return 10;
      }),
  },
  {
    ...knocking,
    id: "B46v",
    name: "floods of valid messages: one signed TO, ping, NACK and vote, repeated as fast as possible",
    mustObserve: "one of each is checked and accepted every 20 ms; all votes of an honest peer are accepted meanwhile",
    run: (limits) =>
      atEntrance(limits, async (entrance) => {
        const liar = 2 as NodeId;
        const repeated: readonly Body[] = [
          { $case: "timeout", value: { term: 9 as Term, node: liar } },
          { $case: "ping", value: { ...bodyOf("ping").value, node: liar, to: 0 as NodeId, proof: undefined } },
          { $case: "nack", value: { ...bodyOf("nack").value, node: liar } },
          { $case: "commitVote", value: { term: 1 as Term, node: liar, index: 9_999 as LogIndex, hash: digest(1) } },
        ];
        const flood = Buffer.concat(
          repeated.flatMap((body) => Array.from({ length: 100 }, () => framed(frameOf(body)))),
        );
        const honest = await entrance.peer();
        const rogue = await entrance.peer();
        const sent = 20;
        for (let at = 0; at < sent; at++) {
          rogue.write(flood);
          honest.write(framed(vote(10 + at)));
        }
        const { counters } = entrance.receiver;
        await eventually(
          "all has been read",
          () => (counters["peer frames"] ?? 0) > sent * (repeated.length * 100 + 1),
        );
        // One more moment was under way when it began.
        const most = sent + repeated.length * (entrance.moments() + 1);
        await eventually("the honest votes pass", () => entrance.passed.length >= sent + repeated.length);
        must(entrance.passed.length <= most, `${entrance.passed.length} pieces of mail, ${most} are the most`);
        const checked = counters["signatures checked"] ?? 0;
        // The greeting's, and the first on each connection once more.
        must(checked <= most + 3, `${checked} signatures were checked, ${most + 3} are the most`);
        return repeated.length * 100 * sent;
      }),
  },
  {
    ...knocking,
    id: "B47",
    name: "certificate floods: a hundred answers at once, each with a full certificate whose last signature is wrong",
    mustObserve:
      "refused; the connection is closed at the first one; only certificates already at the verifier are checked",
    run: (limits) =>
      atEntrance(limits, async (entrance) => {
        const certificate = (at: number): Buffer => {
          const good = certificateOf("commit", pointOf(1, 5 + at, digest(5)));
          const last = good.endorsements.at(-1);
          if (last === undefined) throw new Error("a certificate without signatures");
          const signature = last.signature.slice() as typeof last.signature;
          signature[3] = (signature[3] ?? 0) ^ 1;
          const value = { ...good, endorsements: good.endorsements.with(-1, { ...last, signature }) };
          const body = { node: 1 as NodeId, prevIndex: 0 as LogIndex, prevHash: digest(1), entries: [] };
          return framed(frameOf({ $case: "syncResponse", value: { ...body, end: { $case: "commit", value } } }));
        };
        // Each connection has its own: the receiver drops a node's repeats within one interval unchecked.
        for (let first = 0; first < 500; first += 100) {
          const flood = Buffer.concat(Array.from({ length: 100 }, (_, at) => certificate(first + at)));
          (await entrance.peer()).write(flood);
        }
        await closedFor(entrance, "app: invalid signature", 5);
        must(entrance.passed.length === 0, "a forged certificate was passed on");
        // Each has its sender's signature, looked at twice in the first message, and a quorum's; a chunk of them comes at once,
        // two batches are under way by then.
        const checked = entrance.receiver.counters["signatures checked"] ?? 0;
        must(checked <= 5 * (2 * 4 + 1) + 1, `${checked} signatures of 500 forged certificates were checked`);
        return 5;
      }),
  },
  {
    ...knocking,
    id: "B48",
    name: "storms of connections, opened again and again, far above the limit",
    mustObserve: "the oldest of them are closed; a member stays connected, and another one can connect",
    run: (limits) =>
      atEntrance(limits, async (entrance) => {
        const storm = await Promise.all(Array.from({ length: 60 }, () => entrance.stranger()));
        await eventually("all are accepted", () => entrance.stats().accepted > storm.length);
        must(entrance.stats().refused > 20, "it is expected that some give way");
        for (const socket of storm) socket.destroy();
        await eventually("there is room again", () => entrance.stats().halfOpen === 0);
        await entrance.peer();
        return storm.length;
      }),
  },
  {
    ...knocking,
    id: "B48i",
    name: "silent strangers that use up all connections",
    mustObserve: "a member can connect at once, and strangers are closed for it; an identified member may be silent",
    run: (limits) =>
      atEntrance(limits, async (entrance) => {
        const idle = await Promise.all(Array.from({ length: 30 }, () => entrance.peer()));
        (await entrance.peer()).write(
          framed(frameOf({ $case: "timeout", value: { term: 2 as Term, node: 2 as NodeId } })),
        );
        await eventually("the newcomer is heard", () => entrance.passed.length === 1);
        await entrance.clock.advance(usual.unknownMs);
        await eventually("the strangers are closed", () => idle.every((socket) => socket.destroyed));
        must(
          entrance.stats().open === 2,
          `${entrance.stats().open} connections are open, not those of the two members`,
        );
        return idle.length;
      }),
  },
  {
    how: "actors",
    family: "entrances",
    id: "B49",
    name: "evidence to fill the disk: thousands of pairs that a liar signs against itself",
    mustObserve: "the store keeps a limited number, and continues to work",
    run: async () => {
      const cleanings: (() => void)[] = [];
      const store = opened(`${folderFor({ teardown: (clean) => cleanings.push(clean) })}/store`, { create: true });
      try {
        const evidence = (at: number): Evidence => ({
          kind: "equivocation",
          accused: [1 as NodeId],
          frames: [Buffer.from(`first ${at}`), Buffer.from(`second ${at}`)],
        });
        const count = evidenceMax + 200;
        store.write(Array.from({ length: count }, (_, at) => ({ evidence: evidence(at) })));
        store.write([{ term: 3 as Term }]);
        must(store.stats().evidence === evidenceMax, `${store.stats().evidence} pieces of evidence are kept`);
        return count;
      } finally {
        store.close();
        for (const clean of cleanings.reverse()) clean();
      }
    },
  },
];
