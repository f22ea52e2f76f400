/** The errors of the gateway, as `application/problem+json` (RFC 9457). Codes keep their meaning; texts may change. */
import type { Answer } from "./route.ts";

export type ProblemCode =
  | "malformed"
  | "no-token"
  | "no-scope"
  | "foreign"
  | "unsigned"
  | "off"
  | "not-found"
  | "method"
  | "key-reused"
  | "stale"
  | "gone"
  | "too-large"
  | "refused"
  | "busy"
  | "too-fast"
  | "internal"
  | "no-quorum"
  | "full"
  | "read-only"
  | "behind"
  | "no-provider"
  | "no-partner";

/** Each with its status, its title, and its cause for `/openapi.json`. */
const problems: Readonly<Record<ProblemCode, readonly [number, string, string]>> = {
  malformed: [
    400,
    "The request is malformed",
    "the body or a parameter is wrong, or a call or query takes too long to check",
  ],
  "no-token": [401, "A token is needed", "the bearer token is missing, wrong, revoked or expired"],
  "no-scope": [403, "The token does not allow this", "the token lacks the scope of the route, or of a command"],
  foreign: [
    403,
    "The request comes from a foreign web page",
    "the host name is not in `hosts`, or the web page not in `origins`",
  ],
  unsigned: [403, "Only signed commands are accepted", "the gateway has `unsigned = false`"],
  off: [
    403,
    "This is turned off",
    "floods or deals are off, or the cluster has rules that are too old, or runs an application",
  ],
  "not-found": [
    404,
    "There is nothing here",
    "there is no such route, module, table, event, account, entry or command",
  ],
  method: [405, "Another method is needed", "`Allow` lists the path's methods"],
  "key-reused": [409, "The key belongs to another request", "the key was first sent with other commands"],
  stale: [409, "Another step of the deal came first", "another party's step of a private deal came first"],
  gone: [
    410,
    "This is no longer known",
    "an entry, a result or the state of a listing is no longer kept, or a request id is too low or used",
  ],
  "too-large": [413, "The request is too large", "the body, or a command in it, exceeds its limit"],
  refused: [422, "The ledger refused the command", "the command is in the log, and changed nothing; see `result`"],
  busy: [429, "Too many requests are in progress", "too many commands or streams are under way"],
  "too-fast": [429, "The caller has exceeded its rate limit", "the caller is over its `rate`"],
  internal: [500, "The gateway failed", "the gateway failed; see its log"],
  "no-quorum": [
    503,
    "Too few validators are connected",
    "too few validators are connected, or the gateway is stopping",
  ],
  full: [503, "The gateway has no space for more idempotency keys", "`keyBytesMax` or the disk is used up"],
  "read-only": [
    503,
    "The cluster accepts no commands now",
    "the cluster is in read-only mode, or the gateway has found a fork",
  ],
  behind: [
    503,
    "The gateway is behind or cut off",
    "the gateway is cut off, or lacks entries or an upgrade that the request needs",
  ],
  "no-provider": [503, "The token provider does not answer", "the gateway cannot fetch the keys of its OIDC provider"],
  "no-partner": [503, "A party of the deal does not answer", "a party of a private deal does not answer"],
};

/** By RFC 6750, section 3. A request without a token gets no error code. */
export function challenge(error?: "invalid_token" | "insufficient_scope"): Readonly<Record<string, string>> {
  return { "WWW-Authenticate": `Bearer realm="juno"${error === undefined ? "" : `, error="${error}"`}` };
}

/** `more` are further fields of the document. */
export function problem(
  code: ProblemCode,
  detail: string,
  more: Readonly<Record<string, unknown>> = {},
  headers: Readonly<Record<string, string>> = {},
): Answer {
  const [status, title] = problems[code];
  const isTransient = status === 429 || status === 503;
  return {
    status,
    type: "application/problem+json",
    headers: {
      ...(code === "no-scope" && challenge("insufficient_scope")),
      ...(isTransient ? { "Retry-After": "1" } : {}),
      ...headers,
    },
    content: `${JSON.stringify({ status, title, detail, code, ...more })}\n`,
  };
}

export const problemCodes = Object.keys(problems) as readonly ProblemCode[];

/** All codes as a table in Markdown. */
export function problemTable(): string {
  const rows = Object.entries(problems).map(([code, [status, , cause]]) => `| ${status} | \`${code}\` | ${cause} |`);
  return ["| status | code | cause |", "|---|---|---|", ...rows].join("\n");
}
