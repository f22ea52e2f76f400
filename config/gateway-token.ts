/** The token that a gateway needs where it cannot find out which user has connected. */
import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { writePrivateFile } from "./files/private-file.ts";

/** Only Linux lists the user of each TCP connection. */
export function knowsUsers(): boolean {
  return process.platform === "linux";
}

/** Writes a new token into a private file, and returns it. Throws an error of one line. */
export function writeToken(file: string): string {
  const token = randomBytes(32).toString("hex");
  rmSync(file, { force: true });
  const written = writePrivateFile(file, `${token}\n`);
  if (!written.ok) throw new Error(written.reason);
  return token;
}
