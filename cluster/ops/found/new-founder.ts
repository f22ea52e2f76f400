/** Makes one organisation's keys for a cluster that does not exist yet, and its card. */
import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { because } from "../../../config/files/because.ts";
import { flawOfFields } from "../../../config/files/json-fields.ts";
import { generateKeyFile } from "../../../config/files/key-file.ts";
import type { KeyPair } from "../../../pools/public-key.ts";
import type { Checked } from "../../../wire/types.ts";
import { permitFirstStart } from "../../files/first-start.ts";
import { newClusterTls, writeMemberTls } from "../../tls/member-tls.ts";
import { basePortDefault, urlsOfNodes } from "../init/urls-of-nodes.ts";
import { byRole, founderName, founderRoles, memberName, signFounderCard } from "./founder-card.ts";

export type FounderOptions = {
  readonly dir: string;
  readonly name: string;
  readonly host: string;
  readonly basePort?: number;
  /** The card's file; default: NAME.card in the working folder. */
  readonly out?: string;
  /** Default: true. */
  readonly tls?: boolean;
};

/** A cluster's folder needs these names for itself. */
const reservedNames = ["gateway", "genesis.json", "configuration.json"];

/** Returns the card's path. Overwrites nothing, and leaves no key behind if it fails. */
export async function newFounder(options: FounderOptions): Promise<Checked<string>> {
  const { dir, name, host, basePort = basePortDefault, out = `${name}.card` } = options;
  const flaw = flawOfFields("", { name: founderName }, { name });
  if (flaw !== undefined) return { ok: false, reason: flaw };
  if (reservedNames.includes(name.toLowerCase()))
    return { ok: false, reason: `name: "${name}" is reserved; choose another one` };
  const urls = await urlsOfNodes({ nodes: 1, dir, host, basePort });
  if (!urls.ok) return urls;
  const [addresses] = urls.value;
  if (addresses === undefined) throw new Error("assert: a node has addresses");
  const paths = [...founderRoles.map((role) => join(dir, memberName(name, role))), out];
  const taken = [join(dir, "genesis.json"), ...paths].find((path) => existsSync(path));
  if (taken !== undefined)
    return { ok: false, reason: `${taken}: already exists; choose another ${taken === out ? "--out" : "--dir"}` };
  try {
    mkdirSync(dir, { recursive: true });
    const keys = byRole((role) => newKey(dir, memberName(name, role)));
    permitFirstStart(join(dir, name, "key.pem"));
    const authority = options.tls === false ? {} : { authority: await newAuthority(dir, name, addresses.peers) };
    const card = signFounderCard({ name, ...addresses, ...authority }, keys);
    writeFileSync(out, `${JSON.stringify(card, undefined, 2)}\n`, { flag: "wx" });
    return { ok: true, value: out };
  } catch (error) {
    for (const path of paths) if (existsSync(path)) rmSync(path, { recursive: true });
    return { ok: false, reason: because(error) };
  }
}

/** Each founder signs the certificates of its own members, so that no key has to travel. Returns the authority for the card. */
async function newAuthority(dir: string, founder: string, peers: string): Promise<string> {
  const tls = await newClusterTls();
  for (const role of founderRoles) {
    const name = memberName(founder, role);
    await writeMemberTls(join(dir, name), tls, {
      name,
      url: role === "node" ? peers : undefined,
      keepsAuthority: role === "admin",
    });
  }
  return new X509Certificate(tls.ca).raw.toString("base64");
}

function newKey(dir: string, member: string): KeyPair {
  mkdirSync(join(dir, member), { mode: 0o700 });
  const key = generateKeyFile(join(dir, member, "key.pem"), member);
  if (!key.ok) throw new Error(key.reason);
  return key.value;
}
