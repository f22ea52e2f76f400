/**
 * Serves a node's health, metrics and status over HTTP, for probes, Prometheus and people. It accepts only GET, never asks for the hash
 * of the state, and asks the actors at most once a second, however many readers there are.
 */

import type { IncomingHttpHeaders } from "node:http";
import { because } from "../../config/files/because.ts";
import { formatHttpAddress, type HttpAddress, isLoopback } from "../../config/http-address.ts";
import { takenPortHint } from "../../transport/outgoing-ports.ts";
import type { NodeStatus } from "../status/node-status.ts";
import type { Closable } from "../status/serve-control.ts";
import { hasToken, hostNameOf, isSameOrigin } from "./guards.ts";
import { connectionsMax, headerBytesMax, requestMs, requestsPerSecondMax, statusMaxAgeMs } from "./limits.ts";
import { metricsText, type NodeFacts } from "./metrics.ts";
import { readyChecks, readyText } from "./readiness.ts";
import { type Answer, type HttpRequest, listenHttp, plainText } from "./server.ts";

type HttpOptions = {
  readonly address: HttpAddress;
  /** The token that `/v1/status` requires if other machines can reach the server; without a token it refuses every request then. */
  readonly token: string | undefined;
  readonly facts: NodeFacts;
  /** Without the hash of the state. */
  readonly status: () => Promise<NodeStatus>;
};

/** Resolves once it listens, with the real port; rejects with one line that says how to correct the address. */
export async function serveHttp(options: HttpOptions): Promise<Closable & { readonly address: HttpAddress }> {
  const { address } = options;
  const status = shared(options.status);
  let second = 0;
  let requests = 0;
  const answer = async (request: HttpRequest): Promise<Answer> => {
    const now = Math.floor(performance.now() / 1000);
    if (now !== second) requests = 0;
    second = now;
    if (++requests > requestsPerSecondMax) return plainText("too many requests\n", 429);
    return respond(options, status, request).catch((error: unknown) => plainText(`${because(error)}\n`, 500));
  };
  const limits = { connectionsMax, headerBytesMax, requestMs, drainMs: 0 };
  return listenHttp({ address, limits, answer }).catch((error: NodeJS.ErrnoException) => {
    const why = error.code === "EADDRINUSE" ? `the port is taken${takenPortHint(address.port)}` : because(error);
    throw new Error(
      `[listen] http: cannot listen on ${formatHttpAddress(address)}: ${why}; choose another port, or "off"`,
    );
  });
}

/** Asks at most once a second, and shares the answer among all requests in that time. */
function shared(ask: () => Promise<NodeStatus>): () => Promise<NodeStatus> {
  let asked = Number.NEGATIVE_INFINITY;
  let answer: Promise<NodeStatus> | undefined;
  return () => {
    const now = performance.now();
    if (answer === undefined || now - asked >= statusMaxAgeMs) {
      asked = now;
      answer = ask();
    }
    return answer;
  };
}

async function respond(
  { address, token, facts }: HttpOptions,
  status: () => Promise<NodeStatus>,
  { method, path, search, headers }: HttpRequest,
): Promise<Answer> {
  if (method !== "GET" && method !== "HEAD")
    return { ...plainText("only GET is answered\n", 405), headers: { Allow: "GET, HEAD" } };
  if (!isOwnPage(address, headers)) return plainText("requests from a web page of another origin are refused\n", 403);
  switch (path) {
    case "/livez":
      return plainText("alive\n", 200);
    case "/readyz": {
      const checks = readyChecks(await status(), search.has("standby"));
      return plainText(readyText(checks, search.has("verbose")), checks.every(({ ok }) => ok) ? 200 : 503);
    }
    case "/metrics":
      return {
        status: 200,
        type: "text/plain; version=0.0.4; charset=utf-8",
        content: metricsText(await status(), facts),
      };
    case "/v1/status":
      if (!isLoopback(address.host) && (token === undefined || !hasToken(token, headers))) {
        return plainText("needs Authorization: Bearer, with the token in the node's [listen] httpTokenFile\n", 401);
      }
      return { status: 200, type: "application/json", content: `${JSON.stringify(await status())}\n` };
    default:
      return plainText("the routes are /livez, /readyz, /readyz?verbose, /metrics and /v1/status\n", 404);
  }
}

/** Protects against DNS rebinding: a foreign web page may map its own name to 127.0.0.1, and the browser then sends that name. */
function isOwnPage({ host }: HttpAddress, headers: IncomingHttpHeaders): boolean {
  return isSameOrigin(headers, "http") && (!isLoopback(host) || isLoopback(hostNameOf(headers.host)));
}
