/** Reads the document of a node's control socket. */
import { connect } from "node:net";
import { juno } from "../../config/juno-command.ts";
import type { Checked } from "../../wire/types.ts";
import { listeningPath, requests } from "./control-path.ts";
import type { Wanted } from "./node-status.ts";

/** Why there is no status. `silent`: a process listens there, but did not answer in time. */
export type NoAnswer = { readonly ok: false; readonly reason: string; readonly silent: boolean };

/** A status of the largest cluster has some 20,000 characters. */
const documentMax = 4 * 1024 * 1024;
/** Longer timers fire at once. */
const timerMsMax = 2 ** 31 - 1;

/** Reads the document, within `timeoutMs` unless that is 0; the reason is one line. read-status.ts also checks the document's shape. */
export async function readControl(
  path: string,
  timeoutMs: number,
  wanted: Wanted = "everything",
): Promise<{ readonly ok: true; readonly value: unknown } | NoAnswer> {
  try {
    const document = parseDocument(path, await readAll(await listeningPath(path), timeoutMs, wanted));
    return document.ok ? document : { ...document, silent: false };
  } catch (error) {
    return { ok: false, reason: `${path}: ${reasonOf(error)}`, silent: error instanceof Late };
  }
}

class Late extends Error {}

function readAll(path: string, timeoutMs: number, wanted: Wanted): Promise<string> {
  return new Promise((resolve, reject) => {
    const parts: string[] = [];
    let characters = 0;
    const socket = connect({ path });
    const fail = (error: Error) => {
      socket.destroy();
      reject(error);
    };
    const late = () =>
      fail(new Late(`no answer within ${timeoutMs} ms; the node is busy or stuck: wait longer, or restart it`));
    const timer = timeoutMs > 0 ? setTimeout(late, Math.min(timeoutMs, timerMsMax)) : undefined;
    socket.write(requests[wanted]);
    socket.setEncoding("utf8");
    socket.once("close", () => clearTimeout(timer));
    socket.once("error", fail);
    socket.on("data", (part: string) => {
      parts.push(part);
      characters += part.length;
      if (characters <= documentMax) return;
      fail(new Error(`more than ${documentMax} characters, so this is not a node's status; correct [node] data`));
    });
    socket.once("end", () => {
      socket.destroy();
      resolve(parts.join(""));
    });
  });
}

const absences: Readonly<Record<string, string>> = {
  ENOENT: `no node runs there; start it with ${juno} start --config FILE`,
  ECONNREFUSED: `no node runs there any more; start it with ${juno} start --config FILE`,
  EACCES: "the node belongs to another user; ask as that user",
};

function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const { code, message }: NodeJS.ErrnoException = error;
  return absences[code ?? ""] ?? message;
}

function parseDocument(path: string, text: string): Checked<unknown> {
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value !== "object" || value === null || !("error" in value)) return { ok: true, value };
    return { ok: false, reason: `${path}: ${String(value.error)}` };
  } catch {
    const reason = `${path}: the answer was cut off, since the node has just stopped; start it with ${juno} start --config FILE`;
    return { ok: false, reason };
  }
}
