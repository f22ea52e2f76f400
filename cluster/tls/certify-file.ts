/** Signs a member's certificate again. Its private key stays as it is, and is not needed. */
import { writeFileSync } from "node:fs";
import { readTextFile } from "../../config/files/text-file.ts";
import { renameFileSync } from "../../ledger/rename-file.ts";
import { certificatesIn } from "./expiry.ts";
import { type Authority, issueCertificate, type Subject, subjectOf } from "./issue-certificate.ts";

/** Without `hosts`, it names those of the old certificate. Throws one line if the file cannot be read or replaced. */
export function certifyFile(authority: Authority, file: string, days: number, hosts?: readonly string[]): Subject {
  const text = readTextFile(file);
  const [old] = certificatesIn(text);
  if (old === undefined || old.ca || text.includes("PRIVATE KEY"))
    throw new Error("must contain one member's certificate and nothing else");
  const subject = { ...subjectOf(old), ...(hosts === undefined ? {} : { hosts }) };
  writeFileSync(`${file}.next`, issueCertificate(authority, subject, days));
  renameFileSync(`${file}.next`, file);
  return subject;
}
