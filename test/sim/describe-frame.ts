/** Describes a frame in one line of a trace. */

import { open, otherConfiguration } from "../../wire/envelope.ts";
import type { Digest } from "../../wire/types.ts";
import { createWords, shortNames } from "../consensus/scenario/words.ts";
import { idIn } from "../wire/id-in.ts";

/** Opens a message of any configuration. */
export function openAny(frame: Uint8Array, cluster: Digest): ReturnType<typeof open> {
  const opened = open(frame, cluster);
  return opened.ok || opened.reason !== otherConfiguration ? opened : open(frame, cluster, idIn(frame));
}

/** Returns a function that describes a message as scenarios do, or why it cannot be decoded. */
export function frameDescriber(cluster: Digest): (frame: Uint8Array) => string {
  const words = createWords(cluster);
  const describe = (frame: Uint8Array): string => {
    const opened = openAny(frame, cluster);
    if (!opened.ok) return `${frame.length} bytes: ${opened.reason}`;
    const { body } = opened.value;
    switch (body.$case) {
      case "appendEntries":
      case "syncResponse":
        words.learn(body.value.prevIndex, body.value.prevHash, body.value.entries);
        return words.body(body);
      case "command":
        return `CMD ${body.value.request} ${Buffer.from(body.value.payload).toString()}`;
      case "commandBatch":
        return `CMDB of ${body.value.commands.length}`;
      default:
        return shortNames[body.$case] === undefined ? body.$case : words.body(body);
    }
  };
  // Spaces fill the commands of a flood.
  return (frame) => describe(frame).replaceAll(/ {100,}/g, "");
}
