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

/** Each with its status and title. */
const problems: Readonly<Record<ProblemCode, readonly [number, string]>> = {
  malformed: [400, "The request is malformed"],
  "no-token": [401, "A token is needed"],
  "no-scope": [403, "The token does not allow this"],
  foreign: [403, "The request comes from a foreign web page"],
  unsigned: [403, "Only signed commands are accepted"],
  off: [403, "This is turned off"],
  "not-found": [404, "There is nothing here"],
  method: [405, "Another method is needed"],
  "key-reused": [409, "The key belongs to another request"],
  stale: [409, "Another step of the deal came first"],
  gone: [410, "This is no longer known"],
  "too-large": [413, "The request is too large"],
  refused: [422, "The ledger refused the command"],
  busy: [429, "Too many requests are in progress"],
  "too-fast": [429, "The caller has exceeded its rate limit"],
  internal: [500, "The gateway failed"],
  "no-quorum": [503, "Too few validators are connected"],
  full: [503, "The gateway has no space for more idempotency keys"],
  "read-only": [503, "The cluster accepts no commands now"],
  behind: [503, "The gateway is still reading the log"],
  "no-provider": [503, "The token provider does not answer"],
  "no-partner": [503, "A party of the deal does not answer"],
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
