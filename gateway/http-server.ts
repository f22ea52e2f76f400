/** Serves the gateway's routes behind its guards. Each refusal is `application/problem+json`. */
import { because } from "../cluster/files/because.ts";
import type { HttpAddress } from "../cluster/http/address.ts";
import { hasToken } from "../cluster/http/guards.ts";
import { gatewayDrainMs } from "../cluster/http/limits.ts";
import { discard, type HttpRequest, type HttpServer, isWhole, listenHttp } from "../cluster/http/server.ts";
import { corsHeaders, flawOfOrigin, type Guards } from "./guards.ts";
import { bodyBytesMax, connectionsMax, headerBytesMax, requestMs, streamsMax } from "./limits.ts";
import { createRouter, type Match, matchRoute } from "./routes/match-route.ts";
import { problem } from "./routes/problems.ts";
import { type Answer, plainText, type ServedRoute } from "./routes/route.ts";

export type { HttpServer };

export type ServerOptions = {
  readonly address: HttpAddress;
  readonly guards: Guards;
  readonly routes: readonly ServedRoute[];
  readonly tls: { readonly cert: string; readonly key: string } | undefined;
  /** Called after each request; `route` is its path in the table, or "" if none fits. */
  readonly onAnswered: (answered: { readonly route: string; readonly code: number; readonly ms: number }) => void;
  /** A handler threw. */
  readonly onFailure: (error: unknown) => void;
};

/** Resolves once it listens. */
export async function serve({ guards, routes, onAnswered, ...options }: ServerOptions): Promise<HttpServer> {
  const router = createRouter(routes);
  const respond = async (request: HttpRequest): Promise<Answer> => {
    const startedAt = performance.now();
    const matched = matchRoute(router, request.method, request.path);
    const route = matched.kind === "found" ? matched.route : undefined;
    let answer = await answerOf(guards, matched, request).catch((error: unknown) => {
      if (!request.signal.aborted) options.onFailure(error);
      return problem("internal", because(error), route?.effectIfUnread && { effect: "unknown" });
    });
    if (!isWhole(answer.content) && server.streams() >= streamsMax) {
      await discard(answer.content);
      answer = problem("busy", `${streamsMax} streams are open; close some, or ask again later`);
    }
    onAnswered({ route: route?.path ?? "", code: answer.status, ms: performance.now() - startedAt });
    return { ...answer, headers: { ...corsHeaders(guards, request.headers), ...answer.headers } };
  };
  const limits = { connectionsMax, headerBytesMax, requestMs, drainMs: gatewayDrainMs };
  const server = await listenHttp({ ...options, limits, answer: respond });
  return server;
}

async function answerOf(guards: Guards, matched: Match, request: HttpRequest): Promise<Answer> {
  const { method, path, search, headers, signal } = request;
  const route = matched.kind === "found" ? matched.route : undefined;
  const unread = { effect: route?.effectIfUnread?.(headers) };
  const foreign = flawOfOrigin(guards, headers);
  if (foreign !== undefined) {
    // Browsers hide refusals from foreign pages. This one is readable, so that the SDK can name the cause.
    return problem("foreign", foreign, unread, path === "/livez" ? { "Access-Control-Allow-Origin": "*" } : {});
  }
  const allow = matched.kind === "method" ? { Allow: matched.allowed.join(", ") } : undefined;
  if (method === "OPTIONS") return { ...plainText("", 204), headers: allow ?? {} };
  if (!route?.isOpen && guards.token !== undefined && !hasToken(guards.token, headers)) {
    const detail = "send Authorization: Bearer, with the token in the gateway's tokenFile";
    return problem("no-token", detail, unread, { "WWW-Authenticate": "Bearer" });
  }
  if (matched.kind === "none") return problem("not-found", "no route has this path; /openapi.json lists all");
  if (matched.kind === "method") return problem("method", `use ${matched.allowed[0]}`, {}, allow);
  const bytes = method === "POST" ? await request.readBody(bodyBytesMax) : new Uint8Array(0);
  if (bytes === undefined) return problem("too-large", `a body has at most ${bodyBytesMax} bytes; split it`, unread);
  return matched.route.handle({ params: matched.params, search, headers, bytes, signal });
}
