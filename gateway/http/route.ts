/**
 * A route: its schemas and the function that answers. The schemas check each request, give the handler its types, and make
 * /openapi.json. Each file of routes exports one function that returns an array of them, and `routes-of.ts` puts them together.
 *
 *     route({
 *       id: "greet",
 *       method: "GET",
 *       path: "/v1/greetings/{name}",
 *       summary: "Greets someone",
 *       scope: ["read"],
 *       params: { name: z.string() },
 *       query: { times: z.int().min(1).max(9).default(1).describe("How often.") },
 *       answers: { 200: { about: "The greeting.", schema: z.object({ text: z.string() }) } },
 *       handle: async ({ params, query }) => json({ text: `Hello ${params.name}`.repeat(query.times) }),
 *     });
 */
import type { IncomingHttpHeaders } from "node:http";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { z } from "zod";
import { type Answer, plainText } from "../../cluster/http/server.ts";
import type { Effect } from "../../sdk/types.ts";
import type { Caller } from "../callers/callers.ts";
import type { RouteScope } from "../callers/scopes.ts";
import { turnBytesMax } from "../limits.ts";
import { type BodyForm, checkBody, type Flaw, parameterChecker, type Shape } from "./check-request.ts";
import { keyOf } from "./key-of.ts";
import { problem } from "./problems.ts";
import { adviceOf, checkHeaders, withWarnings } from "./warnings.ts";

export { type Answer, plainText };

/** A request that passed the server's guards. */
export type RawCall = {
  /** Parts of the path, decoded. */
  readonly params: Readonly<Record<string, string>>;
  readonly search: URLSearchParams;
  /** By names in lower case. */
  readonly headers: IncomingHttpHeaders;
  /** The body; empty for GET. */
  readonly bytes: Uint8Array;
  /** Aborts when the caller has gone, or when a stopping gateway needs the answer now. */
  readonly signal: AbortSignal;
  readonly caller: Caller;
  /** Gives the access log the log indexes of the request's commands, also after the answer. */
  readonly onIndexes: (indexes: readonly (number | undefined)[]) => void;
};

/** The values of parameters with these schemas. */
export type Values<S extends Shape> = z.output<z.ZodObject<S>>;

/** A request that fits the route's schemas. */
export type Call<Query = unknown, Body = unknown, Params = unknown> = Omit<RawCall, "params" | "search"> & {
  readonly params: Params;
  readonly query: Query;
  readonly body: Body;
  /** Names what was ignored. The answer gets them, with those that the handler adds. */
  readonly warnings: string[];
};

export type Content = {
  readonly about: string;
  /** Of a JSON document, or of each item of a stream. Default: a text. */
  readonly schema?: z.ZodType;
  /** Default: application/json. */
  readonly type?: string;
};

type Description<Query extends Shape, Body, Params extends Shape> = {
  /** The name of the function in generated clients. */
  readonly id: string;
  readonly method: "GET" | "POST";
  /** `{name}` is one part of the path; `{name*}` is the rest of it, slashes included. */
  readonly path: string;
  readonly summary: string;
  readonly about?: string;
  readonly params?: Params;
  /** Callers write a parameter as JSON unless its schema is that of a text. */
  readonly query?: Query;
  /** The headers that it reads. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Content & BodyForm<Body>;
  /** By status code; the server adds those of its own guards. */
  readonly answers: Readonly<Record<number, Content>>;
  readonly scope: RouteScope;
  /** It refuses callers without a token, even where all other routes admit them. */
  readonly needsToken?: true;
  /** Default: the limit of the same name. */
  readonly bodyBytesMax?: number;
  /** A POST that sends no command. Every other one refuses a key or a limit that it would ignore. */
  readonly onlyReads?: true;
  /** Its JSON is a file of a fixed form, so warnings go into the header alone. */
  readonly isFile?: true;
  /** For routes that send commands: the `effect` of a refusal by the server's guards, which do not know earlier requests. */
  readonly effectIfUnread?: (headers: IncomingHttpHeaders) => Effect;
};

export type Route = Description<Shape, unknown, Shape> & { readonly handle: (call: RawCall) => Promise<Answer> };

/** The part of a route that the server needs. */
export type ServedRoute = Pick<
  Route,
  "method" | "path" | "scope" | "needsToken" | "bodyBytesMax" | "effectIfUnread" | "handle"
>;

type Handlers<Checked> = {
  readonly handle: (call: Checked) => Promise<Answer>;
  /** Answers a request that does not fit the schemas. Default: 400 `malformed`. */
  readonly onMalformed?: (flaw: Flaw, call: RawCall) => Promise<Answer>;
};

export function route<Query extends Shape, Body, Params extends Shape>({
  handle,
  onMalformed = async ({ reason }) => problem("malformed", reason),
  ...description
}: Description<Query, Body, Params> & Handlers<Call<Values<Query>, Body, Values<Params>>>): Route {
  const ownAdvice = adviceOf(description);
  const takesKey = description.headers?.["Idempotency-Key"] !== undefined;
  const checkParams = parameterChecker(description.params);
  const checkQuery = parameterChecker(description.query);
  const answer = async (call: RawCall, warnings: string[]): Promise<Answer> => {
    const { headers, bytes } = call;
    const advice = takesKey ? { ...ownAdvice, key: keyOf(headers) } : ownAdvice;
    const params = checkParams(Object.entries(call.params));
    if (!params.ok) return onMalformed(params, call);
    const query = checkQuery([...call.search], advice);
    const body = checkBody(description.body, advice, bytes);
    const headed = checkHeaders(description, headers, body.ok ? body.value : undefined);
    warnings.push(...[query, body, headed].flatMap((part) => part.warnings ?? []));
    if (!query.ok) return onMalformed(query, call);
    if (!body.ok) return onMalformed(body, call);
    if (!headed.ok) return onMalformed(headed, call);
    if (bytes.length > turnBytesMax) await nextTurn();
    return handle({ ...call, params: params.value, query: query.value, body: body.value, warnings });
  };
  return {
    ...description,
    handle: async (call) => {
      const warnings: string[] = [];
      return withWarnings(await answer(call, warnings), warnings, description.isFile === true);
    },
  };
}

export function json(value: unknown, status = 200, headers: Readonly<Record<string, string>> = {}): Answer {
  return { status, type: "application/json", headers, content: `${JSON.stringify(value)}\n` };
}

/** One server-sent event; `id` is what a browser repeats in Last-Event-ID. */
export function eventText(name: string, data: unknown, id?: number): string {
  return `${id === undefined ? "" : `id: ${id}\n`}event: ${name}\ndata: ${JSON.stringify(data)}\n\n`;
}

export const serverSentType = "text/event-stream";
