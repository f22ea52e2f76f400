/** The state of the client's core, and its configuration. */
import type { ChangeChecks } from "../../wire/change-members.ts";
import type { InForce } from "../../wire/configuration.ts";
import { type ConfigurationPoller, createPoller } from "../../wire/configuration-poll.ts";
import { faultyMax } from "../../wire/quorum.ts";
import { signedPrefix } from "../../wire/signed-prefix.ts";
import type { Configuration, LogIndex, NodeId } from "../../wire/types.ts";
import { createLengthWish, type LengthWish } from "./answer-length.ts";
import type { Signers } from "./drafts.ts";
import type { Identity } from "./identity.ts";
import { createMatching, type Matching, type MatchingConfig } from "./matching.ts";
import { createMemberCheck, keepMembersAnswer, type MemberCheck } from "./member-check.ts";
import { createNumbering, patienceMs, restMs } from "./numbering.ts";
import { createPending, type Pending, type PendingLimits } from "./pending.ts";
import { createPreference, type Preference } from "./preference.ts";
import type { Effect, Emit } from "./protocol.ts";
import { createPump, type Pump } from "./pump.ts";
import { createQueries, type Queries } from "./queries.ts";
import { createRetry, type Retry, type RetryLimits } from "./retry.ts";
import { createSpareNodes, type SpareNodes } from "./spare-nodes.ts";
import { createWitnesses, type Witnesses } from "./witnesses.ts";

export type Limits = PendingLimits &
  RetryLimits & {
    /** The wait for further answers before spare validators are asked again. */
    readonly stuckMs?: number;
    /** After this time without a command, the used numbers are asked for again. */
    readonly restMs?: number;
    /** Multiplies the waits for slow validators that have no field here. */
    readonly timeoutScale?: number;
    /** For the host: the wait for any frame before it checks a connection. */
    readonly checkMs?: number;
    /** For the host: the time between two checks of an idle connection, from 1 ms to a day. Default: no such checks. */
    readonly idleCheckMs?: number;
  };

export type Config = Omit<MatchingConfig, "validators"> & {
  /** The configuration to begin with. */
  readonly inForce: InForce;
  /** Only the answers of this node count; undefined: those of the validators. */
  readonly trust: NodeId | undefined;
  /** Number of nodes that the host dials at first. */
  readonly dialed: number;
  readonly limits: Limits;
  /** The HELLO that asks a node for this client's answers. */
  readonly greeting: (node: NodeId) => Uint8Array;
  /** Without it, the client only carries commands that others have signed. `clockMicros` is the time since 1970. */
  readonly key?: {
    readonly identity: Identity;
    readonly clockMicros: () => number;
    readonly signers?: Signers | undefined;
  };
  /** Without it, the client keeps its first configuration. */
  readonly poll?: { readonly checks: ChangeChecks; readonly ask: (node: NodeId, from: LogIndex) => Uint8Array };
};

export type State = {
  readonly config: Config;
  /** Of the present step. */
  readonly effects: Effect[];
  readonly emit: Emit;
  /** The nodes whose answers count, with their keys. */
  readonly validators: Map<NodeId, Uint8Array>;
  readonly pending: Pending;
  readonly matching: Matching;
  readonly retry: Retry;
  readonly preference: Preference;
  readonly spare: SpareNodes;
  readonly witnesses: Witnesses;
  readonly length: LengthWish;
  readonly pump: Pump;
  readonly queries: Queries | undefined;
  readonly poller: ConfigurationPoller | undefined;
  readonly memberCheck: MemberCheck;
  /** The first bytes of frames with entries of the log, which only the host reads. */
  readonly logPrefix: Uint8Array;
  /** How often in a row the node at each address has said that it belongs to another cluster. */
  readonly notices: Map<NodeId, number>;
  tickedAt: number | undefined;
  /** Too few connections for an agreement were left while requests were under way. */
  isCutOff: boolean;
  /** The time of the first connection, until the others have had their time. */
  grace: "unbegun" | number | "over";
  /** Commands that were sent again. */
  repeated: number;
};

/**
 * Time between two requests for the configuration, once all nodes have answered. They send changes unasked from then on, so this is only for
 * a node that has forgotten the connection.
 */
const calmMs = 600_000;

export function createState(config: Config): State {
  const { inForce, trust, limits, key } = config;
  const { timeoutScale = 1 } = limits;
  const effects: Effect[] = [];
  const emit: Emit = (effect) => void effects.push(effect);
  const memberCheck = createMemberCheck();
  const emitOfQueries: Emit = (effect) => {
    if (!keepMembersAnswer(memberCheck, effect)) emit(effect);
  };
  const send = (node: NodeId, frame: Uint8Array): void => emit({ kind: "send", node, frame, isRepeat: false });
  const validators = answeringNodes(inForce.configuration, trust);
  const members = { ...config, validators };
  const pending = createPending(limits);
  const retry = createRetry(limits);
  const preference = createPreference(config.dialed, faultyMax(validators.size) + 1, config.client);
  const matching = createMatching(members, pending, preference.named);
  const { connected } = preference;
  const signing = key && {
    identity: key.identity,
    signers: key.signers,
    numbering: createNumbering({
      validators,
      connected,
      query: key.identity.query,
      clockMicros: key.clockMicros,
      send,
      restMs: limits.restMs ?? restMs,
      patienceMs: patienceMs * timeoutScale,
      repeatMs: limits.minMs,
    }),
  };
  return {
    ...{ config, effects, emit, validators, pending, matching, retry, preference },
    spare: createSpareNodes(limits.stuckMs),
    witnesses: createWitnesses(config.client ?? 0),
    length: createLengthWish(),
    pump: createPump({ pending, retry, preference, signing, emit }),
    queries:
      signing && createQueries({ config: members, numbering: signing.numbering, emit: emitOfQueries, timeoutScale }),
    poller: pollerOf(config, emit),
    memberCheck,
    logPrefix: signedPrefix("logResponse", config.cluster),
    notices: new Map(),
    tickedAt: undefined,
    isCutOff: false,
    grace: "unbegun",
    repeated: 0,
  };
}

function pollerOf({ poll, hash, inForce }: Config, emit: Emit): ConfigurationPoller | undefined {
  if (poll === undefined) return undefined;
  return createPoller(
    {
      hash,
      checks: poll.checks,
      calmMs,
      ask: (node, from) => emit({ kind: "send", node, frame: poll.ask(node, from), isRepeat: false }),
      onChange: (newest, proof) => emit({ kind: "configured", inForce: newest, proof }),
      onConfirmed: (newest) => emit({ kind: "confirmed", inForce: newest }),
      onConflict: (reason) => emit({ kind: "conflict", reason }),
    },
    inForce,
  );
}

/** The newest configuration that is proven. */
export function newestOf({ poller, config }: State): InForce {
  return poller?.newest ?? config.inForce;
}

/** The nodes whose answers count: the validators, or only the one that the client trusts. */
export function answeringNodes(
  { validators, standbys }: Configuration,
  trust: NodeId | undefined,
): Map<NodeId, Uint8Array> {
  const nodes = trust === undefined ? validators : [...validators, ...standbys].filter(({ id }) => id === trust);
  return new Map(nodes.map(({ id, publicKey }) => [id as NodeId, publicKey]));
}
