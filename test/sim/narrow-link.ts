/** One direction of a node's link, which its connections share packet by packet, as TCP does. It loses no packet. */
import { addItem, createTurns, nextItem, removeItem } from "../../consensus/pacing/turns.ts";
import type { Schedule } from "./schedule.ts";

/** Calls `then` when the last byte has passed. A frame whose first packet has not left within `keepMs` is dropped. */
export type NarrowLink = (connection: number, bytes: number, then: () => void, keepMs?: number) => void;

const packetBytesMax = 1448;
/** Ethernet, IP and TCP. */
const headerBytes = 66;

type Frame = { readonly passed: () => void; expiresMs: number };
type Packet = { readonly frame: Frame; readonly bytes: number; readonly isLast: boolean };

/** While `bitsPerSecond` returns undefined, the link has no limit. */
export function narrowLink(schedule: Schedule, bitsPerSecond: () => number | undefined): NarrowLink {
  const packets = createTurns<Packet>(packetBytesMax);
  let isBusy = false;
  const sendNext = (): void => {
    let packet = nextItem(packets);
    for (; packet !== undefined && packet.frame.expiresMs < schedule.now(); packet = nextItem(packets))
      removeItem(packets, 0);
    isBusy = packet !== undefined;
    if (packet === undefined) return;
    const { frame, bytes, isLast } = packet;
    frame.expiresMs = Number.POSITIVE_INFINITY;
    removeItem(packets, bytes);
    schedule.after((8000 * (bytes + headerBytes)) / (bitsPerSecond() ?? Number.POSITIVE_INFINITY), () => {
      if (isLast) frame.passed();
      sendNext();
    });
  };
  return (connection, bytes, then, keepMs = Number.POSITIVE_INFINITY) => {
    if (!isBusy && bitsPerSecond() === undefined) {
      then();
      return;
    }
    const frame = { passed: then, expiresMs: schedule.now() + keepMs };
    for (let left = bytes; left > 0; left -= packetBytesMax)
      addItem(packets, connection, { frame, bytes: Math.min(left, packetBytesMax), isLast: left <= packetBytesMax });
    if (!isBusy) sendNext();
  };
}
