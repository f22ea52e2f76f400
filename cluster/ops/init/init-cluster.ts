/** Creates a cluster's files: keys, the genesis, and a folder with a configuration for each node and client. */

import { loadApplication } from "../../../config/files/application-file.ts";
import { adminName, type ClusterLayout, clientName, nodeName } from "../../../config/files/cluster-layout.ts";
import { isLoopback } from "../../../config/http-address.ts";
import type { Layout } from "../../../config/layouts.ts";
import { usableProcessors } from "../../../config/processors.ts";
import { timeoutScaleMax } from "../../../config/settings/setting.ts";
import { chosenScaleComment, type SharedProcessors, sharedProcessors } from "../../../config/shared-processors.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import type { EngineName } from "../../../pools/engine.ts";
import { generateKeyPair, type KeyPair } from "../../../pools/public-key.ts";
import { adminsMax, validatorsMax } from "../../../wire/limits.ts";
import type { Checked, Genesis } from "../../../wire/types.ts";
import { newClusterTls } from "../../tls/member-tls.ts";
import { firstChangeOf } from "./first-change.ts";
import { writeCluster } from "./write-cluster.ts";

export type InitOptions = {
  /** Created if it does not exist; other files in it stay. */
  readonly dir: string;
  /** 1 to 64. */
  readonly nodes: number;
  /** 0 to 1000. */
  readonly clients: number;
  /** 0 to 64; default: 0. Without admins, a quorum of the validators approves changes of the members. */
  readonly admins?: number;
  /** How many admins must approve a change; default: more than half. */
  readonly threshold?: number;
  /** Adds an HTTP gateway, with a further client of its own: two programs must not share a client's key. */
  readonly gateway?: boolean;
  /** First port for nodes; ports for clients start 100 above it. 0 uses free ports. */
  readonly basePort?: number;
  /** This machine's address, at which nodes and clients reach every node. */
  readonly host?: string;
  /** For a cluster on several machines: their addresses, one node on each, in this order. Replaces `host` and `transport`. */
  readonly hosts?: readonly string[];
  readonly transport?: "tcp" | "ipc";
  /** Makes an authority, and a certificate for each member. Default: if other machines connect. */
  readonly tls?: boolean;
  readonly engine?: EngineName;
  /** Threads that check signatures, for each node; 0 uses half of the processors. */
  readonly threads?: number;
  /** Which of a node's actors share a thread; default: each node chooses at its start. */
  readonly layout?: Layout | "auto" | undefined;
  /** The setting of that name, for nodes and clients; default: 1, or more if many nodes share this machine's processors. */
  readonly timeoutScale?: number | undefined;
  /** The cluster's name in the genesis. */
  readonly name?: string;
  /** The rules of contracts; default: the newest. Any but rules 1 are put into force by the first entry of the log. */
  readonly rules?: number;
  /** The file of a module that runs clients' commands instead of contracts. */
  readonly application?: string;
};

const clientsMax = 1000;

type Member = KeyPair & { readonly id: number; readonly name: string };

/** Writes a cluster's files and returns their paths. Changes nothing if one of them exists; removes what it wrote if the disk fails. */
export async function initCluster(options: InitOptions): Promise<Checked<ClusterLayout>> {
  const flaw = flawOfOptions(options);
  if (flaw !== undefined) return { ok: false, reason: flaw };
  const application = options.application === undefined ? undefined : await loadApplication(options.application);
  if (application?.ok === false) return application;
  const validators = members(options.nodes, nodeName);
  const clients = members(options.clients + (options.gateway ? 1 : 0), clientName);
  const admins = members(options.admins ?? 0, adminName);
  const genesis: Genesis = {
    name: options.name ?? "juno",
    validators: validators.map(listed),
    clients: clients.map(listed),
    admins: admins.map(listed),
    ...(options.threshold === undefined ? {} : { threshold: options.threshold }),
    ...(application && { application: application.value.hash }),
  };
  const keys = [...validators, ...clients, ...admins];
  const { rules = newestRules } = options;
  const firstChange = rules === 1 ? undefined : firstChangeOf(genesis, { $case: "rules", value: rules }, keys);
  const tls = (options.tls ?? spansMachines(options)) ? await newClusterTls() : undefined;
  const sharing = sharingOf(options);
  const chosen = sharing && { timeoutScale: sharing.timeoutScale, comment: chosenScaleComment(sharing.timeoutScale) };
  return writeCluster({ ...options, ...chosen, firstChange, tls, application: application?.value }, genesis, keys);
}

export function spansMachines({ host, hosts }: Pick<InitOptions, "host" | "hosts">): boolean {
  return hosts !== undefined || (host !== undefined && !isLoopback(host.replace(/^\[(.*)\]$/, "$1")));
}

/** The settings that `initCluster` chooses for this machine; undefined if it writes the defaults, or a scale that was given. */
export function sharingOf({
  nodes,
  hosts,
  timeoutScale,
}: Pick<InitOptions, "nodes" | "hosts" | "timeoutScale">): SharedProcessors | undefined {
  return hosts === undefined && timeoutScale === undefined ? sharedProcessors(nodes, usableProcessors()) : undefined;
}

function flawOfOptions(options: InitOptions): string | undefined {
  const { nodes, clients, admins = 0, threshold, threads = 0, rules = newestRules, hosts, host, transport } = options;
  if (hosts !== undefined && hosts.length !== nodes)
    return `nodes: must be ${hosts.length}, the number of hosts; is ${nodes}`;
  if (hosts !== undefined && (host !== undefined || transport === "ipc")) {
    return "hosts: nodes on several machines connect over tcp, at the hosts listed; leave out --host and --transport";
  }
  const whole = (value: number, min: number, max: number) => Number.isInteger(value) && value >= min && value <= max;
  if (!whole(nodes, 1, validatorsMax)) return `nodes: must be a whole number from 1 to ${validatorsMax}; is ${nodes}`;
  if (!whole(clients, 0, clientsMax)) return `clients: must be a whole number from 0 to ${clientsMax}; is ${clients}`;
  if (!whole(admins, 0, adminsMax)) return `admins: must be a whole number from 0 to ${adminsMax}; is ${admins}`;
  if (threshold !== undefined && !whole(threshold, 1, admins))
    return `threshold: ${threshold} of ${admins} admins cannot approve a change; give a number from 1 to ${admins}, or more --admins`;
  if (!whole(options.timeoutScale ?? 1, 1, timeoutScaleMax))
    return `timeoutScale: must be a whole number from 1 to ${timeoutScaleMax}; is ${options.timeoutScale}`;
  if (!whole(threads, 0, 256)) return `threads: must be a whole number from 0 to 256; is ${threads}`;
  if (!whole(rules, 1, newestRules)) return `rules: this version knows rules 1 to ${newestRules}; is ${rules}`;
  if (options.application !== undefined && rules < 5) return "rules: an application needs rules 5";
  return undefined;
}

function members(count: number, nameOf: (id: number) => string): Member[] {
  return Array.from({ length: count }, (_, id) => ({ id, name: nameOf(id), ...generateKeyPair() }));
}

function listed({ id, name, publicKey }: Member): Genesis["validators"][number] {
  return { id, name, publicKey };
}
