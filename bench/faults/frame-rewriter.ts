/** Lets a relay replace whole frames in one direction of a connection. */
import { createFrameReader, encodeFrames } from "../../transport/frame.ts";
import { helloBytes } from "../../transport/hello.ts";
import { frameBytesMax } from "../../wire/limits.ts";
import type { Rewriter } from "../testbed/links/slow-link.ts";

export function createFrameRewriter(replace: (frame: Uint8Array) => readonly Uint8Array[]): Rewriter {
  const reader = createFrameReader("stream", frameBytesMax);
  let helloBytesLeft = helloBytes;
  return (piece) => {
    const hello = piece.subarray(0, helloBytesLeft);
    helloBytesLeft -= hello.length;
    const { frames } = reader.feed(piece.subarray(hello.length));
    return Buffer.concat([hello, ...encodeFrames(frames.flatMap(replace), "stream")]);
  };
}
