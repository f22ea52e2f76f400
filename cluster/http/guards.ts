/** The checks of host, origin and token that nodes and gateways share. */
import { createHash, timingSafeEqual } from "node:crypto";
import { statSync } from "node:fs";
import type { IncomingHttpHeaders } from "node:http";
import { readPrivateFile } from "../../config/files/private-file.ts";
import { shellWord } from "../../config/juno-command.ts";
import type { Checked } from "../../wire/types.ts";
import { tokenCharactersMax } from "./limits.ts";

/** The name in a Host header or a setting: in lower case, without port, brackets and final dot. */
export function hostNameOf(host = ""): string {
  const named = /^(?:\[([^\]]*)\]|([^:]*?)\.?)(?::\d{1,5})?$/.exec(host.toLowerCase());
  return named?.[1] ?? named?.[2] ?? "";
}

/** Whether the request comes from no web page, or from one of this server. TLS may end at a proxy in front of it. */
export function isSameOrigin({ host = "", origin }: IncomingHttpHeaders, scheme: "http" | "https"): boolean {
  return (
    origin === undefined || [scheme, "https"].some((one) => origin.toLowerCase() === `${one}://${host.toLowerCase()}`)
  );
}

export function bearerOf({ authorization = "" }: IncomingHttpHeaders): string | undefined {
  return /^bearer +(.*)$/is.exec(authorization)?.[1];
}

export function hasToken(token: string, headers: IncomingHttpHeaders): boolean {
  const digest = (text: string): Uint8Array => createHash("sha256").update(text).digest();
  const given = bearerOf(headers);
  return given !== undefined && timingSafeEqual(digest(token), digest(given));
}

/** Refuses a token that no header can carry. */
export function readTokenFile(file: string): Checked<string> {
  if (isMissing(file))
    return {
      ok: false,
      reason: `${file}: is missing; correct the path, or make a new token with ${tokenCommand(file)}`,
    };
  const text = readPrivateFile(file);
  if (!text.ok) return text;
  const token = text.value.trim();
  const flaw = flawOfToken(token);
  return flaw === undefined
    ? { ok: true, value: token }
    : { ok: false, reason: `${file}: ${flaw}; write a long random text into it, such as that of openssl rand -hex 32` };
}

/** False for a file in a closed folder, whose remedy is another. */
function isMissing(file: string): boolean {
  try {
    return statSync(file, { throwIfNoEntry: false }) === undefined;
  } catch {
    return false;
  }
}

/** A command that writes a new token into `file`. */
export function tokenCommand(file: string): string {
  return process.platform === "win32"
    ? `node -e "fs.writeFileSync(process.argv[1], crypto.randomBytes(32).toString('hex'))" ${shellWord(file)}`
    : `(umask 077; head -c 32 /dev/urandom | base64 > ${shellWord(file)})`;
}

/** Never quotes the token. */
export function flawOfToken(token: string): string | undefined {
  if (token === "") return "is empty";
  if (/[\r\n]/.test(token)) return "has several lines, but a token is one";
  if (/[^\t -~]/.test(token)) return "has characters outside ASCII, which HTTP clients encode in different ways";
  return token.length > tokenCharactersMax ? `has more than ${tokenCharactersMax} characters` : undefined;
}
