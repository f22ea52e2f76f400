/** The section `[tls]`, which nodes and clients share, and the files that it names. */

import type { TlsOptions } from "../../transport/credentials.ts";
import type { Checked } from "../../wire/types.ts";
import { unreadable } from "../files/because.ts";
import { readPrivateFile } from "../files/private-file.ts";
import { readTextFile } from "../files/text-file.ts";
import { path, type Section } from "./setting.ts";

/** Paths of PEM files. */
export type TlsPaths = { readonly cert: string; readonly key: string; readonly ca: string };

export const tlsSection: Section<TlsPaths> = {
  kind: "optional",
  about:
    "Certificates of tls+tcp:// links; both ends present one. Without this section messages are signed, not encrypted.",
  settings: {
    cert: path("Our certificate.", { sample: "tls/cert.pem" }),
    key: path("Its private key; only its owner may read the file.", { sample: "tls/key.pem" }),
    ca: path("The authority that signed every member's certificate.", { sample: "tls/ca.pem" }),
  },
};

/** Reads the three files. */
export function readTls(paths: TlsPaths): Checked<TlsOptions> {
  const key = readPrivateFile(paths.key);
  if (!key.ok) return key;
  let file = paths.cert;
  try {
    const cert = readTextFile(file);
    file = paths.ca;
    const ca = readTextFile(file);
    return { ok: true, value: { cert, key: key.value, ca, files: paths } };
  } catch (error) {
    return { ok: false, reason: `[tls]: ${unreadable(error, file, "correct the path")}` };
  }
}
