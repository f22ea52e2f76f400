/** Splits a stream of text into lines. `node:readline` would also split at U+2028, which a line of JSON may contain. */

/** The most characters of one line; a longer one is cut, so that output without line ends cannot fill the memory. */
export const lineMax: number = 64 * 1024;

type LineSplitter = {
  readonly push: (text: string) => void;
  /** Passes on the last line, if it has no line end. */
  readonly end: () => void;
};

/** Calls `onLine` with each line, without its end. */
export function splitLines(onLine: (line: string) => void): LineSplitter {
  let rest = "";
  /** Passes on pieces of a line that is too long, and returns the rest. */
  const cut = (line: string) => {
    let left = line;
    for (; left.length > lineMax; left = left.slice(lineMax)) onLine(left.slice(0, lineMax));
    return left;
  };
  const give = (line: string) => {
    const last = cut(line);
    onLine(last.endsWith("\r") ? last.slice(0, -1) : last);
  };
  return {
    push: (text) => {
      const lines = (rest + text).split("\n");
      const started = lines.pop() ?? "";
      for (const line of lines) give(line);
      rest = cut(started);
    },
    end: () => {
      if (rest !== "") give(rest);
      rest = "";
    },
  };
}
