/** The text log of a node or gateway, on stderr. A disk that refuses lines does not stop the program. */

import { type Logger, pino } from "pino";
import { because } from "../config/files/because.ts";
import { writeSome } from "./direct-output.ts";

/** A healthy follower may write no line for days, so only another attempt shows that the disk works again. */
const retryMs = 3_000;

/** Begins the last line of a node whose neighbours run without it. The launcher looks for it. */
export const leftOutText = "this node is down, and the others of its process run without it";

/** The name in a line of JSON that `openTextLog` has written. The line's facts come later, and may name another node. */
export function nodeOfLine(line: string): string | undefined {
  return /^\{"level":\d+,"time":\d+,"node":"([^"]+)"/.exec(line)?.[1];
}

/** All logs of a process write to the same file. */
let failure: string | undefined;

/** A warning if the last line could not be written. */
export function textLogWarning(): string | undefined {
  return failure && `lines of the text log are lost: ${failure}; check the disk or program that receives them`;
}

/** Lines that cannot be written are dropped, and counted in a warning once the disk works again. `format` gets a line of JSON. */
export function openTextLog(node: string, level = "info", format = (line: string): string => line): Logger {
  let lost = 0;
  let reason = "";
  let isLineOpen = false;
  const write = (line: string): void => {
    const bytes = Buffer.from(`${isLineOpen ? "\n" : ""}${format(line)}`);
    for (let done = 0; done < bytes.length; isLineOpen = done < bytes.length) done += writeSome(2, bytes, done);
  };
  let isRetryDue = false;
  const retryLoss = (): void => {
    isRetryDue = false;
    if (lost > 0) writeOrDrop();
  };
  /** Without a line, it only reports the lost ones. */
  const writeOrDrop = (line?: string): void => {
    try {
      if (lost > 0) {
        const msg = `lines of this log were lost: ${reason}`;
        write(`${JSON.stringify({ level: pino.levels.values.warn, time: Date.now(), node, lost, msg })}\n`);
      }
      lost = 0;
      if (line !== undefined) write(line);
      failure = undefined;
    } catch (error) {
      if (line !== undefined) lost++;
      reason = because(error);
      failure = reason;
      if (!isRetryDue) setTimeout(retryLoss, retryMs).unref();
      isRetryDue = true;
    }
  };
  return pino({ level, base: { node } }, { write: writeOrDrop });
}
