/** Asks the nodes for their status over HTTP, at most twice a second, however many readers there are. */
import { type ClientRequest, request } from "node:http";
import type { NodeStatus } from "../cluster/status/node-status.ts";
import { checkStatus } from "../cluster/status/read-status.ts";
import { because } from "../config/files/because.ts";
import type { Checked } from "../wire/types.ts";
import { statusBytesMax, statusMaxAgeMs, statusTimeoutMs } from "./limits.ts";

/** More than the turns of the event loop that a request needs to connect, write and read. */
const timeoutSteps = 5;

export type NodeSource = { readonly id: number; readonly http: string; readonly token: string | undefined };

/** The answer of each node, by id; a reason says why one gave none. */
export type Statuses = ReadonlyMap<number, Checked<NodeStatus>>;

export function statusReader(sources: readonly NodeSource[], timeoutScale = 1): () => Promise<Statuses> {
  const timeoutMs = statusTimeoutMs * timeoutScale;
  let askedAt = Number.NEGATIVE_INFINITY;
  let answer: Promise<Statuses> | undefined;
  return () => {
    const now = performance.now();
    if (answer === undefined || now - askedAt >= statusMaxAgeMs) {
      askedAt = now;
      answer = Promise.all(
        sources.map(async (source) => [source.id, await readStatus(source, timeoutMs)] as const),
      ).then((answers) => new Map(answers));
    }
    return answer;
  };
}

async function readStatus({ http, token }: NodeSource, timeoutMs: number): Promise<Checked<NodeStatus>> {
  try {
    const text = await get(`${http.replace(/\/$/, "")}/v1/status`, token, timeoutMs);
    return checkStatus(JSON.parse(text));
  } catch (error) {
    return { ok: false, reason: because(error) };
  }
}

/** Node's `fetch` takes 10 MB more. */
function get(url: string, token: string | undefined, timeoutMs: number): Promise<string> {
  const headers = token === undefined ? {} : { Authorization: `Bearer ${token}` };
  return new Promise((resolve, reject) => {
    const asked: ClientRequest = request(url, { headers }, (response) => {
      let text = "";
      response.setEncoding("utf8");
      response.on("error", reject);
      response.on("data", (piece: string) => {
        text += piece;
        if (text.length > statusBytesMax) asked.destroy(new Error("the answer is too long"));
      });
      response.on("end", () => {
        if (response.statusCode === 200) resolve(text);
        else reject(new Error(`answers ${response.statusCode}: ${text.slice(0, 200).trim()}`));
      });
    });
    asked.on("error", reject);
    limitWait(asked, timeoutMs);
    asked.end();
  });
}

/** Counts the time in steps, at most one in each turn of the event loop: a gateway that is busy, as in a flood, must not blame the node. */
function limitWait(asked: ClientRequest, timeoutMs: number): void {
  let steps = 0;
  const timer = setInterval(() => {
    if (++steps === timeoutSteps) asked.destroy(new Error(`no answer within ${timeoutMs / 1000} s`));
  }, timeoutMs / timeoutSteps).unref();
  asked.once("close", () => clearInterval(timer));
}
