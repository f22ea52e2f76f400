/**
 * A connection for operators: finds out the newest configuration and what each node says of itself, and sends changes.
 *
 *     const operator = connectOperator({ inForce, signer, urls });
 *     const survey = await operator.survey(2000);
 *     const next = await operator.submit(payload, AbortSignal.timeout(30_000));
 *     await operator.close();
 */

import { setTimeout as sleep } from "node:timers/promises";
import { checksFor } from "../pools/change-checks.ts";
import { sha256 } from "../pools/sha256.ts";
import { type SigningKey, signWith } from "../pools/signing-key.ts";
import type { TlsOptions } from "../transport/credentials.ts";
import type { InForce } from "../wire/configuration.ts";
import type { NodeReport } from "../wire/configuration-poll.ts";
import { helloIdOfKeepAlives } from "../wire/keep-alive.ts";
import { otherClusterNotice } from "../wire/other-cluster.ts";
import { faultyMax, quorumOf } from "../wire/quorum.ts";
import {
  type ClientId,
  type Configuration,
  type Digest,
  type NodeId,
  type RequestId,
  sameBytes,
} from "../wire/types.ts";
import { scaledLimits } from "./client.ts";
import { createIdentity } from "./core/identity.ts";
import { ClusterReplaced } from "./job.ts";
import { closeSession, dispatch, openSession, runJob } from "./session.ts";

/** Under which client id a member signs, and its secret key. */
export type Signer = { readonly client: ClientId; readonly key: SigningKey };

export type OperatorOptions = {
  readonly cluster: Digest;
  /** The newest configuration that is known. */
  readonly inForce: InForce;
  /** Who asks the nodes. */
  readonly signer: Signer;
  /** Where nodes listen for clients; takes precedence over the configuration. */
  readonly urls: ReadonlyMap<NodeId, string>;
  readonly tls?: TlsOptions;
  /** That of the nodes. It multiplies the waits for them, apart from those that the caller passes. */
  readonly timeoutScale?: number | undefined;
  /** Gets each newer configuration that f+1 of its validators confirm. */
  readonly onChange?: (newest: InForce) => void;
};

export type NodeSurvey = {
  readonly report: NodeReport | undefined;
  /** A connection was open at some time. */
  readonly reached: boolean;
};

export type Survey = { readonly inForce: InForce; readonly nodes: ReadonlyMap<number, NodeSurvey> };

export type Operator = {
  /** Resolves once each node has answered, or has not been reached within `waitMs` milliseconds. */
  survey(waitMs: number): Promise<Survey>;
  /**
   * Sends a change, signed by `signer`, until it is in force. Rejects with `Overtaken` if another change is first; with `KeyRefused`; and with the
   * signal's reason: the change may still take effect then.
   */
  submit(signer: Signer, payload: Uint8Array, signal: AbortSignal): Promise<InForce>;
  /** Waits, for a few seconds at most, until `onChange` has got the newest configuration. */
  untilConfirmed(): Promise<void>;
  close(): Promise<void>;
};

export class Overtaken extends Error {}
/** After a change was sent, f+1 validators refuse the key that asks them: the change may have retired it. */
export class KeyRefused extends Error {}

/** The usual wait of a survey, at `timeoutScale` 1. */
export const surveyMs = 3000;

const pollMs = 25;
/** Between two requests to the same node, and between two sends of a change. */
const askMs = 150;
const repeatMs = 1000;
/** A node that closes so many connections in a row without an answer refuses the request; one that restarts closes fewer. */
const closesMin = 3;
const turnsMin = 10;
const confirmTurnsMax = 120;
/** How long a connected node may take: its first answer starts a thread there. */
const busyMs = 20_000;

export function connectOperator(options: OperatorOptions): Operator {
  const { cluster, signer, inForce, timeoutScale = 1 } = options;
  const sign = (message: Uint8Array) => signWith(signer.key, message);
  const identity = createIdentity(cluster, signer.client, sha256, sign);
  /** Nodes to which a connection was open at some time. */
  const reached = new Set<number>();
  const closes = new Map<number, number>();
  const refuses = (node: number): boolean => (closes.get(node) ?? 0) >= closesMin;
  const committed: Uint8Array[] = [];
  const session = openSession({
    core: {
      // No answer counts: only its proof shows that a change is in force.
      ...{ cluster, client: undefined, verify: () => false, hash: sha256, inForce, trust: undefined },
      limits: { ...scaledLimits(timeoutScale), minMs: repeatMs, maxMs: repeatMs },
      greeting: identity.hello,
      poll: { checks: checksFor(cluster), ask: identity.askConfiguration },
    },
    urlsOf: (configuration) => urlsOf(configuration, options.urls),
    given: options.urls,
    tls: options.tls,
    hello: identity.hello,
    keepAliveHello: (node) => identity.hello(helloIdOfKeepAlives(node)),
    onLink: (event) => {
      const { kind, node } = event;
      if (kind === "opened") reached.add(node);
      else if (kind === "closed") closes.set(node, (closes.get(node) ?? 0) + 1);
      else if (event.kind === "frame" && !sameBytes(event.frame, otherClusterNotice)) closes.delete(node);
    },
    onConfigured: ({ entry }) => entry && committed.push(entry.command),
    onConfirmed: options.onChange,
  });
  const { links, core } = session;
  if (core.poller === undefined) throw new Error("assert: the operator's client follows the members");
  const follower = core.poller;
  const askAll = (): void => dispatch(session, { kind: "survey", withinMs: askMs });

  function isDone(node: NodeId, isLate: boolean): boolean {
    const { configurationIndex } = follower.reports.get(node) ?? {};
    if (configurationIndex !== undefined) return configurationIndex <= follower.newest.origin.index;
    if (refuses(node)) return true;
    const { validators } = follower.newest.configuration;
    const answers = validators.filter(({ id }) => follower.reports.has(id as NodeId)).length;
    const hasQuorum = answers >= quorumOf(validators.length);
    if (follower.connected.has(node)) return isLate && hasQuorum;
    // A node that the quorum needs may be starting again with its new key.
    if (!hasQuorum && reached.size > 0) return isLate;
    const link = links.stats().get(node);
    // The first attempt may have gone to an old address.
    return isLate || link === undefined || link.failedDials > 1;
  }

  async function untilChanged(before: InForce, signal: AbortSignal): Promise<void> {
    const { validators } = before.configuration;
    for (; follower.newest === before; await sleep(pollMs)) {
      signal.throwIfAborted();
      if (session.closeReason !== undefined) throw session.closeReason;
      if (validators.filter(({ id }) => refuses(id)).length > faultyMax(validators.length))
        throw new KeyRefused("validators refuse this key now");
      askAll();
    }
  }

  /** Only a confirmed configuration is stored, and cards and recoveries rely on the stored one. */
  async function untilConfirmed(): Promise<void> {
    for (
      let turns = 0;
      follower.confirmed !== follower.changes.newest && turns < confirmTurnsMax * timeoutScale;
      turns++
    ) {
      askAll();
      await sleep(pollMs);
    }
  }

  return {
    async survey(waitMs) {
      const begin = performance.now();
      // This process itself may have been held up: answers that wait in its sockets count.
      let turns = 0;
      const nodes = () => nodesOf(follower.newest.configuration);
      let isLate = false;
      do {
        if (session.closeReason !== undefined) throw session.closeReason;
        askAll();
        await sleep(pollMs);
        const waited = performance.now() - begin;
        isLate = ++turns >= turnsMin && waited >= waitMs;
        if (isLate && waited >= busyMs * timeoutScale) break;
      } while (!nodes().every((node) => isDone(node, isLate)));
      if (follower.reports.size === 0 && core.notices.size > 0) throw new ClusterReplaced([]);
      const entries = nodes().map((node) => {
        return [node, { report: follower.reports.get(node), reached: reached.has(node) }] as const;
      });
      return { inForce: follower.newest, nodes: new Map(entries) };
    },
    async submit({ client, key }, payload, signal) {
      const writer = createIdentity(cluster, client, sha256, (message) => signWith(key, message));
      const request = (Date.now() * 1000) as RequestId;
      const command = writer.command(request, payload);
      const before = follower.newest;
      closes.clear();
      const sending = new AbortController();
      const commands = [{ position: 0, request, envelope: command }];
      // The job never ends by itself, since no answer counts.
      runJob(session, { commands }, { signal: sending.signal, onResult: () => undefined }).catch(() => undefined);
      try {
        await untilChanged(before, signal);
      } finally {
        sending.abort();
      }
      await untilConfirmed();
      if (committed.some((one) => sameBytes(one, command))) return follower.newest;
      throw new Overtaken("another change took effect first");
    },
    untilConfirmed,
    close: () => closeSession(session),
  };
}

function nodesOf({ validators, standbys }: Configuration): NodeId[] {
  return [...validators, ...standbys].map(({ id }) => id as NodeId);
}

function urlsOf({ validators, standbys }: Configuration, given: ReadonlyMap<NodeId, string>): Map<NodeId, string> {
  const known = [...validators, ...standbys].map(({ id, clients }) => {
    return [id as NodeId, given.get(id as NodeId) || clients] as const;
  });
  return new Map([...known, ...given].filter(([, url]) => url !== ""));
}
