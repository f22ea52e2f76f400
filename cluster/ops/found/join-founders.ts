/** Turns the founders' cards into the genesis, which is the same on every machine, and into this machine's configurations. */

import { existsSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { renderAdminConfig } from "../../../config/admin-config.ts";
import { renderClientConfig } from "../../../config/client-config.ts";
import { type ApplicationFile, copyApplication, loadApplication } from "../../../config/files/application-file.ts";
import { because } from "../../../config/files/because.ts";
import { layoutOf } from "../../../config/files/cluster-layout.ts";
import { flawOfFounding, readGenesisFile, renderGenesis } from "../../../config/files/genesis-file.ts";
import { readKeyFile } from "../../../config/files/key-file.ts";
import { httpOff, isLoopback } from "../../../config/http-address.ts";
import { juno } from "../../../config/juno-command.ts";
import { renderNodeConfig } from "../../../config/node-config.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { formatAddress, parseAddress } from "../../../transport/address.ts";
import type { Checked, Genesis, Member } from "../../../wire/types.ts";
import { mayStartEmpty } from "../../files/first-start.ts";
import { type ClusterTls, sectionWith, tlsPaths, urlWith } from "../../tls/member-tls.ts";
import { gatewayUrl, writeGateway } from "../init/gateway-files.ts";
import { httpUrls } from "../init/urls-of-nodes.ts";
import { adminConfig, clientConfig, nodeConfig } from "../init/write-cluster.ts";
import { authorityOf, type FounderCard, type FounderRole, founderRoles, memberName } from "./founder-card.ts";

export type JoinOptions = {
  readonly dir: string;
  readonly name: string;
  readonly threshold?: number;
  readonly timeoutScale?: number;
  readonly application?: string;
};
/** `own` is the name of this machine's founder. */
export type Joined = { readonly genesis: Genesis; readonly own: string };

/** The order of the cards does not matter. It can be repeated, with other cards too, until the node has started. */
export async function joinFounders(options: JoinOptions, given: readonly FounderCard[]): Promise<Checked<Joined>> {
  const dir = resolve(options.dir);
  // Not by locale, which differs between machines.
  const cards = given.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const application = options.application === undefined ? undefined : await loadApplication(options.application);
  if (application?.ok === false) return application;
  const genesis = { ...genesisOf(options, cards), ...(application && { application: application.value.hash }) };
  const flaw = flawOfCards(cards) ?? flawOfFounding(genesis);
  if (flaw !== undefined) return { ok: false, reason: flaw };
  const [own, other] = cards.filter(({ name }) => existsSync(join(dir, name, "key.pem")));
  if (own === undefined)
    return {
      ok: false,
      reason: `${dir}: does not have the keys of any of these cards; add your own card, and use the --dir of ${juno} found card`,
    };
  if (other !== undefined)
    return {
      ok: false,
      reason: `${dir}: has the keys of both ${own.name} and ${other.name}; each founder needs its own --dir`,
    };
  const plain = cards.filter(({ authority }) => authority === undefined).map(({ name }) => name);
  if (plain.length > 0 && own.authority !== undefined)
    return {
      ok: false,
      reason: `no link would be encrypted, since the card of ${plain.join(", ")} has no certificate; ask for one without --no-tls, or make yours with --no-tls too`,
    };
  const inFolder = flawOfFolder(dir, own);
  if (inFolder !== undefined) return { ok: false, reason: inFolder };
  try {
    await writeOwnFiles(dir, genesis, cards, own, options.timeoutScale, application?.value);
    return { ok: true, value: { genesis, own: own.name } };
  } catch (error) {
    return { ok: false, reason: because(error) };
  }
}

function memberOf({ name, publicKeys }: FounderCard, position: number, role: FounderRole): Member {
  const ids = { node: position, admin: position, client: 2 * position, gateway: 2 * position + 1 };
  return { id: ids[role], name: memberName(name, role), publicKey: hexToBytes(publicKeys[role]) };
}

function genesisOf({ name, threshold }: JoinOptions, cards: readonly FounderCard[]): Genesis {
  const members = (...roles: FounderRole[]): Member[] =>
    cards.flatMap((card, position) => roles.map((role) => memberOf(card, position, role)));
  return {
    name,
    validators: members("node"),
    clients: members("client", "gateway"),
    admins: members("admin"),
    ...(threshold === undefined ? {} : { threshold }),
    rules: newestRules,
  };
}

function flawOfCards(cards: readonly FounderCard[]): string | undefined {
  const owners = new Map<string, string>();
  for (const { name, peers, clients } of cards) {
    for (const used of [...founderRoles.map((role) => memberName(name, role)), peers, clients]) {
      // Host names and some file systems ignore case.
      const owner = owners.get(used.toLowerCase());
      if (owner !== undefined)
        return `the cards of ${owner} and ${name} both use "${used}"; give each card once, with a name and an address of its own`;
      owners.set(used.toLowerCase(), name);
    }
  }
  return undefined;
}

function flawOfFolder(dir: string, { name, publicKeys }: FounderCard): string | undefined {
  if (!mayStartEmpty(join(dir, name, "key.pem")))
    return `${dir}: ${name} has started already; add members with ${juno} member add, or make new cards in another --dir`;
  for (const role of founderRoles) {
    const file = join(dir, memberName(name, role), "key.pem");
    const key = readKeyFile(file);
    if (!key.ok && key.reason.includes("is encrypted"))
      return `${file}: is encrypted; encrypt keys after the last join`;
    if (!key.ok) return key.reason;
    if (bytesToHex(key.value.publicKey) !== publicKeys[role])
      return `${file}: is not the key on the card of ${name}; all founders need the card that was made here`;
  }
  const before = readGenesisFile(join(dir, "genesis.json"));
  const isForeign =
    before.ok && !before.value.genesis.validators.some(({ publicKey }) => bytesToHex(publicKey) === publicKeys.node);
  return isForeign ? `${dir}: has another cluster; move the folders of ${name} to a new --dir` : undefined;
}

/** Members trust the authorities of all founders. Undefined if a card has none: its members could not connect. */
function tlsOf(cards: readonly FounderCard[]): ClusterTls | undefined {
  const authorities = cards.map(authorityOf);
  return authorities.includes(undefined) ? undefined : { ca: authorities.join(""), authority: undefined };
}

async function writeOwnFiles(
  dir: string,
  genesis: Genesis,
  cards: readonly FounderCard[],
  own: FounderCard,
  timeoutScale: number | undefined,
  application: ApplicationFile | undefined,
): Promise<void> {
  if (application !== undefined) copyApplication(application, dir);
  const position = cards.indexOf(own);
  const tls = tlsOf(cards);
  const addresses = cards.map(({ peers, clients }, id) => ({
    id,
    peers: urlWith(tls, peers),
    clients: urlWith(tls, clients),
    listen: { peers: urlWith(tls, listenUrl(peers)), clients: urlWith(tls, listenUrl(clients)) },
  }));
  const { port } = tcpAddress(own.peers);
  const [http = httpOff] = await httpUrls([own], port);
  const configOf = (role: FounderRole): string => join(dir, memberName(own.name, role), "config.toml");
  const node = nodeConfig(
    { dir, nodes: 1, tls, timeoutScale, application },
    addresses,
    http,
    memberOf(own, position, "node"),
  );
  writeFileSync(configOf("node"), renderNodeConfig(node));
  writeFileSync(
    configOf("admin"),
    renderAdminConfig({ ...adminConfig(addresses, memberOf(own, position, "admin")), ...sectionWith(tls) }),
  );
  for (const role of ["client", "gateway"] as const)
    writeFileSync(
      configOf(role),
      renderClientConfig({
        ...clientConfig(addresses, memberOf(own, position, role), undefined, timeoutScale),
        ...sectionWith(tls),
      }),
    );
  if (tls !== undefined)
    for (const role of founderRoles) writeFileSync(join(dir, memberName(own.name, role), tlsPaths.ca), tls.ca);
  const layout = layoutOf(dir, genesis);
  const settings = { listen: await gatewayUrl(port), unsigned: true, flood: false };
  writeGateway(layout, configOf("gateway"), settings, [[position, http]], "w");
  // Last, since a folder counts as a cluster once it has a genesis.
  writeFileSync(layout.genesis, renderGenesis(genesis));
}

/** A node listens on all addresses of its machine, since a router may translate the one that others use. */
function listenUrl(url: string): string {
  const { host, port } = tcpAddress(url);
  return isLoopback(host) ? url : formatAddress({ scheme: "tcp", host: host.includes(":") ? "::" : "0.0.0.0", port });
}

function tcpAddress(url: string): { readonly host: string; readonly port: number } {
  const parsed = parseAddress(url);
  if (!parsed.ok || parsed.address.scheme === "ipc") throw new Error(`assert: ${url} was checked`);
  return parsed.address;
}
