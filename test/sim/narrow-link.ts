/** One direction of a node's link, which its connections share packet by packet, as TCP does. It loses no packet. */
import type { Bulk } from "../../actors/sender/bulk.ts";
import { addItem, createTurns, nextItem, removeItem } from "../../consensus/pacing/turns.ts";
import type { Schedule } from "./schedule.ts";

/**
 * Calls `then` when the last byte has passed. Bulk that is stale before its first packet has left is dropped. So is the rest of a
 * frame once `isWanted` returns false.
 */
export type NarrowLink = (
  connection: number,
  bytes: number,
  then: () => void,
  bulk?: Bulk,
  isWanted?: () => boolean,
) => void;

export const packetBytesMax = 1448;
/** Ethernet, IP and TCP. */
const headerBytes = 66;

type Frame = { readonly passed: () => void; readonly isWanted: () => boolean; isStale: (() => boolean) | undefined };
type Packet = { readonly frame: Frame; readonly bytes: number; readonly isLast: boolean };

/** How long a packet takes; by default a full one. */
export function packetMs(bitsPerSecond: number, bytes: number = packetBytesMax): number {
  return (8000 * (bytes + headerBytes)) / bitsPerSecond;
}

/** While `bitsPerSecond` returns undefined, the link has no limit. */
export function narrowLink(schedule: Schedule, bitsPerSecond: () => number | undefined): NarrowLink {
  const packets = createTurns<Packet>(packetBytesMax);
  let isBusy = false;
  const isDropped = ({ isStale, isWanted }: Frame): boolean => !isWanted() || isStale?.() === true;
  const sendNext = (): void => {
    let packet = nextItem(packets);
    for (; packet !== undefined && isDropped(packet.frame); packet = nextItem(packets)) removeItem(packets, 0);
    isBusy = packet !== undefined;
    if (packet === undefined) return;
    const { frame, bytes, isLast } = packet;
    frame.isStale = undefined;
    removeItem(packets, bytes);
    schedule.after(packetMs(bitsPerSecond() ?? Number.POSITIVE_INFINITY, bytes), () => {
      if (isLast) frame.passed();
      sendNext();
    });
  };
  return (connection, bytes, then, bulk, isWanted = () => true) => {
    if (!isBusy && bitsPerSecond() === undefined) {
      then();
      return;
    }
    const frame = { passed: then, isWanted, isStale: bulk?.isStale };
    for (let left = bytes; left > 0; left -= packetBytesMax)
      addItem(packets, connection, { frame, bytes: Math.min(left, packetBytesMax), isLast: left <= packetBytesMax });
    if (!isBusy) sendNext();
  };
}
