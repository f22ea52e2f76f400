/**
 * The files of a cluster's members for Kubernetes, where each has a host name and a volume of its own. All files of a member lie in one
 * folder there, so paths in its configuration are plain names.
 */

import { createHmac, createPrivateKey } from "node:crypto";
import { existsSync } from "node:fs";
import { basename } from "node:path";
import { readClientConfig, renderClientConfig } from "../../../config/client-config.ts";
import { applicationName, readBoundApplication } from "../../../config/files/application-file.ts";
import { addedVersions } from "../../../config/files/application-versions.ts";
import { because, unreadable } from "../../../config/files/because.ts";
import type { ClusterLayout } from "../../../config/files/cluster-layout.ts";
import { type KeyPlace, readKeyFile } from "../../../config/files/key-file.ts";
import { nextKeyFile, readNextKey } from "../../../config/files/next-key.ts";
import { readPrivateFile } from "../../../config/files/private-file.ts";
import { readTextFile } from "../../../config/files/text-file.ts";
import { type GatewayConfig, readGatewayConfig, renderGatewayConfig } from "../../../config/gateway-config.ts";
import { readNodeConfig, renderNodeConfig } from "../../../config/node-config.ts";
import type { PeerAddresses } from "../../../config/settings/node-keys.ts";
import { readTls, type TlsPaths } from "../../../config/settings/tls-setting.ts";
import { chosenScaleComment } from "../../../config/shared-processors.ts";
import type { Checked, Configuration, Member } from "../../../wire/types.ts";
import { mayStartEmpty, permitOf } from "../../files/first-start.ts";
import { certificatesIn } from "../../tls/expiry.ts";
import { presentMembers } from "./present-members.ts";

/** Contents by file name. */
export type Files = Readonly<Record<string, string | Uint8Array>>;

/** A member that runs in a pod: a node, or the gateway's client. */
export type PodMember = {
  /** Its config.toml in the cluster's folder. */
  readonly config: string;
  /** Its files in the cluster's folder; undefined if its links are plain. */
  readonly tls: TlsPaths | undefined;
  /** The name at which others dial it, if they do. */
  readonly host?: string;
};

export type NodeFiles = PodMember & {
  readonly id: number;
  readonly name: string;
  readonly files: Files;
  /** The permit for the first start; undefined if the node has run, so that it needs its data folder. */
  readonly permit: string | undefined;
  /** Its file in the cluster's folder. */
  readonly permitPath: string;
  /** True if the node has run from the cluster's folder. */
  readonly hasData: boolean;
};

export type PodFiles = {
  readonly configuration: Configuration;
  readonly nodes: readonly NodeFiles[];
  /** Undefined if the cluster has no gateway. */
  readonly gateway: Files | undefined;
  /** True if the gateway answers callers over https. */
  readonly isHttps: boolean;
  readonly members: readonly PodMember[];
};

type GatewayFiles = PodMember & { readonly files: Files; readonly isHttps: boolean };

export const ports = { peers: 10_000, clients: 10_100, http: 10_200, gateway: 10_300 } as const;
export const permitFile: string = permitOf("key.pem");
export const gatewayHost = "juno-gateway";

/** The host name of a node's pod, in the namespace of the cluster. */
export function hostOf(id: number): string {
  return `juno-node${id}-0.juno`;
}

/** As a member with this section `[tls]` dials them. */
export function addressesOf(id: number, tls: TlsPaths | undefined): Required<PeerAddresses> {
  return { id, url: urlOf(hostOf(id), ports.peers, tls), clients: urlOf(hostOf(id), ports.clients, tls) };
}

function urlOf(host: string, port: number, tls: TlsPaths | undefined): string {
  return `${tls === undefined ? "tcp" : "tls+tcp"}://${host}:${port}`;
}

const podTls: TlsPaths = { cert: "tls-cert.pem", key: "tls-key.pem", ca: "tls-ca.pem" };
const podHttps = { cert: "https-cert.pem", key: "https-key.pem" } as const;

/** The names of the gateway's Service. Its namespace is chosen after the export. */
const serviceHosts = ["", ".*", ".*.svc", ".*.svc.cluster.local"].map((end) => gatewayHost + end);

const everywhere = "0.0.0.0";

/** A pod has TLS if its member has it in the folder. Changes no file. */
export function podFiles(layout: ClusterLayout): Checked<PodFiles> {
  const present = presentMembers(layout);
  if (!present.ok) return present;
  const { genesis, configuration, file } = present.value;
  const { validators } = configuration;
  const application = readBoundApplication(genesis, layout.application, "application");
  if (!application.ok) return application;
  const shared = {
    ...(application.value && { [applicationName]: application.value.bytes }),
    ...Object.fromEntries(addedVersions(layout.application).map(({ path, bytes }) => [basename(path), bytes])),
    "genesis.json": readTextFile(layout.genesis),
    ...(file === undefined ? {} : { "configuration.json": readTextFile(file) }),
  };
  const missing = validators.find(({ id }) => !layout.nodes.some((node) => node.id === id));
  if (missing !== undefined) {
    return { ok: false, reason: `${layout.dir}: the folder of ${missing.name} is not here; all nodes are needed` };
  }
  // A node wants an address for each validator of the genesis, also for removed ones.
  const peerIds = [...new Set([...genesis.validators, ...present.value.nodes].map(({ id }) => id))];
  // Members that joined later have the scale of the others, but not the comment.
  const configs = layout.nodes.map(({ config }) => readTextFile(config)).join("");
  const nodes: NodeFiles[] = [];
  for (const { id, name, config } of present.value.nodes) {
    const files = filesOfNode(config, peerIds, shared, configuration, configs);
    if (!files.ok) return files;
    nodes.push({ id, name, config, host: hostOf(id), ...files.value });
  }
  const gateway = existsSync(layout.gateway) ? filesOfGateway(layout.gateway, nodes, shared, configuration) : undefined;
  if (gateway?.ok === false) return gateway;
  const members = gateway === undefined ? nodes : [...nodes, gateway.value];
  const bytes = Math.max(...members.map(({ files }) => bytesOf(files)));
  if (bytes > secretBytesMax) return tooLarge(bytes);
  const isHttps = gateway?.value.isHttps === true;
  return { ok: true, value: { configuration, nodes, gateway: gateway?.value.files, isHttps, members } };
}

/** Kubernetes' limit on the contents of one Secret. */
const secretBytesMax = 1024 * 1024;

function bytesOf(files: Files): number {
  return Object.values(files).reduce((sum, content) => sum + Buffer.byteLength(content), 0);
}

function tooLarge(bytes: number): Checked<never> {
  const [has, holds] = [bytes, secretBytesMax].map((count) => count.toLocaleString("en"));
  return {
    ok: false,
    reason: `a member's files have ${has} bytes, with all versions of the application, but a Kubernetes Secret holds at most ${holds}; make the application smaller, or export for systemd or Compose`,
  };
}

function filesOfNode(
  file: string,
  peerIds: readonly number[],
  shared: Files,
  { validators, standbys }: Configuration,
  configs: string,
): Checked<Pick<NodeFiles, "files" | "tls" | "permit" | "permitPath" | "hasData">> {
  const read = readNodeConfig(file, {}, {});
  if (!read.ok) return read;
  const { node, tls, ...rest } = read.value;
  const certificates = tlsFiles(tls);
  if (!certificates.ok) return certificates;
  const keyFile = keyInForce(node, [...validators, ...standbys]);
  const key = readPrivateFile(keyFile);
  if (!key.ok) return key;
  const token = tokenOf(keyFile, node.passphraseCommand);
  if (!token.ok) return token;
  const config = renderNodeConfig({
    ...rest,
    consensus: withoutChosenScale(configs, rest.consensus),
    log: { ...rest.log, ...(rest.log.archiveFolder === undefined ? {} : { archiveFolder: "archives" }) },
    node: {
      ...node,
      data: "data",
      genesis: "genesis.json",
      key: "key.pem",
      ...(node.application && { application: applicationName }),
    },
    listen: {
      peers: urlOf(everywhere, ports.peers, tls),
      clients: urlOf(everywhere, ports.clients, tls),
      http: `http://${everywhere}:${ports.http}`,
      httpTokenFile: "http-token",
    },
    peers: peerIds.filter((id) => id !== node.id).map((id) => addressesOf(id, tls)),
    ...(tls && { tls: podTls }),
    // Chosen in the pod, by its limits.
    verifier: { ...rest.verifier, threads: 0 },
  });
  const files = {
    "config.toml": config,
    ...shared,
    ...certificates.value,
    "key.pem": key.value,
    "http-token": token.value,
  };
  const permit = mayStartEmpty(node.key) ? readTextFile(permitOf(node.key)) : undefined;
  return { ok: true, value: { files, tls, permit, permitPath: permitOf(node.key), hasData: existsSync(node.data) } };
}

function filesOfGateway(
  file: string,
  nodes: readonly NodeFiles[],
  shared: Files,
  { clients }: Configuration,
): Checked<GatewayFiles> {
  const read = readGatewayConfig(file, {}, {});
  if (!read.ok) return read;
  const { gateway, oidc, caller = [] } = read.value;
  const client = readClientConfig(gateway.client, {}, {});
  if (!client.ok) return client;
  const { client: member, tls } = client.value;
  const certificates = tlsFiles(tls);
  if (!certificates.ok) return certificates;
  const https = httpsFiles(read.value.tls);
  if (!https.ok) return https;
  const isHttps = read.value.tls !== undefined;
  // Nodes report their status only over plain HTTP, with a token. So a gateway with TLS asks none, as after `init --hosts`.
  const asked = tls === undefined ? nodes : [];
  const keyFile = keyInForce(member, clients);
  const key = readPrivateFile(keyFile);
  if (!key.ok) return key;
  const token = tokenOf(keyFile, member.passphraseCommand);
  if (!token.ok) return token;
  // The shared token allows everything, so a gateway that names its callers gets one only if it has one already.
  const isShared = gateway.tokenFile !== undefined || (oidc === undefined && caller.length === 0);
  const config = renderGatewayConfig({
    ...read.value,
    gateway: {
      ...gateway,
      listen: `${isHttps ? "https" : "http"}://${everywhere}:${ports.gateway}`,
      client: "client.toml",
      data: "data",
      flood: false,
      ...(gateway.application && { application: applicationName }),
      ...(isShared && { tokenFile: "token" }),
      hosts: [...new Set([...gateway.hosts, ...serviceHosts])],
    },
    ...(isHttps && { tls: podHttps }),
    node: asked.map(({ id }) => ({ id, http: `http://${hostOf(id)}:${ports.http}`, tokenFile: `node${id}-token` })),
  });
  const files = {
    "config.toml": config,
    "client.toml": renderClientConfig({
      client: { ...withoutChosenScale(readTextFile(gateway.client), member), genesis: "genesis.json", key: "key.pem" },
      nodes: nodes.map(({ id }) => ({ id, url: addressesOf(id, tls).clients })),
      ...(tls && { tls: podTls }),
    }),
    ...shared,
    ...certificates.value,
    ...https.value,
    "key.pem": key.value,
    ...(isShared && { token: token.value }),
  };
  const tokens = asked.map(({ id, files: own }) => [`node${id}-token`, own["http-token"] ?? ""] as const);
  const all = { ...files, ...Object.fromEntries(tokens) };
  return { ok: true, value: { config: gateway.client, tls, files: all, isHttps } };
}

/** Takes only certificates and the member's own key from these files: one of them may also hold the authority's key. */
function tlsFiles(paths: TlsPaths | undefined): Checked<Files> {
  if (paths === undefined) return { ok: true, value: {} };
  const read = readTls(paths);
  if (!read.ok) return read;
  try {
    const key = createPrivateKey(read.value.key);
    const authorities = certificatesIn(read.value.ca);
    if (authorities.some((authority) => authority.checkPrivateKey(key))) {
      const reason = `${paths.key}: is the authority's key, which no pod may get; give this member a key and a certificate of its own`;
      return { ok: false, reason };
    }
    const files = {
      [podTls.cert]: certificatesIn(read.value.cert).join(""),
      [podTls.key]: key.export({ type: "pkcs8", format: "pem" }),
      [podTls.ca]: authorities.join(""),
    };
    return { ok: true, value: files };
  } catch (error) {
    return { ok: false, reason: `${Object.values(paths).join(", ")}: must be PEM files: ${because(error)}` };
  }
}

function httpsFiles(paths: GatewayConfig["tls"]): Checked<Files> {
  if (paths === undefined) return { ok: true, value: {} };
  const key = readPrivateFile(paths.key);
  if (!key.ok) return key;
  try {
    return { ok: true, value: { [podHttps.cert]: readTextFile(paths.cert), [podHttps.key]: key.value } };
  } catch (error) {
    return { ok: false, reason: `[tls]: ${unreadable(error, paths.cert, "correct the path")}` };
  }
}

/** Pods do not share the processors of the machine that ran `init`. */
function withoutChosenScale<Section extends { readonly timeoutScale?: number }>(
  configs: string,
  section: Section,
): Section {
  const isChosen = configs.includes(chosenScaleComment(section.timeoutScale ?? 1));
  return isChosen ? { ...section, timeoutScale: 1 } : section;
}

/** After a rotation that other admins approved, the key in force can still be in the file of the next one. */
function keyInForce(own: KeyPlace & { readonly id: number }, members: readonly Member[]): string {
  const { id, key } = own;
  const member = members.find((one) => one.id === id);
  return member !== undefined && readNextKey(own, member.publicKey) !== undefined ? nextKeyFile(key) : key;
}

/** The token for a member's HTTP server. It follows from the private key without revealing it, so that each export gives the same. */
function tokenOf(keyFile: string, passphraseCommand: string | undefined): Checked<string> {
  const key = readKeyFile(keyFile, passphraseCommand);
  if (!key.ok) return key;
  return { ok: true, value: `${createHmac("sha256", key.value.secretSeed).update("juno http token").digest("hex")}\n` };
}
