/** Reads the header Idempotency-Key. */
import type { IncomingHttpHeaders } from "node:http";

/** The header's standard writes the key in quotes (RFC 9651, 3.3.3); most programs do not. */
export function keyOf(headers: IncomingHttpHeaders): string | undefined {
  const given = headers["idempotency-key"]?.toString();
  return /^"(.*)"$/.exec(given ?? "")?.[1]?.replace(/\\(["\\])/g, "$1") ?? given;
}
