/**
 * A node's last frame to a client that signs for another cluster. It has no signature, since that client knows none of this cluster's keys.
 */
import { utf8ToBytes } from "@noble/hashes/utils.js";

export const otherClusterNotice: Uint8Array = utf8ToBytes("juno/another-cluster");
