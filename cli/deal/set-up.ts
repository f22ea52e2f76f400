/** `juno deal card`, `partner` and `allow`: they write the party's folder, which a running gateway follows. */
import { createPublicKey, randomBytes, X509Certificate } from "node:crypto";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { readSource, sourceFinder, standardSource } from "../../client/find-source.ts";
import { generateTlsKey, issueCertificate } from "../../cluster/tls/issue-certificate.ts";
import { unreadable } from "../../config/files/because.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import { isLoopback } from "../../config/http-address.ts";
import { commandLine } from "../../config/juno-command.ts";
import { storedGibDefault } from "../../deals/limits.ts";
import { type DealContract, encodeContract, openMachine } from "../../deals/private-machine.ts";
import {
  addressOf,
  type Card,
  cardSchema,
  type DealFolder,
  fingerprintOf,
  flawOfCard,
  nameForm,
  type OwnCard,
  type PartnerCard,
  principalOfClient,
  signedBytesOf,
} from "../../gateway/deals/cards.ts";
import { dealTokenStart } from "../../gateway/deals/deals-link.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { parseExactJson } from "../../hopper/json/exact-json.ts";
import { createLibrary, type FindSource, loadModule } from "../../hopper/tools/load-modules.ts";
import { showDiagnostics, whyUnpublishable } from "../../hopper/tools/show-diagnostics.ts";
import { opensslEngine } from "../../pools/openssl.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { DealCard } from "../../sdk/types.ts";
import type { Context } from "../context.ts";
import { deadKeyOfModule } from "../contract/dead-keys.ts";
import { exitCodes } from "../exit-codes.ts";
import { type OutputForm, renderItems } from "../print-data.ts";
import { Stop } from "../stop.ts";
import {
  clientOf,
  dealGateway,
  must,
  type PartyFlags,
  partyFiles,
  type Verb,
  verb,
  writeInFolder,
} from "./party-folder.ts";

export type CardFlags = PartyFlags & {
  readonly listen?: string;
  readonly bind?: string;
  readonly name?: string;
  readonly out?: string;
  readonly renew?: boolean;
  readonly retire?: boolean;
};

const certificateDays = 3660;

export const card: Verb<CardFlags, []> = verb(async (context, flags) => {
  const { stdout, stderr } = context.process;
  const files = partyFiles(context, flags);
  const { client, identity, members } = clientOf(context, files);
  const { folder } = files;
  const [newest, ...older] = folder.own();
  if (flags.renew && flags.retire)
    throw new Stop("use --retire later, when all partners have accepted the card that --renew writes");
  const address = flags.listen ?? newest?.card.address;
  if (address === undefined)
    throw new Stop("the first card needs --listen HOST:PORT, the address that partners connect to");
  const bind = flags.bind ?? (flags.listen === undefined ? newest?.bind : undefined) ?? bindOf(address);
  const wrong = [address, bind].find((one) => addressOf(one) === undefined);
  if (wrong !== undefined) throw new Stop(`${wrong}: expected HOST:PORT, such as north.example:10400`);
  const name = flags.name ?? newest?.card.name ?? client.name.replace(/-gateway$/, "");
  if (!nameForm.test(name)) throw new Stop("--name: expected 1 to 63 letters, digits, dots, dashes or underscores");
  const principal = principalOfClient(members, client.id);
  if (principal === undefined)
    throw new Stop(
      `${client.name} is not a client of the cluster according to the local files; start the gateway once`,
    );
  const kept = flags.renew ? undefined : newest;
  const { key, certificate } = kept === undefined ? newCertificate(name) : { ...kept, ...kept.card };
  const unsigned = { name, client: client.id, principal, address, certificate };
  const signature = Buffer.from(opensslEngine.sign(signedBytesOf(unsigned), identity.secretSeed)).toString("hex");
  const own: OwnCard = { card: { ...unsigned, signature }, bind, key };
  const out = flags.out ?? `${name}.partner`;
  writeFileSync(out, `${JSON.stringify(own.card, undefined, 2)}\n`);
  if (!existsSync(join(folder.path, "token")))
    writeInFolder(folder, "token", `${dealTokenStart}${randomBytes(32).toString("hex")}\n`);
  const number = Number(basename(newest?.file ?? "0", ".json")) + (kept === undefined ? 1 : 0);
  writeInFolder(folder, `own/${number}.json`, JSON.stringify(own));
  if (flags.retire) for (const { file } of older) rmSync(file);
  stdout.write(`${out}\n`);
  stderr.write(
    `${describe(own.card)}\nSend the file to your partners, and compare its fingerprint over another channel.\n`,
  );
  if (folder.own().length > 1) stderr.write(`Once all have accepted it: ${commandLine("deal", "card", "--retire")}\n`);
  await startListening(context, flags);
});

function bindOf(address: string): string {
  const { host = "", port } = addressOf(address) ?? {};
  if (isLoopback(host)) return address;
  return `${host.includes(":") ? "[::]" : "0.0.0.0"}:${port}`;
}

function newCertificate(name: string): { readonly key: string; readonly certificate: string } {
  const key = generateTlsKey();
  // TLS libraries look for a certificate by its name, so two cards of a party need different ones.
  const subject = {
    name: `${name.slice(0, 48)} ${randomBytes(4).toString("hex")}`,
    hosts: [],
    publicKey: createPublicKey(key),
  };
  const certificate = new X509Certificate(issueCertificate({ key }, subject, certificateDays)).raw.toString("base64");
  return { key: key.export({ type: "pkcs8", format: "pem" }).toString(), certificate };
}

function describe(shown: Card): string {
  return `${shown.name} at ${shown.address}\nprincipal    ${shown.principal}\nfingerprint  ${fingerprintOf(shown)}`;
}

/** A running gateway then listens before the verb ends. One that does not run finds the card at its start. */
async function startListening(context: Context, flags: PartyFlags): Promise<void> {
  const party = await dealGateway(context, flags)
    .json<DealCard>("/v1/deals/party")
    .catch(() => undefined);
  if (party?.failure !== undefined)
    throw new Stop(`the card is made, but the gateway ${party.failure}`, exitCodes.failed);
}

export type PartnerFlags = PartyFlags & {
  readonly remove?: string;
  readonly gib?: number;
  readonly output: OutputForm;
};

export const partner: Verb<PartnerFlags, string[]> = verb(async (context, flags, ...cards) => {
  const { stdout, stderr } = context.process;
  const files = partyFiles(context, flags);
  const { folder } = files;
  for (const file of cards) {
    const read = readCard(file);
    const { client, members } = clientOf(context, files);
    const flaw =
      read.client === client.id
        ? "it is this gateway's own card"
        : (flawOfCard(read, members) ?? clashOf(folder, read));
    if (flaw !== undefined) throw new Stop(`${file} is not accepted: ${flaw}`);
    const before = folder.partners().find((one) => one.card.principal === read.principal);
    const accepted: PartnerCard = {
      card: read,
      gib: flags.gib ?? before?.gib ?? storedGibDefault,
      accepted: Math.max(Date.now(), (before?.accepted ?? 0) + 1),
    };
    writeInFolder(folder, `partners/${fingerprintOf(read)}.json`, JSON.stringify(accepted));
    stderr.write(`Accepted ${describe(read)}\n`);
  }
  if (flags.remove !== undefined) removeCards(context, folder, flags.remove);
  if (cards.length > 0 || flags.remove !== undefined) return;
  if (flags.gib !== undefined) throw new Stop("--gib: name the partner's card too");
  const listed = folder.partners().map(({ card: { name, address, principal }, fingerprint, gib }) => ({
    name,
    address,
    principal,
    fingerprint,
    gib,
  }));
  const lineOf = (one: (typeof listed)[number]): string =>
    `${one.name}  ${one.address}  ${one.principal}  fingerprint ${one.fingerprint}`;
  stdout.write(renderItems(flags.output, listed, (items) => items.map(lineOf).join("\n")));
});

function readCard(file: string): Card {
  const advice = "ask the partner for the file that juno deal card wrote";
  let json: unknown;
  try {
    json = parseExactJson(readTextFile(file));
  } catch (error) {
    throw new Stop(unreadable(error, file, advice));
  }
  const read = cardSchema.safeParse(json);
  if (!read.success) throw new Stop(`${file} is not a partner's card; ${advice}`);
  return read.data;
}

/** Callers choose partners by name, and connections by certificate, so neither may stand for two parties. */
function clashOf(folder: DealFolder, { name, principal, certificate }: Card): string | undefined {
  const others = [...folder.own(), ...folder.partners()].filter((one) => one.card.principal !== principal);
  const same = others.find((one) => one.card.name === name || one.card.certificate === certificate)?.card;
  if (same === undefined) return undefined;
  return same.name === name
    ? `another party here has the name ${name}; ask for a card with another --name`
    : `it has the certificate of ${same.name}`;
}

function removeCards({ process }: Context, folder: DealFolder, wanted: string): void {
  const found = folder
    .partners()
    .filter(
      ({ card: { name }, fingerprint }) => name === wanted || (wanted.length >= 8 && fingerprint.startsWith(wanted)),
    );
  if (found.length === 0) throw new Stop(`--remove: no partner has the name or the fingerprint ${wanted}`);
  for (const { file, card: removed, fingerprint } of found) {
    rmSync(file);
    process.stderr.write(`Removed the card of ${removed.name} with the fingerprint ${fingerprint}\n`);
  }
}

export type AllowFlags = PartyFlags & { readonly remove?: string; readonly output: OutputForm };

export const allow: Verb<AllowFlags, string[]> = verb(async (context, flags, ...sources) => {
  const { stdout, stderr } = context.process;
  const { folder } = partyFiles(context, flags);
  for (const file of sources) allowContract(context, folder, readContract(file));
  const { remove } = flags;
  if (remove !== undefined) {
    const found = folder
      .contracts()
      .filter(({ path, hash }) => path === remove || (remove.length >= 8 && hash.startsWith(remove)));
    if (found.length === 0) throw new Stop(`--remove: no allowed contract has the path or the hash ${remove}`);
    for (const { file } of found) rmSync(file);
    stderr.write(
      `This gateway no longer signs calls of ${found.map(({ path, hash }) => `${path} ${hash.slice(0, 16)}`).join(", ")}\n`,
    );
  }
  if (sources.length > 0 || remove !== undefined) return;
  const listed = folder.contracts().map(({ path, hash }) => ({ path, hash }));
  stdout.write(
    renderItems(flags.output, listed, (items) => items.map(({ path, hash }) => `${path}  ${hash}`).join("\n")),
  );
});

export function allowContract({ process }: Context, folder: DealFolder, contract: DealContract): void {
  writeInFolder(folder, `contracts/${contract.hash}.json`, encodeContract(contract));
  process.stderr.write(`Allowed ${contract.path}, version ${contract.hash.slice(0, 16)}\n`);
}

/** A module with all its imports, which a private machine accepts. */
export function readContract(file: string, find: FindSource = sourceFinder()): DealContract {
  const loaded = loadModule(createLibrary(find), must(readSource(file)));
  if (!loaded.ok)
    throw new Stop(loaded.broken.map((one) => showDiagnostics(one.file, one.text, one.diagnostics)).join("\n"));
  // Unlike a public module's imports, these have passed no `publish`.
  for (const one of [...loaded.imports, loaded.module]) {
    const flaw = whyUnpublishable(one) ?? deadKeyOfModule([], one);
    if (flaw !== undefined) throw new Stop(flaw);
  }
  const { path, hash } = loaded.module.module;
  const modules = [...loaded.imports, loaded.module].map(({ module, text }) => ({ path: module.path, source: text }));
  const contract = { rules: newestRules, path, hash, modules };
  const machine = openMachine(sha256, encodeContract(contract));
  if (machine.ok) return contract;
  if (find !== findStandardFirst && machine.reason.includes("PathOfStandardModule"))
    return readContract(file, findStandardFirst);
  throw new Stop(`${file}: ${machine.reason}`);
}

/** A private machine accepts only the newest standard modules, and not the cluster's own std/money in a file nearby. */
const findStandardFirst: FindSource = (path, user) => standardSource(path) ?? sourceFinder()(path, user);
