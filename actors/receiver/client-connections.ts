/** The connections of each client. Its answers go to those on which it sent a HELLO. */
import { type AnswerMode, answerModes } from "../../wire/answer-tree.ts";
import type { AnswerLength } from "../../wire/short-answers.ts";
import type { ClientId } from "../../wire/types.ts";
import type { Account } from "./accounts.ts";

/** The client that a connection belongs to, and the account that pays for its frames. */
export type Owner = { readonly client: ClientId; readonly account: Account };

export type ClientConnections = {
  /** The client of each connection that delivered a valid message: the signer of the first one. */
  readonly known: Map<number, Owner>;
  readonly ofClient: Map<ClientId, readonly number[]>;
  /** The connections that have asked for paths, with their last wish. */
  readonly modes: Map<number, AnswerMode>;
  /** The connections that have asked for short answers. */
  readonly short: Set<number>;
  /** The clients whose connections have changed since the sender was told. */
  readonly changed: Set<ClientId>;
};

/** The most connections on which one client gets its answers: those with the newest HELLOs. A further process greets again when it waits. */
const connectionsPerClientMax = 64;

export function createClientConnections(): ClientConnections {
  return { known: new Map(), ofClient: new Map(), modes: new Map(), short: new Set(), changed: new Set() };
}

export function addConnection(
  { known, ofClient, modes, short, changed }: ClientConnections,
  client: ClientId,
  connection: number,
  mode: AnswerMode,
): void {
  if (mode !== "alone") modes.set(connection, mode);
  changed.add(client);
  const others = (ofClient.get(client) ?? []).filter((one) => one !== connection);
  const oldest = others.length === connectionsPerClientMax ? others.shift() : undefined;
  // A connection may have closed before its HELLO was verified, and then nothing else forgets it.
  if (oldest !== undefined && !known.has(oldest)) {
    modes.delete(oldest);
    short.delete(oldest);
  }
  ofClient.set(client, [...others, connection]);
}

export function connectionsOf({ ofClient }: ClientConnections, client: ClientId): readonly number[] {
  return ofClient.get(client) ?? [];
}

/** The mode that suits all connections of a client. */
export function modeOf(clients: ClientConnections, client: ClientId): AnswerMode {
  const modes = connectionsOf(clients, client).map((one) => clients.modes.get(one) ?? "alone");
  return answerModes.find((mode) => modes.includes(mode)) ?? "alone";
}

/** Counts only on a connection that gets this client's answers. */
export function setAnswerLength(
  clients: ClientConnections,
  client: ClientId,
  connection: number,
  length: AnswerLength,
): void {
  if (!connectionsOf(clients, client).includes(connection)) return;
  if (length === "short") clients.short.add(connection);
  else clients.short.delete(connection);
  clients.changed.add(client);
}

/** True if all connections of a client want short answers. */
export function wantsShort(clients: ClientConnections, client: ClientId): boolean {
  const connections = connectionsOf(clients, client);
  return connections.length > 0 && connections.every((one) => clients.short.has(one));
}

/** Forgets a connection that has ended, for every client on it. */
export function forgetConnection(
  { known, ofClient, modes, short, changed }: ClientConnections,
  connection: number,
): void {
  known.delete(connection);
  modes.delete(connection);
  short.delete(connection);
  for (const [client, connections] of ofClient) {
    if (!connections.includes(connection)) continue;
    changed.add(client);
    ofClient.set(
      client,
      connections.filter((one) => one !== connection),
    );
  }
}
