/** Passes on the lines of a pipe as text, up to the first one that is not UTF-8 or is longer than any command. */
import { createInterface, type Interface } from "node:readline";
import { Transform } from "node:stream";
import { Stop } from "../stop.ts";

/** Far more than a command has. Without a limit, `readline` would collect a file that has no line ends. */
export const lineBytesMax: number = 1024 * 1024;

const lineFeed = 0x0a;

/** Iterating gives the lines before such a line, and then throws `Stop`. No part of that line is passed on. */
export function pipedLines(input: NodeJS.ReadableStream): Interface {
  // A pipe that is still being read would keep the process alive.
  return createInterface({ input: decodedInput(input), terminal: false }).once("close", () => input.unpipe());
}

function decodedInput(input: NodeJS.ReadableStream): Transform {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  let line = { number: 1, text: "", bytes: 0 };
  let stop: Stop | undefined;
  const refuse = (flaw: string): undefined => {
    stop = new Stop(`line ${line.number} of the input ${flaw}`);
    input.unpipe(decoded);
    decoded.push(null);
  };
  /** `part` has at most one line end, as its last byte. An empty one ends the input. */
  const add = (part: Uint8Array): undefined => {
    const endsLine = part.at(-1) === lineFeed;
    line.bytes += part.length - Number(endsLine);
    if (line.bytes > lineBytesMax) return refuse("is longer than 1 MiB; pipe in a text with one command on each line");
    try {
      line.text += decoder.decode(part, { stream: part.length > 0 });
    } catch {
      return refuse("is not UTF-8; save the file as UTF-8");
    }
    if (!endsLine && part.length > 0) return;
    decoded.push(line.text);
    line = { number: line.number + 1, text: "", bytes: 0 };
  };
  const decoded = new Transform({
    encoding: "utf8",
    transform(chunk: Uint8Array, _, done) {
      for (let start = 0; start < chunk.length && stop === undefined;) {
        const end = chunk.indexOf(lineFeed, start) + 1 || chunk.length;
        add(chunk.subarray(start, end));
        start = end;
      }
      done();
    },
    flush(done) {
      if (stop === undefined) add(new Uint8Array(0));
      done();
    },
  });
  // Destroying the stream with the error would drop the lines that are still unread. After `exit`, nobody else listens.
  decoded.once("end", () => stop && decoded.emit("error", stop)).on("error", () => undefined);
  return input.pipe(decoded);
}
