/** A member keeps its old credentials while the renewed files are of no use, and says so. */
import { createPublicKey } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { watchExpiry } from "../../cluster/tls/expiry.ts";
import { createAuthority, generateTlsKey, issueCertificate } from "../../cluster/tls/issue-certificate.ts";
import { temporaryFolder } from "./temporary-folder.ts";

const authority = createAuthority();
const key = generateTlsKey();
const certify = (own = key): string =>
  issueCertificate(authority, { name: "node0", hosts: [], publicKey: createPublicKey(own) }, 90);

function warningsAfter(t: ExecutionContext, renewed: string | Uint8Array): string {
  const folder = temporaryFolder(t);
  const files = { cert: join(folder, "cert.pem"), key: join(folder, "key.pem"), ca: join(folder, "ca.pem") };
  const old = { cert: certify(), key: String(key.export({ type: "pkcs8", format: "pem" })), ca: authority.cert };
  writeFileSync(files.cert, renewed);
  writeFileSync(files.key, old.key);
  writeFileSync(files.ca, old.ca);
  const warnings: string[] = [];
  t.teardown(watchExpiry({ ...old, files }, (text) => warnings.push(text)));
  return warnings.join("\n");
}

test("a renewed certificate in UTF-8 needs no warning, also with a byte-order mark", (t) => {
  t.is(warningsAfter(t, `\ufeff${certify()}`), "");
});

test("a renewed certificate in UTF-16 is reported with its file, line and remedy", (t) => {
  const warnings = warningsAfter(t, Buffer.from(`\ufeff${certify()}`, "utf16le"));
  t.regex(warnings, /old certificate.*cert\.pem: line 1 is not UTF-8; save the file as UTF-8$/);
});

test("a renewed certificate for another key is reported", (t) => {
  t.regex(warningsAfter(t, certify(generateTlsKey())), /old certificate.*cert\.pem does not fit .* config check/);
});
