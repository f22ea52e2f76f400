/** The members of the configuration in force, as receiver and verifier need them. */
import type { Hash } from "../../wire/chain.ts";
import type { ChangeChecks } from "../../wire/change-members.ts";
import {
  type InForce,
  isConfigurationCommand,
  signersOf,
  standbyClientOf,
  whyUnchangeable,
} from "../../wire/configuration.ts";
import { nextConfiguration } from "../../wire/next-configuration.ts";
import { quorumOf } from "../../wire/quorum.ts";
import {
  type ClientId,
  type Configuration,
  type Digest,
  type LogIndex,
  type NodeId,
  sameBytes,
} from "../../wire/types.ts";

export type Members = InForce & {
  readonly cluster: Digest;
  readonly quorum: number;
  readonly validators: ReadonlyMap<NodeId, Uint8Array>;
  /** All who may ask other nodes: validators and standbys. */
  readonly nodes: ReadonlyMap<NodeId, Uint8Array>;
  /** All who may send commands, questions and requests for the log. */
  readonly clients: ReadonlyMap<ClientId, Uint8Array>;
  /**
   * Nodes that follow the log as learners. They do not know what they are by now, so all ask under the client id of a standby. Former
   * members get the log up to their removal, so that they learn of it.
   */
  readonly followers: ReadonlyMap<ClientId, { readonly key: Uint8Array; readonly lastIndex?: LogIndex }>;
  /** SHA-256. */
  readonly hash: Hash;
  readonly checks: ChangeChecks;
};

export function membersOf(hash: Hash, checks: ChangeChecks, { configuration, origin }: InForce): Members {
  const keys = (nodes: Configuration["validators"]): [NodeId, Uint8Array][] =>
    nodes.map(({ id, publicKey }) => [id as NodeId, publicKey]);
  const validators = new Map(keys(configuration.validators));
  return {
    cluster: checks.cluster,
    configuration,
    origin,
    quorum: quorumOf(validators.size),
    validators,
    nodes: new Map([...keys(configuration.standbys), ...validators]),
    clients: signersOf(configuration),
    followers: followersOf(configuration),
    hash,
    checks,
  };
}

function followersOf(configuration: Configuration): Members["followers"] {
  if (whyUnchangeable(configuration) !== undefined) return new Map();
  const { validators, standbys, retired } = configuration;
  const former = retired.filter(({ role }) => role === "node").sort((a, b) => a.lastIndex - b.lastIndex);
  return new Map([
    ...former.map(
      ({ id, publicKey: key, lastIndex }) =>
        [standbyClientOf(id as NodeId), { key, lastIndex: lastIndex as LogIndex }] as const,
    ),
    ...[...validators, ...standbys].map(({ id, publicKey: key }) => [standbyClientOf(id as NodeId), { key }] as const),
  ]);
}

/** Any index after the configuration's own does for a command that has no place in the log. */
const anyIndex = Number.MAX_SAFE_INTEGER as LogIndex;

/**
 * Why a command is refused that was signed with this key: its client has another one now, or it is an invalid change of the
 * configuration. To be called once the signature is checked, since changes hold more of them.
 */
export function flawOfCommand(
  { configuration, clients, checks }: Members,
  client: ClientId,
  key: Uint8Array | undefined,
  payload: Uint8Array,
): string | undefined {
  const own = clients.get(client);
  if (own === undefined || key === undefined || !sameBytes(own, key)) return "signed with an old key";
  if (!isConfigurationCommand(configuration, client)) return undefined;
  const next = nextConfiguration(checks, configuration, { client, payload }, anyIndex);
  return next.ok ? undefined : next.reason;
}
