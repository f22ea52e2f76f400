/** How the commands that a node signs itself reach its receiver. */
import type { Post } from "../mailbox.ts";

/** Stands for the connection of a node's own commands; real connections are numbered from 1. */
export const ownConnection = 0;

/** A node's own command takes the same way as a client's. */
export function ownCommand(frame: Uint8Array): Post {
  return { to: "receiver", mail: { kind: "frame", entrance: "client", connection: ownConnection, frame } };
}
