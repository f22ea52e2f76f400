/** Issues X.509 certificates (RFC 5280). Import it on demand: running nodes do not need its packages. */
import {
  createPublicKey,
  generateKeyPairSync,
  hash,
  type KeyObject,
  randomBytes,
  sign,
  X509Certificate,
} from "node:crypto";
import { isIP } from "node:net";
import { AsnConvert, OctetString } from "@peculiar/asn1-schema";
import * as x509 from "@peculiar/asn1-x509";
import { authorityDays, dayMs } from "./limits.ts";

/** A certificate in PEM, with its private key. */
export type Authority = { readonly cert: string; readonly key: KeyObject };

/** `hosts` are the names and addresses at which others dial it. */
export type Subject = { readonly name: string; readonly hosts: readonly string[]; readonly publicKey: KeyObject };

/** Without a certificate, the subject signs for itself. */
type Issuer = { readonly cert?: string; readonly key: KeyObject };

const commonName = "2.5.4.3";
/** By the type of the issuer's key. */
const signatureAlgorithms: Readonly<Record<string, Partial<x509.AlgorithmIdentifier>>> = {
  ec: { algorithm: "1.2.840.10045.4.3.2" },
  rsa: { algorithm: "1.2.840.113549.1.1.11", parameters: null },
  ed25519: { algorithm: "1.3.101.112" },
};

/** P-256, since nng's TLS library knows no Ed25519. */
export function generateTlsKey(): KeyObject {
  return generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
}

const authorityName = "Juno authority";

export function createAuthority(): Authority {
  return signAuthority(generateTlsKey(), `${authorityName} ${randomBytes(4).toString("hex")}`);
}

/** With the same name and key, so that all that it has signed stays valid. Undefined for an authority that Juno has not made. */
export function renewAuthority({ cert, key }: Authority): Authority | undefined {
  const { name } = subjectOf(new X509Certificate(cert));
  return name.startsWith(authorityName) ? signAuthority(key, name) : undefined;
}

function signAuthority(key: KeyObject, name: string): Authority {
  const subject = { name, hosts: [], publicKey: createPublicKey(key) };
  const extensions = [
    extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: true })),
    extension(x509.id_ce_keyUsage, new x509.KeyUsage(x509.KeyUsageFlags.keyCertSign)),
  ];
  return { key, cert: signCertificate({ key }, subject, authorityDays, extensions) };
}

/** A member's certificate in PEM, for both ends of a link. */
export function issueCertificate(issuer: Issuer, subject: Subject, days: number): string {
  const names = subject.hosts.map(
    (host) => new x509.GeneralName(isIP(host) === 0 ? { dNSName: host } : { iPAddress: host }),
  );
  const extensions = [extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: false }))];
  if (names.length > 0)
    extensions.push(extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(names), false));
  return signCertificate(issuer, subject, days, extensions);
}

export function subjectOf(certificate: X509Certificate): Subject {
  const { subject, extensions } = fieldsOf(certificate);
  const listed = extensions?.find(({ extnID }) => extnID === x509.id_ce_subjectAltName);
  const names = listed === undefined ? [] : [...AsnConvert.parse(listed.extnValue, x509.SubjectAlternativeName)];
  const name = [...subject].flat().find(({ type }) => type === commonName);
  const hosts = names.flatMap(({ dNSName, iPAddress }) => dNSName ?? iPAddress ?? []);
  return { name: name?.value.toString() ?? "member", hosts, publicKey: certificate.publicKey };
}

function fieldsOf({ raw }: X509Certificate): x509.TBSCertificate {
  return AsnConvert.parse(raw, x509.Certificate).tbsCertificate;
}

function extension(extnID: string, value: object, critical = true): x509.Extension {
  return new x509.Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });
}

function keyInfoOf(publicKey: KeyObject): x509.SubjectPublicKeyInfo {
  return AsnConvert.parse(publicKey.export({ type: "spki", format: "der" }), x509.SubjectPublicKeyInfo);
}

/** RFC 5280 §4.2.1.2, method 1. It only names a key, so the weakness of SHA-1 does no harm. */
function identifierOf(publicKey: KeyObject): Buffer {
  return hash("sha1", Buffer.from(keyInfoOf(publicKey).subjectPublicKey), "buffer");
}

/** Strict verifiers refuse a certificate without them. Another program may have computed the issuer's in another way. */
function keyIdentifiers({ cert, key }: Issuer, publicKey: KeyObject): x509.Extension[] {
  const { extensions = [] } = cert === undefined ? {} : fieldsOf(new X509Certificate(cert));
  const stated = extensions.find(({ extnID }) => extnID === x509.id_ce_subjectKeyIdentifier);
  const keyIdentifier = new x509.KeyIdentifier(
    stated === undefined
      ? identifierOf(createPublicKey(key))
      : AsnConvert.parse(stated.extnValue, x509.SubjectKeyIdentifier).buffer,
  );
  return [
    extension(x509.id_ce_subjectKeyIdentifier, new x509.SubjectKeyIdentifier(identifierOf(publicKey)), false),
    extension(x509.id_ce_authorityKeyIdentifier, new x509.AuthorityKeyIdentifier({ keyIdentifier }), false),
  ];
}

function signCertificate(
  issuer: Issuer,
  { name, publicKey }: Subject,
  days: number,
  extensions: x509.Extension[],
): string {
  const keyType = issuer.key.asymmetricKeyType ?? "";
  const algorithm = signatureAlgorithms[keyType];
  if (algorithm === undefined)
    throw new Error(`the authority's key is ${keyType}; Juno signs with EC, RSA and Ed25519 keys`);
  const signatureAlgorithm = new x509.AlgorithmIdentifier(algorithm);
  const attribute = new x509.AttributeTypeAndValue({
    type: commonName,
    value: new x509.AttributeValue({ utf8String: name }),
  });
  const subject = new x509.Name([new x509.RelativeDistinguishedName([attribute])]);
  const now = new Date().setMilliseconds(0);
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    // The first byte keeps the number positive.
    serialNumber: Uint8Array.of(1, ...randomBytes(15)).buffer,
    signature: signatureAlgorithm,
    issuer: issuer.cert === undefined ? subject : fieldsOf(new X509Certificate(issuer.cert)).subject,
    // Other machines' clocks may be behind.
    validity: new x509.Validity({ notBefore: new Date(now - dayMs), notAfter: new Date(now + days * dayMs) }),
    subject,
    subjectPublicKeyInfo: keyInfoOf(publicKey),
    extensions: new x509.Extensions([...extensions, ...keyIdentifiers(issuer, publicKey)]),
  });
  const signature = sign(
    keyType === "ed25519" ? null : "sha256",
    Buffer.from(AsnConvert.serialize(tbsCertificate)),
    issuer.key,
  );
  const whole = new x509.Certificate({
    tbsCertificate,
    signatureAlgorithm,
    signatureValue: Uint8Array.from(signature).buffer,
  });
  return new X509Certificate(Buffer.from(AsnConvert.serialize(whole))).toString();
}
