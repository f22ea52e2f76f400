/**
 * The parts that all actors and nodes on one thread use together. Each is started at its first use, and ends with the thread. None of them
 * keeps a verdict, a hash or any state of a node.
 */
import type { Engine, EngineName } from "../../pools/engine.ts";
import type { VerifierPool } from "../../pools/piscina-verifier.ts";
import type { SignedThreads } from "./applier/signed-pool.ts";
import type { UpkeepQueue } from "./log/upkeep-queue.ts";
import type { ReaderThread } from "./receiver/reader-link.ts";

export type SharedParts = {
  /** The first part of the names of further threads. */
  readonly owner: string;
  readonly engines: Map<EngineName, Promise<Engine>>;
  /** These two by their settings, which may differ between nodes. */
  readonly verifiers: Map<string, Promise<VerifierPool>>;
  readonly signed: Map<string, SignedThreads>;
  reader: ReaderThread | undefined;
  upkeep: UpkeepQueue | undefined;
};

export function createSharedParts(owner: string): SharedParts {
  return { owner, engines: new Map(), verifiers: new Map(), signed: new Map(), reader: undefined, upkeep: undefined };
}

/** The part with this key, which `start` makes if there is none yet. */
export function sharedPart<Key, Part>(parts: Map<Key, Part>, key: Key, start: (key: Key) => Part): Part {
  const part = parts.get(key) ?? start(key);
  parts.set(key, part);
  return part;
}
