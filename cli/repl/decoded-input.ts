/** Decodes piped text, in UTF-8 or UTF-16, and removes its byte-order mark, which would break the first command. */
import { Transform } from "node:stream";
import { encodingOf } from "../../config/files/text-file.ts";

export function decodedInput(input: NodeJS.ReadableStream): Transform {
  let head: Uint8Array = new Uint8Array(0);
  let decoder: TextDecoder | undefined;
  const decoded = new Transform({
    readableObjectMode: false,
    encoding: "utf8",
    transform(chunk: Uint8Array, _, done) {
      head = head.length === 0 ? chunk : Buffer.concat([head, chunk]);
      // The first two bytes show the encoding.
      if (decoder === undefined && head.length < 2) return done();
      decoder ??= new TextDecoder(encodingOf(head));
      const text = decoder.decode(head, { stream: true });
      head = new Uint8Array(0);
      done(null, text);
    },
    flush(done) {
      done(null, (decoder ?? new TextDecoder()).decode(head));
    },
  });
  return input.pipe(decoded);
}
