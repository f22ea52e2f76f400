/** The first fields of every signed message: its domain and the cluster's id. */
import { utf8ToBytes } from "@noble/hashes/utils.js";
import { domainOf } from "./domain.ts";
import type { BodyCase, Digest } from "./types.ts";

export const domainTag = 0x0a;
export const clusterTag = 0x12;

/** The bytes before the cluster's id, cached by kind of message, since every vote begins with them. */
const heads: Map<BodyCase, Uint8Array> = new Map();

function headOf(kind: BodyCase): Uint8Array {
  const known = heads.get(kind);
  if (known !== undefined) return known;
  const domain = utf8ToBytes(domainOf[kind]);
  const head = Uint8Array.of(domainTag, domain.length, ...domain, clusterTag, 32);
  heads.set(kind, head);
  return head;
}

/** The encoded prefix in a new array; signer and body follow it in a message. */
export function signedPrefix(kind: BodyCase, cluster: Digest): Uint8Array {
  const head = headOf(kind);
  const prefix = new Uint8Array(head.length + 32);
  prefix.set(head);
  prefix.set(cluster, head.length);
  return prefix;
}

/** The end of the prefix that begins at `start` in `bytes`; -1 if there is another one. */
export function endOfPrefix(bytes: Uint8Array, start: number, kind: BodyCase, cluster: Digest): number {
  const head = headOf(kind);
  for (let i = 0; i < head.length; i++) if (bytes[start + i] !== head[i]) return -1;
  const clusterStart = start + head.length;
  for (let i = 0; i < 32; i++) if (bytes[clusterStart + i] !== cluster[i]) return -1;
  return clusterStart + 32;
}

/** Whether the signed part of a frame begins with this prefix: enough to tell one kind of message from the others. */
export function beginsWith(frame: Uint8Array, prefix: Uint8Array): boolean {
  let at = 1;
  while (at < 5 && (frame[at] ?? 0) >= 0x80) at++;
  at++;
  for (let i = 0; i < prefix.length; i++) if (frame[at + i] !== prefix[i]) return false;
  return true;
}
