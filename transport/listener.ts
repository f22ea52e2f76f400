/** A listening socket that speaks nng's protocol and keeps every peer within its limits. */
import { createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer, type TLSSocket } from "node:tls";
import { type Address, formatAddress } from "./address.ts";
import { bind } from "./bind.ts";
import { type CloseReason, type Connection, type ConnectionLimits, type Link, runConnection } from "./connection.ts";
import { followRenewals, minVersion, secureContextFor, type TlsOptions } from "./credentials.ts";
import { createDeadline, type Deadline } from "./deadline.ts";
import type { Protocol } from "./hello.ts";
import { createOutbox, type Outbox } from "./outbox.ts";
import {
  addNewcomer,
  assignMember,
  createPlaces,
  fellowsOf,
  hasPlace,
  type Places,
  placesTaken,
  removeGuest,
  whoGivesWay,
} from "./places.ts";

export type ListenerLimits = ConnectionLimits & {
  /** The most connections in any state, TLS handshakes included; for a further one, another is closed (see places.ts). */
  readonly connectionsMax: number;
  /** Milliseconds in which a new connection must show that it is a member's. Default: forever. */
  readonly unknownMs?: number;
  /** The most memory for unfinished frames of one member, and of all unknown connections together. Default: any. */
  readonly unfinishedBytesMax?: number;
};

export type ListenerConfig = {
  /** Port 0 uses a free port. */
  readonly address: Address;
  readonly protocol: Protocol;
  /** For `tls+tcp`, and only there. */
  readonly tls?: TlsOptions;
  readonly limits: ListenerLimits;
  /** A frame that owns its memory; the receiver may keep or transfer it. */
  readonly onFrame: (connection: Connection, frame: Uint8Array<ArrayBuffer>) => void;
  /** Called when the hellos are exchanged. */
  readonly onOpen?: (connection: Connection) => void;
  /** Called for connections that were opened; the others are counted in `stats`. */
  readonly onClose?: (connection: Connection, reason: CloseReason) => void;
  /** False while the owner reads no connection: this time does not count towards `unknownMs`. */
  readonly isReading?: () => boolean;
};

/** Counts since the start; `open` and `halfOpen` are current. */
export type ListenerStats = {
  readonly open: number;
  /** Connections without a hello so far; TLS handshakes do not count. */
  readonly halfOpen: number;
  readonly accepted: number;
  /** Connections that were closed for newer ones, and connections that could not be accepted. */
  readonly refused: number;
  readonly framesIn: number;
  readonly bytesIn: number;
  readonly framesOut: number;
  /** Frames that a full queue refused. */
  readonly dropped: number;
  /** Ended connections by reason. */
  readonly closed: Readonly<Record<string, number>>;
};

type Totals = {
  accepted: number;
  refused: number;
  framesIn: number;
  bytesIn: number;
  framesOut: number;
  dropped: number;
};

export type Listener = {
  /** With the real port. */
  readonly address: Address;
  /** To be called when a connection has shown that it is this member's: it then stays open, however long it is silent. */
  known(connection: Connection, member: string): void;
  stats(): ListenerStats;
  /**
   * Closes the connections with the most queued bytes until all connections together have at most `bytesMax`; returns how many bytes
   * are left. A peer that reads its frames has almost nothing queued.
   */
  relieve(bytesMax: number): number;
  /** Closes the socket and every connection at once; resolves when no handle is left. May be called again. */
  close(): Promise<void>;
};

/** An accepted socket; with TLS it exists before its connection. */
type Guest = { readonly socket: Socket; readonly deadline: Deadline; link: Link | undefined; unfinishedBytes: number };

type State = {
  readonly config: ListenerConfig;
  readonly secure: boolean;
  readonly places: Places<Guest>;
  /** By socket; with TLS, where the connection has its own socket, by the remote address. */
  readonly guests: Map<Socket | string, Guest>;
  readonly links: Map<Connection, { readonly link: Link; readonly outbox: Outbox; readonly guest: Guest }>;
  readonly totals: Totals;
  /** Ended connections by reason. */
  readonly closed: Record<string, number>;
  ids: number;
  closing: Promise<void> | undefined;
};

/** Opens the socket; rejects with one line that says what to correct if the address cannot be used. */
export async function listen(config: ListenerConfig): Promise<Listener> {
  const state: State = {
    config,
    secure: secureContextFor(config.address, config.tls) !== undefined,
    places: createPlaces(),
    guests: new Map(),
    links: new Map(),
    totals: { accepted: 0, refused: 0, framesIn: 0, bytesIn: 0, framesOut: 0, dropped: 0 },
    closed: {},
    ids: 0,
    closing: undefined,
  };
  const server = createServerFor(state);
  const address = await bind(server, config.address);
  // A failed accept (no file handles left) concerns only the new connection.
  server.on("error", () => {
    state.totals.refused++;
  });
  return {
    address,
    known: (connection, member) => known(state, connection, member),
    stats: () => statsOf(state),
    relieve: (bytesMax) => relieve(state, bytesMax),
    close: () => close(state, server),
  };
}

function createServerFor(state: State): Server {
  const { config, secure } = state;
  const server =
    config.tls !== undefined
      ? followRenewals(
          createTlsServer({
            ...config.tls,
            minVersion,
            requestCert: true,
            rejectUnauthorized: true,
            handshakeTimeout: config.limits.handshakeMs,
          }),
          config.tls,
        )
      : createServer();
  server.on("connection", (socket: Socket) => admit(state, socket));
  server.on(secure ? "secureConnection" : "connection", (socket: Socket) => open(state, socket));
  server.on("tlsClientError", (error: NodeJS.ErrnoException, socket: TLSSocket) => {
    countClosed(state, `tls: ${socket.authorizationError ?? error.code ?? error.name}`);
    socket.destroy();
  });
  return server;
}

function keyOf({ secure }: State, socket: Socket): Socket | string {
  return secure ? `${socket.remoteAddress} ${socket.remotePort}` : socket;
}

function countClosed({ closed }: State, reason: CloseReason): void {
  closed[reason] = (closed[reason] ?? 0) + 1;
}

/** Gives an accepted socket a place; if none is left, another connection is closed. */
function admit(state: State, socket: Socket): void {
  const { config, places, guests, totals } = state;
  const { connectionsMax, unknownMs } = config.limits;
  totals.accepted++;
  const leaving = placesTaken(places) >= connectionsMax ? whoGivesWay(places) : undefined;
  if (leaving !== undefined) {
    totals.refused++;
    end(state, leaving, "app: gave way to a newer connection");
  }
  const deadline = createDeadline(() => {
    if (config.isReading?.() === false) deadline.expectWithin(unknownMs ?? 0);
    else end(state, guest, "app: did not say who it is");
  });
  const guest: Guest = { socket, deadline, link: undefined, unfinishedBytes: 0 };
  if (unknownMs !== undefined) deadline.expectWithin(unknownMs);
  const key = keyOf(state, socket);
  guests.set(key, guest);
  addNewcomer(places, guest);
  socket.once("close", () => {
    forget(state, guest);
    if (guests.get(key) === guest) guests.delete(key);
  });
}

function forget({ places }: State, guest: Guest): void {
  guest.deadline.clear();
  removeGuest(places, guest);
}

function end(state: State, guest: Guest, reason: CloseReason): void {
  forget(state, guest);
  if (guest.link === undefined) countClosed(state, reason);
  guest.link?.shut(reason);
  guest.socket.destroy();
}

function open(state: State, socket: Socket): void {
  const { config, places, guests, links, totals } = state;
  const { address, protocol, limits } = config;
  const guest = guests.get(keyOf(state, socket));
  if (guest === undefined || !hasPlace(places, guest)) {
    // It was closed for a newer connection during its TLS handshake.
    socket.destroy();
    return;
  }
  const id = ++state.ids;
  const outbox = createOutbox(limits, "refuseNew");
  let wasOpen = false;
  const link: Link = runConnection({
    id,
    remote: remoteOf(address, socket, id),
    socket,
    readyEvent: undefined,
    protocol,
    framing: address.scheme === "ipc" ? "ipc" : "stream",
    limits,
    outbox,
    onOpen: () => {
      wasOpen = true;
      config.onOpen?.(link);
    },
    onFrame: (frame) => config.onFrame(link, frame),
    onUnfinished: (bytes) => limitUnfinished(state, guest, bytes),
    onClose: (reason) => {
      links.delete(link);
      forget(state, guest);
      countClosed(state, reason);
      addInto(totals, link, outbox);
      if (wasOpen) config.onClose?.(link, reason);
    },
  });
  links.set(link, { link, outbox, guest });
  guest.link = link;
}

/** Closes a member's connection with the largest unfinished frame if all of them together take too much memory. */
function limitUnfinished(state: State, guest: Guest, bytes: number): void {
  const { unfinishedBytesMax } = state.config.limits;
  guest.unfinishedBytes = bytes;
  if (unfinishedBytesMax === undefined || bytes === 0) return;
  let sum = 0;
  let largest = guest;
  for (const fellow of fellowsOf(state.places, guest)) {
    sum += fellow.unfinishedBytes;
    if (fellow.unfinishedBytes > largest.unfinishedBytes) largest = fellow;
  }
  if (sum > unfinishedBytesMax) end(state, largest, "app: too many unfinished frames");
}

function statsOf({ totals, links, closed }: State): ListenerStats {
  const now = { ...totals };
  let opened = 0;
  for (const { link, outbox } of links.values()) {
    if (link.opened()) opened++;
    addInto(now, link, outbox);
  }
  return { ...now, open: opened, halfOpen: links.size - opened, closed: { ...closed } };
}

function known({ links, places }: State, connection: Connection, member: string): void {
  const guest = links.get(connection)?.guest;
  if (guest === undefined) return;
  guest.deadline.clear();
  assignMember(places, guest, member);
}

function relieve({ links }: State, bytesMax: number): number {
  const owed = [...links.values()].map(({ link, outbox }) => ({ link, bytes: outbox.stats().queuedBytes }));
  let sum = owed.reduce((bytes, one) => bytes + one.bytes, 0);
  if (sum <= bytesMax) return sum;
  for (const { link, bytes } of owed.sort((a, b) => b.bytes - a.bytes)) {
    if (sum <= bytesMax) break;
    sum -= bytes;
    link.shut("app: did not read what it got");
  }
  return sum;
}

function close(state: State, server: Server): Promise<void> {
  state.closing ??= new Promise((resolve) => {
    server.close(() => resolve());
    for (const { link } of state.links.values()) link.shut("shutdown");
    for (const { socket } of state.guests.values()) socket.destroy();
  });
  return state.closing;
}

function addInto(totals: Totals, link: Link, outbox: Outbox): void {
  const { framesIn, bytesIn } = link.stats();
  const { sent, dropped } = outbox.stats();
  totals.framesIn += framesIn;
  totals.bytesIn += bytesIn;
  totals.framesOut += sent;
  totals.dropped += dropped;
}

function remoteOf(address: Address, socket: Socket, id: number): string {
  if (address.scheme === "ipc") return `${formatAddress(address)}#${id}`;
  return formatAddress({
    scheme: address.scheme,
    host: socket.remoteAddress ?? "gone",
    port: socket.remotePort ?? 0,
  });
}
