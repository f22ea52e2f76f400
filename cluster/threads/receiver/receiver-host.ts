/** Runs the receiver, with both listeners and the verifier pool. */

import type { Mailbox, Post } from "../../../actors/mailbox.ts";
import type { LaneName } from "../../../actors/receiver/admission.ts";
import { admitRun, type FrameRun } from "../../../actors/receiver/command-run.ts";
import { membersOf } from "../../../actors/receiver/members.ts";
import { intervalMs } from "../../../actors/receiver/repeats.ts";
import { describe, type Io, receive, type State, start } from "../../../actors/receiver.ts";
import { runShell } from "../../../actors/runtime/shell.ts";
import { checksFor } from "../../../pools/change-checks.ts";
import { type Engine, loadEngine } from "../../../pools/engine.ts";
import { startVerifierPool, type VerifierPool, verifierOn } from "../../../pools/piscina-verifier.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { type BatchVerdict, checkCount, type SignatureBatch } from "../../../pools/signature-batch.ts";
import { type Lane, lanes, type Verifier } from "../../../pools/verifier.ts";
import { verifyBatch } from "../../../pools/verify-batch.ts";
import { mayReadTime } from "../../../state-machine/agreed-time.ts";
import { expectedWorkIn } from "../../../state-machine/expected-work.ts";
import { formatAddress } from "../../../transport/address.ts";
import type { Listener } from "../../../transport/listener.ts";
import { runSoon } from "../../../transport/turn.ts";
import type { InForce } from "../../../wire/configuration.ts";
import type { LogIndex } from "../../../wire/types.ts";
import { durationsOf } from "../../status/histogram.ts";
import { healthReporter } from "../../status/node-parts.ts";
import type { Boot, NodeSetup, ReceiverControl } from "../boot.ts";
import { createQueueTimes, type QueueTimes, watchQueue } from "../queue-times.ts";
import { type SharedParts, sharedPart } from "../shared-parts.ts";
import { type ClientsLink, startClientsThread } from "./clients-link.ts";
import { createReaderLink, type ReaderLink } from "./reader-link.ts";
import {
  createConnections,
  isOfClient,
  openListener,
  type ReceiverConnections,
  type Sockets,
  socketsOf,
} from "./receiver-connections.ts";

/**
 * Batches of up to so many signatures are checked on this thread rather than in the pool: passing a task to the pool and back costs
 * some 100 µs, a check 50.
 */
const checksHereMax = 3;
/** The same for a node without a processor to spare, if its engine checks them in one sum. That takes some 5 ms. */
const checksInPlaceMax = 512;
/** Invalid signatures take three times as long. For this time after one, the pool checks all batches, and votes go first there. */
const waryMs = 10_000;
/** The verifier serves the receiver's lanes in the same order: votes first, commands last. */
const priorityOf: Readonly<Record<LaneName, Lane>> = {
  votes: lanes.votes,
  appends: lanes.entries,
  commands: lanes.commands,
};

type HostState = {
  readonly setup: NodeSetup;
  readonly shared: SharedParts;
  readonly connections: ReceiverConnections;
  /** Those of `connections`. */
  readonly sockets: Sockets;
  /** Has the clients' sockets in the layout `spread`. */
  clientsThread: ClientsLink | undefined;
  readonly reader: ReaderLink;
  readonly deliver: (mail: Mailbox["receiver"]) => void;
  readonly send: (post: Post) => void;
  /** The receiver's state, once it listens. */
  state: State | undefined;
  /** Mail that came before. Consensus starts before this actor listens, and may enter a term meanwhile. */
  readonly early: Mailbox["receiver"][];
  engine: Engine | undefined;
  verifier: Verifier | undefined;
  listeners: readonly Listener[];
  /** Number of signatures checked on this thread. */
  checkedHere: number;
  /** When a batch last had an invalid signature. */
  invalidAt: number;
  /** When the receiver last got a `later` message, and the timer for the next one if something waits for it. */
  laterAt: number;
  laterTimer: NodeJS.Timeout | undefined;
  /** The waits in the lane of commands, and how many of its arrivals they know of. */
  readonly laneTimes: QueueTimes;
  timedCommands: number;
  stopping: boolean;
};

export function host({ setup, ports, observer, notes, shared }: Boot): ReceiverControl {
  const deliver = (mail: Mailbox["receiver"]): void => {
    if (mail.kind === "frame" && mail.entrance === "peer") beginIntervalIfDue(own);
    if (mail.kind === "closed" && isOfClient(mail.connection)) own.reader.forget(mail.connection);
    shell.deliver(mail);
  };
  const connections = createConnections(setup, deliver);
  const own: HostState = {
    setup,
    shared,
    connections,
    sockets: socketsOf(connections),
    clientsThread: undefined,
    reader: createReaderLink({
      setup,
      shared,
      reply: (connection, frame) => socketsFor(own, connection).reply(connection, frame),
      warnOfArchive: healthReporter("history", (note) => notes.postMessage(note)),
      warn: healthReporter("reader", (note) => notes.postMessage(note)),
    }),
    deliver,
    send: (post) => shell.send(post),
    state: undefined,
    early: [],
    engine: undefined,
    verifier: undefined,
    listeners: [],
    checkedHere: 0,
    invalidAt: Number.NEGATIVE_INFINITY,
    laterAt: performance.now(),
    laterTimer: undefined,
    laneTimes: createQueueTimes(),
    timedCommands: 0,
    stopping: false,
  };
  const behaviour = {
    receive: (mail: Mailbox["receiver"]) => {
      if (own.state !== undefined) return receiveTimed(own, own.state, mail);
      if (mail.kind !== "drained") own.early.push(mail);
      return [];
    },
    drained: { kind: "drained" } as const,
    congested: (congested: boolean) => {
      own.clientsThread?.setCongested(congested);
      own.sockets.setCongested(congested);
    },
  };
  const shell = runShell<"receiver">({ ports, behaviour, mailboxMax: setup.mailboxMax, observer });
  // Its threads load while the store opens, since peers dial in vain until this node listens. `listen` reports a failure.
  poolOf(own).catch(() => undefined);
  return {
    listen: (inForce, commitIndex) => startListening(own, inForce, commitIndex),
    status: async () => {
      const { state, verifier, checkedHere } = own;
      const facts = {
        ...(state === undefined ? {} : describe(state)),
        reachedBy: state && [...state.peers.byConnection.values()].map(({ node }) => node),
        verifier: { ...verifier?.stats(), checkedHere },
        lane_wait_duration: durationsOf(own.laneTimes.histogram),
      };
      return { edges: shell.status(), counters: state?.counters ?? {}, facts };
    },
    stop: async () => {
      own.stopping = true;
      await Promise.all([
        own.reader.close(),
        own.clientsThread?.stop(),
        ...own.listeners.map((listener) => listener.close()),
      ]);
      await own.verifier?.close();
      shell.close();
      clearTimeout(own.laterTimer);
    },
  };
}

/** Also measures the wait of commands in their lane, where they gather for the leader's next batch. */
function receiveTimed(own: HostState, state: State, mail: Mailbox["receiver"]): readonly Post[] {
  const posts = receive(state, mail);
  // Frames that arrive together share one reading of the clock.
  if (mail.kind === "run" || (mail.kind === "frame" && mail.more)) return posts;
  const { arrived, commands } = state.lanes.commands;
  watchQueue(own.laneTimes, arrived - own.timedCommands, commands);
  own.timedCommands = arrived;
  return posts;
}

function socketsFor({ sockets, clientsThread }: HostState, number: number): Sockets {
  return clientsThread !== undefined && isOfClient(number) ? clientsThread : sockets;
}

function ioOf(own: HostState): Io {
  return {
    checkHere: ({ signature, message, key }) => {
      if (own.engine === undefined) throw new Error("verification before its start");
      own.checkedHere++;
      return own.engine.verify(signature, message, key);
    },
    verify: (task, batch, lane) => verify(own, task, batch, lane),
    reply: (number, frame) => socketsFor(own, number).reply(number, frame),
    askReader: own.reader.ask,
    clock: () => Date.now(),
    ...(own.setup.application === undefined && { mayReadTime }),
    later: () => {
      own.laterTimer ??= setTimeout(beginInterval, intervalMs, own);
    },
    hold: (number, isHeld) => socketsFor(own, number).hold(number, isHeld),
    known: (number, member) => socketsFor(own, number).known(number, member),
    keepAlive: (number) => socketsFor(own, number).keepAlive(number),
    close: (number, reason) => socketsFor(own, number).close(number, reason),
  };
}

function beginIntervalIfDue(own: HostState): void {
  if (performance.now() - own.laterAt >= intervalMs) beginInterval(own);
}

function beginInterval(own: HostState): void {
  clearTimeout(own.laterTimer);
  own.laterTimer = undefined;
  const now = performance.now();
  const passedMs = now - own.laterAt;
  own.laterAt = now;
  own.deliver({ kind: "later", passedMs });
}

function verify(own: HostState, task: number, batch: SignatureBatch, lane: LaneName): void {
  const { verifier, engine, deliver } = own;
  if (verifier === undefined || engine === undefined) throw new Error("verification before its start");
  const finish = (verdict: BatchVerdict): void => {
    if (verdict.valid.includes(0)) own.invalidAt = performance.now();
    deliver({ kind: "verdict", task, verdict });
  };
  const isCheap = engine.many !== undefined && performance.now() - own.invalidAt >= waryMs;
  if (checkCount(batch) <= Math.max(checksHereMax, isCheap ? ownChecksMaxOf(own.setup) : 0)) {
    const verdict = verifyBatch(engine, batch);
    own.checkedHere += checkCount(batch);
    runSoon(() => finish(verdict));
    return;
  }
  verifier.verify(batch, priorityOf[lane]).then(finish, (error: unknown) => {
    if (!own.stopping) queueMicrotask(() => fail(error));
  });
}

function ownChecksMaxOf({ layout, engine, verifierThreads }: NodeSetup): number {
  return layout === "single" && engine === "simd" && verifierThreads === 1 ? checksInPlaceMax : 0;
}

async function startListening(
  own: HostState,
  inForce: InForce,
  commitIndex: LogIndex,
): ReturnType<ReceiverControl["listen"]> {
  const { setup, shared, connections } = own;
  const { self, cluster, commandsWaitingMax, engine } = setup;
  const members = membersOf(sha256, checksFor(cluster), inForce);
  const findsHints = setup.engine === "simd";
  const limits = {
    commandsWaitingMax,
    workOf: expectedWorkIn(setup),
    checksHereMax,
    batchCommandsMax: setup.batchCommandsMax,
    ownChecksMax: ownChecksMaxOf(setup),
  };
  const state = start({ members, self, memory: "shared", findsHints, commitIndex, ...limits }, ioOf(own));
  own.state = state;
  for (const mail of own.early.splice(0)) for (const post of receive(state, mail)) own.send(post);
  try {
    own.engine = await sharedPart(shared.engines, engine, loadEngine);
    own.verifier = verifierOn(await poolOf(own));
    const peers = await openListener(connections, "peer", setup.listenPeers);
    own.listeners = [peers];
    return { ok: true, value: { peers: formatAddress(peers.address), clients: await listenForClients(own) } };
  } catch (error) {
    return { ok: false, reason: error instanceof Error ? error.message : String(error) };
  }
}

function poolOf({ setup: { engine, verifierThreads: threads }, shared }: HostState): Promise<VerifierPool> {
  const startPool = () => startVerifierPool({ engine, threads, name: `${shared.owner}/verify` });
  return sharedPart(shared.verifiers, `${engine} ${threads}`, startPool);
}

/** Resolves to the address. */
async function listenForClients(own: HostState): Promise<string> {
  if (own.setup.layout === "spread") {
    own.clientsThread = startClientsThread(
      own.setup,
      own.deliver,
      () => own.state?.lanes.commands.waiting.size ?? 0,
      (run) => deliverRun(own, run),
    );
    if (own.connections.congested) own.clientsThread.setCongested(true);
    return await own.clientsThread.listening;
  }
  const listener = await openListener(own.connections, "client", own.setup.listenClients);
  own.listeners = [...own.listeners, listener];
  return formatAddress(listener.address);
}

function deliverRun({ state, deliver }: HostState, run: FrameRun): boolean {
  const arrival = state && admitRun(state, run);
  if (arrival !== undefined) deliver({ kind: "run", arrival });
  return arrival !== undefined;
}

/** To be called outside of any promise, so that it ends the thread, and with it the node. */
function fail(error: unknown): never {
  throw error instanceof Error ? error : new Error(String(error));
}
