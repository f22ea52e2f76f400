/** One direction of a node's link, which its connections share packet by packet, as TCP does. It loses nothing. */
import { addItem, createTurns, nextItem, removeItem } from "../../consensus/pacing/turns.ts";
import type { Schedule } from "./schedule.ts";

/** Calls `then` when the last byte has passed. */
export type NarrowLink = (connection: number, bytes: number, then: () => void) => void;

const packetBytesMax = 1448;
/** Ethernet, IP and TCP. */
const headerBytes = 66;

export function narrowLink(schedule: Schedule, bitsPerSecond: number | undefined): NarrowLink {
  if (bitsPerSecond === undefined) return (_, __, then) => then();
  const packets = createTurns<{ readonly bytes: number; readonly passed: (() => void) | undefined }>(packetBytesMax);
  let isBusy = false;
  const sendNext = (): void => {
    const packet = nextItem(packets);
    isBusy = packet !== undefined;
    if (packet === undefined) return;
    removeItem(packets, packet.bytes);
    schedule.after((8000 * (packet.bytes + headerBytes)) / bitsPerSecond, () => {
      packet.passed?.();
      sendNext();
    });
  };
  return (connection, bytes, then) => {
    let left = bytes;
    for (; left > packetBytesMax; left -= packetBytesMax)
      addItem(packets, connection, { bytes: packetBytesMax, passed: undefined });
    addItem(packets, connection, { bytes: left, passed: then });
    if (!isBusy) sendNext();
  };
}
