/** Keeps a node's output in `node.log` next to its configuration, and older output in `node.log.1`. */
import { closeSync, fstatSync, openSync, renameSync, writeSync } from "node:fs";

type NodeLog = { readonly write: (line: string) => void; readonly close: () => void };

/** Bytes of one file: some weeks of an ordinary node. */
const nodeLogBytesMax: number = 16 * 1024 * 1024;

/** Appends to the file. `onFailure` is called once, at the first failed write; the node runs on without the file then. */
export function openNodeLog(
  path: string,
  onFailure: (error: unknown) => void,
  bytesMax: number = nodeLogBytesMax,
): NodeLog {
  let file: number | undefined;
  let bytes = 0;

  function open(): number {
    const opened = openSync(path, "a", 0o600);
    bytes = fstatSync(opened).size;
    return opened;
  }

  function close(): void {
    if (file !== undefined) closeSync(file);
    file = undefined;
  }

  /** Stops at the first failure: on a full disk every line would fail. */
  function attempt(act: () => void): void {
    try {
      act();
    } catch (error) {
      close();
      onFailure(error);
    }
  }

  attempt(() => {
    file = open();
  });
  return {
    write: (line) => {
      if (file === undefined) return;
      attempt(() => {
        const text = Buffer.from(`${line}\n`);
        if (bytes > 0 && bytes + text.length > bytesMax) {
          close();
          renameSync(path, `${path}.1`);
          file = open();
        }
        if (file !== undefined) bytes += writeSync(file, text);
      });
    },
    close,
  };
}
