/**
 * Who may put commands into the log: the clients of the genesis, and every validator. A validator proposes the time and
 * checkpoints under a client id of its own, with its validator key. The two roles of that key cannot be confused, since
 * commands have their own domain tag.
 */
import type { ClientId, NodeId } from "./types.ts";

/** Changes of the configuration have client ids from here on: this, and the id of the admin or validator that signs. */
export const changersFrom = 0xfffe_0000;
/** Commands of standbys that are ready to become validators. */
export const standbyClientsFrom = 0xfffe_8000;
/** Client ids from here on belong to validators. */
export const validatorClientsFrom = 0xffff_0000;

/** The client id under which a validator's commands are in the log. */
export function clientIdOf(node: NodeId): ClientId {
  return (validatorClientsFrom + node) as ClientId;
}
