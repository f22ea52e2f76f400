/**
 * A node's frame to a client whose frames it reads but has not answered. It needs no signature, since it only shows that the connection works.
 * Source: docs/reference/wire-format.md, Keep-alives.
 */
import { utf8ToBytes } from "@noble/hashes/utils.js";
import type { Body, ClientId, LogIndex, NodeId } from "./types.ts";

export const keepAlive: Uint8Array = utf8ToBytes("juno/alive");

const highestHelloId = 0x83ff_ffff;

/** A client asks for keep-alives by a further HELLO, which names this id instead of the node's. */
export function helloIdOfKeepAlives(node: NodeId): NodeId {
  return (highestHelloId - node) as NodeId;
}

/** A follower of the log asks by this request, since a standby or former member may send no HELLO. */
export function keepAliveRequest(client: ClientId, node: NodeId): Body {
  return {
    $case: "configurationRequest",
    value: { client, node: helloIdOfKeepAlives(node), fromIndex: 0 as LogIndex },
  };
}
