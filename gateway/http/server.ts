/** Serves the gateway's routes behind its guards. Each refusal is `application/problem+json`. */

import { bearerOf } from "../../cluster/http/guards.ts";
import { gatewayDrainMs } from "../../cluster/http/limits.ts";
import { discard, type HttpRequest, type HttpServer, isWhole, listenHttp } from "../../cluster/http/server.ts";
import { because } from "../../config/files/because.ts";
import type { HttpAddress } from "../../config/http-address.ts";
import { connectionsEach, openFilesLimit } from "../../config/open-files.ts";
import { type Caller, endOf, hasEnded, nobody, ownUser } from "../callers/callers.ts";
import type { NoCaller } from "../callers/oidc.ts";
import { hasKind, lackOf } from "../callers/scopes.ts";
import { bodyBytesMax, headerBytesMax, outgoingFiles, requestMs, restartMs, streamsMax } from "../limits.ts";
import { waitFor } from "../wait-for.ts";
import { type Access, indexesOf, traceOf } from "./access-log.ts";
import { corsHeaders, flawOfOrigin, type Guards } from "./guards.ts";
import { createRouter, type Match, matchRoute } from "./match-route.ts";
import { challenge, problem } from "./problems.ts";
import { type Answer, plainText, type RawCall, type ServedRoute, serverSentType } from "./route.ts";

export type { HttpServer };

export type GatewayServer = HttpServer & {
  /** Resolves once no request uses the present routes. The port stays open, and new requests wait briefly for `resume`. */
  readonly pause: () => Promise<void>;
  /** Goes on with these routes, at the same address. */
  readonly resume: (options: ServerOptions) => void;
};

export type ServerOptions = {
  readonly address: HttpAddress;
  readonly guards: Guards;
  /** The cluster's id in hex, by which the SDK notices a recovery. */
  readonly cluster?: string;
  readonly identify: (request: HttpRequest) => Promise<Caller | NoCaller>;
  readonly idleMs: number;
  readonly routes: readonly ServedRoute[];
  readonly tls: { readonly cert: string; readonly key: string } | undefined;
  /** Called after each request; `route` is its path in the table, or "" if none fits. */
  readonly onAnswered: (answered: Pick<Access, "route" | "status" | "ms">) => void;
  /** Gets the lines of the access log, which leaves out the open routes. */
  readonly onAccess: (access: Access) => void;
  /** A handler threw. */
  readonly onFailure: (error: unknown) => void;
};

/** Collects what the access log says about a request. */
type Visit = Pick<RawCall, "onIndexes"> & { caller: Caller | undefined; refusal?: string };
type Indexes = ReturnType<typeof indexesOf>;

/** Resolves once it listens. */
export async function serve(first: ServerOptions): Promise<GatewayServer> {
  const { guards, idleMs } = first;
  let options = first;
  let router = createRouter(first.routes);
  let paused: PromiseWithResolvers<void> | undefined;
  const respond = async (request: HttpRequest): Promise<Answer> => {
    const startedAt = performance.now();
    if (paused !== undefined && request.path !== "/livez") await waitFor(paused.promise, restartMs);
    const { onAnswered, onAccess } = options;
    const matched = matchRoute(router, request.method, request.path);
    const route = matched.kind === "found" ? matched.route : undefined;
    const visit: Visit = { caller: undefined, onIndexes: (indexes) => onIndexes(indexesOf(indexes)) };
    let found: Indexes = {};
    let onIndexes = (indexes: Indexes): void => {
      found = indexes;
    };
    let answer = await answerOf(options, matched, request, visit).catch((error: unknown) => {
      if (!request.signal.aborted) options.onFailure(error);
      return problem("internal", because(error), route?.effectIfUnread && { effect: "unknown" });
    });
    if (!isWhole(answer.content) && server.streams() >= streamsMax) {
      await discard(answer.content);
      answer = problem("busy", `${streamsMax} streams are open; close some, or ask again later`);
    }
    const { address, method, headers } = request;
    const answered = { route: route?.path ?? "", status: answer.status, ms: performance.now() - startedAt };
    onAnswered(answered);
    const access = {
      caller: visit.caller?.name ?? null,
      address,
      method,
      ...answered,
      ms: Math.round(answered.ms),
      ...(visit.refusal && { refusal: visit.refusal }),
      ...traceOf(headers),
    };
    if (route?.scope !== "open") onAccess({ ...access, ...found });
    onIndexes = (late) => void (late.index !== undefined && onAccess({ ...access, ...late, late: true }));
    if (method === "GET" && headers.accept === serverSentType) answer = forEventSource(answer);
    const until = isWhole(answer.content) ? undefined : visit.caller && endOf(visit.caller);
    const named = visit.caller && options.cluster !== undefined && { "Juno-Cluster": options.cluster };
    return {
      ...answer,
      headers: { ...corsHeaders(guards, headers), ...named, ...answer.headers },
      ...(until && { until }),
    };
  };
  const connectionsMax = connectionsEach(1, outgoingFiles, openFilesLimit());
  const limits = { connectionsMax, headerBytesMax, requestMs, idleMs, drainMs: gatewayDrainMs };
  const server = await listenHttp({ ...options, limits, answer: respond });
  return {
    ...server,
    pause: () => {
      paused ??= Promise.withResolvers();
      router = createRouter(options.routes.map(whileRestarting));
      return server.drain();
    },
    resume: (next) => {
      options = next;
      router = createRouter(next.routes);
      paused?.resolve();
      paused = undefined;
    },
  };
}

function whileRestarting(route: ServedRoute): ServedRoute {
  if (route.path === "/livez") return route;
  const detail = "the gateway is starting again; if this lasts, see its log";
  return {
    ...route,
    handle: async ({ headers }) => problem("behind", detail, { effect: route.effectIfUnread?.(headers) }),
  };
}

async function answerOf(
  { guards, identify }: ServerOptions,
  matched: Match,
  request: HttpRequest,
  visit: Visit,
): Promise<Answer> {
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
  const refuse = ({
    code,
    detail,
  }: {
    readonly code: NoCaller["code"] | "no-scope";
    readonly detail: string;
  }): Answer => {
    const hasToken = bearerOf(headers) !== undefined;
    visit.refusal = hasToken ? detail : "no token was sent";
    return problem(code, detail, unread, code === "no-token" ? challenge(hasToken ? "invalid_token" : undefined) : {});
  };
  const caller = route?.scope === "open" ? nobody : await identify(request);
  if ("code" in caller) return refuse(caller);
  visit.caller = caller;
  const seconds = caller.spend(1);
  if (seconds > 0)
    return problem("too-fast", `${caller.name} has exceeded its rate limit; wait ${seconds} s`, unread, {
      "Retry-After": `${seconds}`,
    });
  if (matched.kind === "none") return problem("not-found", "no route has this path; /openapi.json lists all");
  if (matched.kind === "method") return problem("method", `use ${matched.allowed[0]}`, {}, allow);
  const { scope, needsToken, bodyBytesMax: bytesMax = bodyBytesMax } = matched.route;
  if (needsToken && caller.name === ownUser)
    return refuse({ code: "no-token", detail: "this route always needs a token; make one with juno gateway token" });
  if (scope !== "open" && !hasKind(caller.scopes, scope))
    return refuse({ code: "no-scope", detail: lackOf(scope.map((kind) => (kind === "call" ? "call:MODULE" : kind))) });
  const bytes = method === "POST" ? await request.readBody(bytesMax) : new Uint8Array(0);
  if (bytes === undefined) return problem("too-large", `a body has at most ${bytesMax} bytes; split it`, unread);
  // A caller can hold a body back until after its token is revoked or has expired.
  if (hasEnded(caller)) return refuse({ code: "no-token", detail: "the token is no longer valid" });
  const { onIndexes } = visit;
  return matched.route.handle({ params: matched.params, search, headers, bytes, signal, caller, onIndexes });
}

/** An EventSource gives up forever at any status but 200. So a passing problem becomes a stream that ends, and it connects again. */
function forEventSource(answer: Answer): Answer {
  const { status, content } = answer;
  if (status < 500 && status !== 429) return answer;
  return { status: 200, type: serverSentType, content: `: ${String(content).trim()}\nretry: 1000\n\n` };
}
