/** Opens a cluster for a verb that shows or changes its members: finds keys and addresses in files, and asks the nodes. */

import { existsSync } from "node:fs";
import { connectWith, type JunoClient, scaledLimits } from "../../../client/client.ts";
import {
  connectOperator,
  type Operator,
  type OperatorOptions,
  type Signer,
  type Survey,
  surveyMs,
} from "../../../client/operator.ts";
import { withRemovedNames } from "../../../client/with-removed-names.ts";
import { expiryOf, expiryWarning } from "../../../cluster/tls/expiry.ts";
import { tlsPathsIn } from "../../../cluster/tls/member-tls.ts";
import { type KeyPlace, readKeyFile } from "../../../config/files/key-file.ts";
import {
  configurationIn,
  readKnownConfiguration,
  writeKnownConfiguration,
} from "../../../config/files/known-configuration.ts";
import {
  addressesIn,
  type MemberFolders,
  type NodeAddresses,
  readMemberFolders,
} from "../../../config/files/member-folders.ts";
import { nextKeyFile } from "../../../config/files/next-key.ts";
import { commandLine } from "../../../config/juno-command.ts";
import { readTls } from "../../../config/settings/tls-setting.ts";
import { type OutsideKey, signWith } from "../../../pools/signing-key.ts";
import type { TlsOptions } from "../../../transport/credentials.ts";
import { clientIdOf } from "../../../wire/commanders.ts";
import { approversOf, changerIdOf, type InForce, inForceAtFirst } from "../../../wire/configuration.ts";
import { type Checked, type ClientId, type Configuration, type NodeId, sameBytes } from "../../../wire/types.ts";
import type { Context } from "../../context.ts";
import { openSigner } from "../../open-key.ts";
import type { Approver } from "./change-file.ts";
import { type Kind, membersOf } from "./steps.ts";

export type OperatorFlags = { readonly dir: string; readonly signer?: string };

/** A verb that fails unless every node answers waits longer for a busy one. */
export type Needs = { readonly needsAllNodes?: boolean };

/** The folders of this machine, and the admin's key that `--signer` names. */
export type Keyring = MemberFolders & { readonly outside?: OutsideKey };

/** A member's private key in the folder. */
export type FoundKey = KeyPlace & {
  readonly role: Kind;
  readonly id: number;
  readonly name: string;
};

export type Opened = {
  readonly folders: Keyring;
  readonly addresses: ReadonlyMap<number, NodeAddresses>;
  readonly operator: Operator;
  readonly survey: Survey;
  /** A client for queries, as the same member. With `trust`, it asks only that node. The caller closes it. */
  readonly connectReader: (trust?: number) => Promise<JunoClient>;
};

const allNodesMs = 10_000;
/** A folder may have many clients. */
const signersMax = 8;

/** Calls `act` with the answers of the nodes, and closes the connections in any case. Returns a reason if nobody can be asked. */
export async function withOperator<T>(
  context: Context,
  flags: OperatorFlags & Needs & Pick<Keyring, "outside"> & { readonly timeout?: number },
  act: (opened: Opened) => Promise<T>,
): Promise<Checked<T>> {
  const { dir, timeout = 0 } = flags;
  const folders = openKeyring(context, flags);
  if (!folders.ok) return folders;
  const { genesis, clusterId } = folders.value;
  let known =
    readKnownConfiguration(configurationIn(folders.value.dir), clusterId) ?? inForceAtFirst(genesis, clusterId);
  const signers = signersFor(known, folders.value);
  if (!signers.ok) return signers;
  const tls = tlsOf(folders.value);
  if (!tls.ok) return tls;
  const addresses = addressesIn(folders.value);
  const timeoutScale = timeoutScaleOf(folders.value);
  // Each further key would wait for nodes that hang.
  const endAt = timeout > 0 ? performance.now() + timeout * 1000 : Number.POSITIVE_INFINITY;
  let reason = "";
  try {
    // Members whose keys are here may have been removed since: the next one is tried then.
    for (const signer of signers.value) {
      // A program that cannot sign is reported here, and not inside of a connection.
      signWith(signer.key, Buffer.from("juno/signer-check"));
      const options = operatorOptions(folders.value, signer, addresses, tls.value);
      const file = configurationIn(folders.value.dir);
      known = await withRemovedNames(known, { genesis, file }, options);
      const onChange = (newest: InForce): void => writeKnownConfiguration(file, clusterId, newest);
      const operator = connectOperator({ ...options, inForce: known, onChange });
      try {
        const survey = await operator.survey(timeoutScale * (flags.needsAllNodes ? allNodesMs : surveyMs));
        const connectReader = (trust?: number): Promise<JunoClient> =>
          connectWith(
            {
              genesis,
              client: signer.client,
              limits: scaledLimits(timeoutScale),
              ...(trust !== undefined && { trust }),
              urls: [...addresses].flatMap(([id, { clients: url }]) => (url === "" ? [] : [{ id, url }])),
              configuration: { newest: survey.inForce, onChange: () => undefined },
              ...(tls.value === undefined ? {} : { tls: tls.value }),
            },
            () => ({ publicKey: signer.key.publicKey, sign: (message) => signWith(signer.key, message) }),
          );
        const nodes = [...survey.nodes.values()];
        if (nodes.some(({ report }) => report !== undefined)) {
          checkApprovers(context, survey.inForce.configuration, folders.value);
          return { ok: true, value: await act({ folders: folders.value, addresses, operator, survey, connectReader }) };
        }
        reason = whyNoAnswer(survey, dir, tls.value);
        if (!nodes.some(({ reached }) => reached) || performance.now() >= endAt) break;
      } finally {
        await operator.close();
      }
    }
    return { ok: false, reason };
  } catch (error) {
    return { ok: false, reason: error instanceof Error ? error.message : String(error) };
  }
}

function openKeyring(
  context: Context,
  { dir, signer, outside }: OperatorFlags & Pick<Keyring, "outside">,
): Checked<Keyring> {
  const folders = readMemberFolders(dir, context.process.env);
  if (!folders.ok) return folders;
  if (signer === undefined) return { ok: true, value: { ...folders.value, ...(outside && { outside }) } };
  const opened = openSigner(signer);
  return opened.ok ? { ok: true, value: { ...folders.value, outside: opened.value } } : opened;
}

/** A key that is here and approves nothing would look like a missing admin. Throws if it is that of `--signer`. */
function checkApprovers(context: Context, current: Configuration, folders: Keyring): void {
  for (const { role, key, passphraseCommand } of keysIn(folders)) {
    const pair = role === "admin" && existsSync(key) ? readKeyFile(key, passphraseCommand) : undefined;
    if (pair?.ok === false) context.process.stderr.write(`warning: ${pair.reason}\n`);
  }
  const { outside } = folders;
  if (outside !== undefined && !approversOf(current).some(({ publicKey }) => sameBytes(publicKey, outside.publicKey)))
    throw new Error(
      `--signer: its key does not belong to an admin. First: ${commandLine("admin", "card", "--signer", "PROGRAM")}`,
    );
}

export function timeoutScaleOf({ nodes, clients }: MemberFolders): number {
  return nodes[0]?.consensus.timeoutScale ?? clients[0]?.client.timeoutScale ?? 1;
}

function operatorOptions(
  folders: MemberFolders,
  signer: Signer,
  addresses: Opened["addresses"],
  tls: TlsOptions | undefined,
): Omit<OperatorOptions, "inForce"> {
  const urls = [...addresses].map(([id, { clients }]) => [id as NodeId, clients] as const);
  return {
    cluster: folders.clusterId,
    signer,
    timeoutScale: timeoutScaleOf(folders),
    urls: new Map(urls.filter(([, url]) => url !== "")),
    ...(tls === undefined ? {} : { tls }),
  };
}

function whyNoAnswer({ nodes }: Survey, dir: string, tls: TlsOptions | undefined): string {
  const expiry = tls && expiryOf(tls);
  if (expiry?.ok === false) return expiry.reason;
  if (expiry !== undefined && expiry.value < Date.now()) return `no node answers: ${expiryWarning(expiry.value)}`;
  const isReached = [...nodes.values()].some(({ reached }) => reached);
  return isReached
    ? "nodes are reachable but do not answer: they do not know any key in this folder, or are stuck"
    : `no node answers. Next: ${commandLine("status", "--dir", dir)}`;
}

/** A member may have two: its next one can be in force already. */
export function keysIn({ admins, nodes, clients }: MemberFolders): FoundKey[] {
  const found = [
    ...admins.map(({ admin }) => ({ role: "admin" as const, ...admin })),
    ...nodes.map(({ node }) => ({ role: "node" as const, ...node })),
    ...clients.map(({ client }) => ({ role: "client" as const, ...client })),
  ];
  return found.flatMap((one) => {
    const next = nextKeyFile(one.key);
    return existsSync(next) ? [one, { ...one, key: next }] : [one];
  });
}

/** The keys here that may approve changes of this configuration. */
export function approversIn(current: Configuration, folders: Keyring): Approver[] {
  const role = current.admins.length > 0 ? "admin" : "node";
  const approvers = approversOf(current);
  const stored = keysIn(folders).flatMap((found) => {
    const pair = found.role === role ? readKeyFile(found.key, found.passphraseCommand) : undefined;
    return pair?.ok ? [pair.value] : [];
  });
  const here = [...(folders.outside === undefined ? [] : [folders.outside]), ...stored].flatMap((key) => {
    const member = approvers.find(({ publicKey }) => sameBytes(publicKey, key.publicKey));
    return member === undefined ? [] : [{ id: member.id, name: member.name, key }];
  });
  // The key of `--signer` may still have its file.
  return here.filter(({ id }, i) => here.findIndex((one) => one.id === id) === i);
}

/**
 * The members as whom nodes can be asked: at first those of the known configuration, since others may have joined later or left. Clients
 * come last, since another program may be connected as one. The key of `--signer` is used only after all of them: it is slow.
 */
function signersFor({ configuration }: InForce, folders: Keyring): Checked<readonly Signer[]> {
  const read = keysIn(folders).map((found) => ({ found, pair: readKeyFile(found.key, found.passphraseCommand) }));
  const usable = read.flatMap(({ found, pair }) => (pair.ok ? [{ found, pair: pair.value }] : []));
  const leaving = configuration.joining?.leave ?? [];
  const isKnown = ({ found, pair }: (typeof usable)[number]) =>
    !(found.role === "node" && leaving.includes(found.id)) &&
    membersOf(configuration, found.role).some(({ member }) => sameBytes(member.publicKey, pair.publicKey));
  const ordered = [...usable.filter(isKnown), ...usable.filter((one) => !isKnown(one))];
  const stored = ordered.slice(0, signersMax).map(({ found, pair }) => ({ client: clientOf(found), key: pair }));
  const signers = [...stored, ...outsideSigners(configuration, folders)];
  if (signers.length > 0) return { ok: true, value: signers };
  const [flaw] = read.flatMap(({ pair }) => (pair.ok ? [] : [pair.reason]));
  return {
    ok: false,
    reason: flaw ?? "no member's key is here; copy the folder of an admin or client next to genesis.json",
  };
}

/** An admin who has joined after the known configuration has its id only in its folder, which has no key file. */
function outsideSigners({ admins }: Configuration, { outside: key, ...folders }: Keyring): Signer[] {
  if (key === undefined) return [];
  const known = admins.filter(({ publicKey }) => sameBytes(publicKey, key.publicKey));
  const keyless = folders.admins.map(({ admin }) => admin).filter((admin) => !existsSync(admin.key));
  return (known.length > 0 ? known : keyless).map(({ id }) => ({ client: changerIdOf(id), key }));
}

function clientOf({ role, id }: FoundKey): ClientId {
  if (role === "admin") return changerIdOf(id);
  return role === "node" ? clientIdOf(id as NodeId) : (id as ClientId);
}

/** A machine may have an admin's config.toml without its keys. */
function tlsOf(folders: MemberFolders): Checked<TlsOptions | undefined> {
  const all = tlsPathsIn(folders);
  const paths = all.find(({ key }) => existsSync(key)) ?? all[0];
  return paths === undefined ? { ok: true, value: undefined } : readTls(paths);
}
