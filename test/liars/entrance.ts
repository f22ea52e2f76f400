/** A real listener on loopback with a real receiver, to observe which connections and messages they refuse. */
import { connect, type Socket } from "node:net";
import type { Post } from "../../actors/mailbox.ts";
import * as receiver from "../../actors/receiver.ts";
import { verifyBatch } from "../../pools/verify-batch.ts";
import { parseAddress } from "../../transport/address.ts";
import type { Connection } from "../../transport/connection.ts";
import { encodeHello, helloBytes } from "../../transport/hello.ts";
import { type Listener, type ListenerStats, listen } from "../../transport/listener.ts";
import type { LogIndex } from "../../wire/types.ts";
import { eventually } from "../eventually.ts";
import { type OwnClock, steadyClock } from "../own-clock.ts";
import { engine, members, nodes } from "../wire/cluster.ts";
import type { Limits } from "./behaviour.ts";

export type Entrance = {
  readonly receiver: receiver.State;
  /** Messages that the receiver accepted and passed on. */
  readonly passed: Post[];
  /** The clock of this thread, until the entrance is closed. */
  readonly clock: OwnClock;
  readonly stats: () => ListenerStats;
  /** How many moments of 20 ms have passed for the receiver, which are shorter here. */
  readonly moments: () => number;
  /** A connection that has said hello; it is destroyed with the entrance. */
  readonly peer: () => Promise<Socket>;
  /** A connection that has said nothing. */
  readonly stranger: () => Promise<Socket>;
  readonly close: () => Promise<void>;
};

export const usual: Limits = { handshakeMs: 600, frameBytesMax: 64 * 1024, connectionsMax: 16, unknownMs: 1_200 };

type State = {
  readonly clock: OwnClock;
  readonly receiver: receiver.State;
  readonly passed: Post[];
  readonly connections: Map<number, Connection>;
  moments: number;
  /** The receiver's next moment is under way. */
  isDue: boolean;
};

export async function openEntrance(limits: Partial<Limits>): Promise<Entrance> {
  const cleaning = new DisposableStack();
  const clock = steadyClock({ teardown: (clean) => cleaning.defer(clean) });
  const state = createState(clock, (connection, member) => listener.known(connection, member));
  const listener: Listener = await listenFor(state, { ...usual, ...limits });
  const { address } = listener;
  if (address.scheme === "ipc") throw new Error("a listener on loopback has a port");
  const { host, port } = address;
  const sockets: Socket[] = [];
  const stranger = async (): Promise<Socket> => {
    const socket = connect({ host, port });
    sockets.push(socket);
    socket.on("error", () => undefined);
    socket.on("data", () => undefined);
    await new Promise((resolve) => socket.once("connect", resolve));
    return socket;
  };
  return {
    receiver: state.receiver,
    passed: state.passed,
    clock,
    stats: listener.stats,
    moments: () => state.moments,
    stranger,
    peer: async () => greeted(await stranger()),
    close: async () => {
      for (const socket of sockets) socket.destroy();
      await listener.close();
      cleaning.dispose();
    },
  };
}

/** `known` hears whose a connection is. */
function createState(clock: OwnClock, known: (connection: Connection, member: string) => void): State {
  const self = nodes[0];
  if (self === undefined) throw new Error("the cluster has no node");
  const connections = new Map<number, Connection>();
  const state: State = {
    clock,
    receiver: receiver.start(
      {
        members,
        self,
        memory: "own",
        commitIndex: 0 as LogIndex,
        commandsWaitingMax: 1000,
        workOf: () => 0,
        checksHereMax: 4,
      },
      {
        checkHere: ({ message, signature, key }) => engine.verify(signature, message, key),
        verify: (task, batch) =>
          queueMicrotask(() => take(state, { kind: "verdict", task, verdict: verifyBatch(engine, batch) })),
        reply: (connection, frame) => connections.get(connection)?.send(frame),
        later: () => beginIntervalLater(state),
        askReader: () => undefined,
        hold: (connection, held) => {
          if (held) connections.get(connection)?.pause();
          else connections.get(connection)?.resume();
        },
        known: (connection, member) => {
          const found = connections.get(connection);
          if (found !== undefined) known(found, member);
        },
        close: (connection, reason) => connections.get(connection)?.close(reason),
      },
    ),
    passed: [],
    connections,
    moments: 0,
    isDue: false,
  };
  return state;
}

function take(state: State, mail: receiver.Mail): void {
  state.passed.push(...receiver.receive(state.receiver, mail));
}

/** Asked for by the receiver, and for each frame of a peer, as by a node's host. */
function beginIntervalLater(state: State): void {
  if (state.isDue) return;
  state.isDue = true;
  void state.clock.after(5).then(() => {
    state.isDue = false;
    state.moments++;
    take(state, { kind: "later", passedMs: 20 });
  });
}

function listenFor(state: State, limits: Limits): Promise<Listener> {
  const address = parseAddress("tcp://127.0.0.1:0");
  if (!address.ok) throw new Error(address.reason);
  const { handshakeMs, frameBytesMax, connectionsMax, unknownMs } = limits;
  return listen({
    address: address.address,
    protocol: "pull",
    limits: {
      handshakeMs,
      frameMs: handshakeMs,
      frameBytesMax,
      connectionsMax,
      unknownMs,
      queueBytesMax: 1024 * 1024,
      queueFramesMax: 1_000,
    },
    onOpen: (connection) => void state.connections.set(connection.id, connection),
    onClose: (connection) => void state.connections.delete(connection.id),
    onFrame: (connection, frame) => {
      beginIntervalLater(state);
      take(state, { kind: "frame", entrance: "peer", connection: connection.id, frame });
    },
  });
}

/** Says hello on a socket, and waits for the answer. */
async function greeted(socket: Socket): Promise<Socket> {
  let heard = 0;
  socket.on("data", (bytes) => {
    heard += bytes.length;
  });
  socket.write(encodeHello("push"));
  await eventually("the hello is answered", () => heard >= helloBytes || socket.destroyed);
  return socket;
}

/** One frame as TCP carries it. */
export function framed(frame: Uint8Array): Buffer {
  const header = Buffer.alloc(8);
  header.writeBigUInt64BE(BigInt(frame.length));
  return Buffer.concat([header, frame]);
}
