/**
 * Passes on what nodes have signed about changes of the configuration. With it, callers that know the genesis can find the present members
 * without trust in this gateway.
 */

import type { FollowOptions } from "../cluster/learner/follow-log.ts";
import { openNodeCalls } from "../cluster/learner/node-calls.ts";
import { sha256 } from "../pools/sha256.ts";
import type { InForce } from "../wire/configuration.ts";
import { open } from "../wire/envelope.ts";
import { clusterIdOf, originIndexOf } from "../wire/genesis.ts";
import { faultyMax } from "../wire/quorum.ts";
import type { Body, LogIndex, NodeId } from "../wire/types.ts";
import { changesMaxAgeMs, changesMs } from "./limits.ts";
import { json, type Route } from "./route.ts";

export type Changes = {
  /** Answers of nodes: the proofs of all changes since the genesis, and enough signatures for the newest one. */
  readonly answers: () => Promise<readonly Uint8Array[]>;
  readonly close: () => Promise<void>;
};

type Asker = Pick<FollowOptions, "genesis" | "client" | "sign" | "verify" | "urls" | "tls">;

type Known = {
  readonly newest: () => InForce;
  /** The configuration before the one of this index; undefined if that is the one of the genesis. */
  readonly before: (index: LogIndex) => InForce | undefined;
};

/** Connects at the first request. */
export function openChanges({ genesis, ...asker }: Asker, { newest, before }: Known): Changes {
  const cluster = clusterIdOf(sha256, genesis);
  let calls: ReturnType<typeof openNodeCalls> | undefined;
  let underWay: Promise<readonly Uint8Array[]> | undefined;

  /** An answer, and the index up to which it has proofs. */
  async function ask(node: NodeId, fromIndex: LogIndex): Promise<{ frame: Uint8Array; end: LogIndex } | undefined> {
    const body: Body = { $case: "configurationRequest", value: { client: asker.client, node, fromIndex } };
    const frame = await calls?.askFrame(node, body, changesMs);
    const opened = frame && open(frame, cluster);
    if (frame === undefined || !opened?.ok || opened.value.body.$case !== "configurationResponse") return undefined;
    return { frame, end: opened.value.body.value.proofs.at(-1)?.commit?.index ?? fromIndex };
  }

  async function askAll(): Promise<readonly Uint8Array[]> {
    const { configuration, origin } = newest();
    calls ??= openNodeCalls({ ...asker, cluster }, configuration);
    calls.follow(configuration);
    const first = originIndexOf(genesis);
    const from = before(origin.index)?.origin.index ?? first;
    const { length } = configuration.validators;
    const answered = await firstOf(
      calls.nodes().map(async (node) => {
        const answer = await ask(node, from);
        return answer && { node, ...answer };
      }),
      length - faultyMax(length),
    );
    const newestOnes = answered.map(({ frame }) => frame);
    // One node is enough for the older changes, since each is proven.
    for (const { node } of from === first ? [] : answered) {
      const older: Uint8Array[] = [];
      for (let end = first; end < from; ) {
        const answer = await ask(node, end);
        if (answer === undefined || answer.end <= end) break;
        older.push(answer.frame);
        end = answer.end;
        if (end >= from) return [...older, ...newestOnes];
      }
    }
    return newestOnes;
  }

  return {
    answers: () => {
      underWay ??= askAll().finally(() => setTimeout(() => (underWay = undefined), changesMaxAgeMs).unref());
      return underWay;
    },
    close: async () => calls?.close(),
  };
}

/** The first `count` results that are there, or all if there are fewer: some nodes may be down. */
async function firstOf<T>(promises: readonly Promise<T | undefined>[], count: number): Promise<readonly T[]> {
  const found: T[] = [];
  const enough = Promise.withResolvers<void>();
  const all = promises.map(async (promise) => {
    const result = await promise;
    if (result !== undefined) found.push(result);
    if (found.length >= count) enough.resolve();
  });
  await Promise.race([Promise.all(all), enough.promise]);
  return found.slice();
}

export function changesRoutes({ answers }: Changes): readonly Route[] {
  return [
    {
      method: "GET",
      path: "/v1/changes",
      summary: "What nodes have signed about changes of the cluster's members",
      about:
        "Proofs of all changes since the genesis. docs/reference/wire-format.md, Following the members, says how to check them.",
      answers: {
        200: {
          about: "Nodes' answers in base64.",
          schema: {
            type: "object",
            properties: { answers: { type: "array", items: { type: "string", contentEncoding: "base64" } } },
          },
        },
      },
      handle: async () => json({ answers: (await answers()).map((frame) => Buffer.from(frame).toString("base64")) }),
    },
  ];
}
