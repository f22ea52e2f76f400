/** Requests to one gateway, and the errors that its answers stand for. */
import { type Warned, warned } from "./check-options.ts";
import { GatewayError } from "./errors.ts";
import { doubtIn, isDoubt, oldAnswerWarningIn } from "./old-answers.ts";

export type Gateway = {
  /** Rejects with `GatewayError` if the gateway refuses the request, and as `fetch` does if it cannot be reached. */
  readonly request: (path: string, options?: RequestOptions) => Promise<Response>;
  /** The same for an answer in JSON; `T` is its type by docs/clients/http.md. */
  readonly json: <T>(path: string, options?: RequestOptions) => Promise<T>;
  /** The cluster's id in the last answer that had one. */
  readonly cluster?: () => string | undefined;
  /** The warning of the last answer, if the gateway did not know then how far the log goes. */
  readonly doubt?: () => string | undefined;
  /** To be called with each result or entry that did not come from `json` (seen-index.ts). */
  readonly onAnswer?: (answer: unknown) => void;
};

export type RequestOptions = {
  readonly method?: "GET" | "POST";
  readonly headers?: Readonly<Record<string, string>>;
  /** Sent as JSON. */
  readonly body?: unknown;
  readonly signal?: AbortSignal | undefined;
};

/** A function is called for each request, so it can renew a token that expires. */
export type Token = string | (() => string | Promise<string>);

/** Programs save these answers as files, and a lag does not change them. */
const documentRoutes = /^\/v1\/entries\/[^/]+\/(proof|receipt)\b/;

/**
 * Throws a `TypeError` unless `url` is an http or https URL. If an answer may be old, `onOld` gets the warning. Without `onOld`, an answer
 * of `json` has it in `warnings`.
 */
export function openGateway(url: string, token: Token | undefined, onOld?: (warning: string) => void): Gateway {
  const { href, protocol } = new URL(url);
  // "localhost:10300" is a URL too, with the scheme "localhost".
  if (protocol !== "http:" && protocol !== "https:")
    throw new TypeError("the gateway's address must begin with http:// or https://, as in http://localhost:10300");
  const base = href.replace(/\/+$/, "");
  let cluster: string | undefined;
  let doubt: string | undefined;
  const request: Gateway["request"] = async (path, { method = "GET", headers = {}, body, signal } = {}) => {
    // Before the wait for the token, during which the caller may change the body.
    const content = body === undefined ? {} : { body: JSON.stringify(body) };
    const init: RequestInit = {
      method,
      headers: {
        ...(token === undefined ? {} : { Authorization: await authorizationOf(token) }),
        ...(body === undefined ? {} : { "Content-Type": "application/json" }),
        ...headers,
      },
      ...content,
      ...(signal === undefined ? {} : { signal }),
    };
    await noticeClosedConnections();
    const response = await fetch(base + path, init).catch(async (error: unknown) => {
      throw (await refusalOfPage(base, signal)) ?? error;
    });
    cluster = response.headers.get("Juno-Cluster") ?? cluster;
    doubt = doubtIn(response.headers);
    const warning = oldAnswerWarningIn(response.headers);
    if (warning !== undefined) onOld?.(warning);
    if (response.ok) return response;
    throw await errorOf(response);
  };
  return {
    request,
    cluster: () => cluster,
    doubt: () => doubt,
    json: async <T>(path: string, options?: RequestOptions) => {
      const response = await request(path, options);
      const answer = (await response.json()) as T & object;
      const warning = onOld === undefined && !documentRoutes.test(path) && oldAnswerWarningIn(response.headers);
      return warning ? warned(answer, [warning]) : answer;
    },
  };
}

/** Browsers lack it. */
const { setImmediate: inNextTurn } = globalThis as { setImmediate?: (run: () => void) => unknown };

/**
 * A gateway closes idle connections. If a program has computed for seconds, Node has not seen that yet, and `fetch` would fail on such a
 * connection. Node reads its sockets between two turns of the event loop.
 */
async function noticeClosedConnections(): Promise<void> {
  if (inNextTurn !== undefined) await new Promise<void>((resolve) => inNextTurn(() => inNextTurn(resolve)));
}

/** `fetch` would refuse such a token too, but quote it in its error. */
async function authorizationOf(token: Token): Promise<string> {
  const text = String(typeof token === "function" ? await token() : token).trim();
  if (!/[^\t -~]/.test(text)) return `Bearer ${text}`;
  const detail = "the token has several lines or characters outside ASCII, so it was not sent";
  throw new GatewayError(401, { code: "no-token", detail }, undefined);
}

/** Browsers report a refusal by CORS like a broken connection. A gateway lets every page read its refusal of `/livez`. */
async function refusalOfPage(base: string, signal: AbortSignal | undefined): Promise<GatewayError | undefined> {
  if (!("origin" in globalThis)) return undefined;
  const error = await fetch(`${base}/livez`, { signal: signal ?? null }).then(errorOf, () => undefined);
  return error?.code === "foreign" ? error : undefined;
}

/** What nodes signed about changes of the configuration. */
export async function changesOf({ json }: Gateway, signal?: AbortSignal, atLeast?: number): Promise<readonly string[]> {
  const path = atLeast === undefined ? "/v1/changes" : `/v1/changes?atLeast=${atLeast}`;
  return (await json<{ answers: string[] }>(path, { signal })).answers;
}

/** The same for reading members' names. A gateway that is cut off has only earlier answers, so it counts as behind. */
export async function currentChangesOf(gateway: Gateway, signal: AbortSignal): Promise<readonly string[]> {
  const json = async <T>(path: string, options?: RequestOptions): Promise<T> => {
    const answer = await gateway.json<T & Warned>(path, options);
    const detail = answer.warnings?.find(isDoubt);
    if (detail !== undefined) throw new GatewayError(503, { code: "behind", detail }, undefined);
    return answer;
  };
  return await changesOf({ ...gateway, json }, signal);
}

/** Proxies answer with pages instead of JSON. */
async function errorOf(response: Response): Promise<GatewayError> {
  const text = await response.text();
  const seconds = Number(response.headers.get("Retry-After") ?? Number.NaN);
  const retryAfter = Number.isNaN(seconds) ? undefined : seconds;
  let problem: unknown;
  try {
    problem = JSON.parse(text);
  } catch {
    problem = undefined;
  }
  const known = typeof problem === "object" && problem !== null ? { ...problem } : { title: response.statusText };
  return new GatewayError(response.status, known, retryAfter);
}
