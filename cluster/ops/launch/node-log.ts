/** Keeps a node's output in `node.log` next to its configuration, and older output in `node.log.1`. */
import { closeSync, fstatSync, openSync, renameSync, writeSync } from "node:fs";
import { inheritOwner } from "../../../ledger/inherit-owner.ts";

type NodeLog = { readonly write: (line: string) => void; readonly close: () => void };

/** Bytes of one file: some weeks of an ordinary node. */
const nodeLogBytesMax: number = 16 * 1024 * 1024;

/** Appends to the file. Lines that the disk refuses are dropped; `onFailure` is called for the first one in a row. */
export function openNodeLog(
  path: string,
  onFailure: (error: unknown) => void,
  bytesMax: number = nodeLogBytesMax,
): NodeLog {
  let file: number | undefined;
  let bytes = 0;
  let isFailing = false;
  let isClosed = false;

  function open(): number {
    const opened = openSync(path, "a", 0o600);
    inheritOwner(path);
    bytes = fstatSync(opened).size;
    return opened;
  }

  function close(): void {
    if (file !== undefined) closeSync(file);
    file = undefined;
  }

  function attempt(act: () => void): void {
    try {
      act();
      isFailing = false;
    } catch (error) {
      close();
      if (!isFailing) onFailure(error);
      isFailing = true;
    }
  }

  attempt(() => {
    file = open();
  });
  return {
    write: (line) => {
      if (isClosed) return;
      attempt(() => {
        file ??= open();
        const text = Buffer.from(`${line}\n`);
        if (bytes > 0 && bytes + text.length > bytesMax) {
          close();
          renameSync(path, `${path}.1`);
          file = open();
        }
        bytes += writeSync(file, text);
      });
    },
    close: () => {
      isClosed = true;
      close();
    },
  };
}
