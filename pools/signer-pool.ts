/**
 * Signs clients' commands on a Piscina pool, which the clients of a thread share. The caller's own thread signs until the pool is ready,
 * and whenever there can be none: a bundled program lacks the workers' file, and Node's permissions may forbid threads.
 */
import { existsSync } from "node:fs";
import { extname } from "node:path";
import type { Piscina } from "piscina";
import { signDraft } from "../wire/command-writer.ts";
import { sealDrafts } from "../wire/seal-drafts.ts";
import { sha256 } from "./sha256.ts";
import type { SignTask } from "./sign-worker.ts";

type SignerConfig = {
  readonly secretSeed: Uint8Array;
  /** Signs on the caller's thread. */
  readonly sign: (message: Uint8Array) => Uint8Array;
  /** The size of the pool, if this client starts it. */
  readonly threads: number;
};

export type SignerPool = {
  readonly threads: number;
  /** Calls `onSealed` once, at once or later, with the result of `sealDrafts`. */
  readonly sign: (drafts: readonly Uint8Array[], onSealed: (seals: Uint8Array) => void) => void;
  readonly signedOnThreads: () => number;
  /** The last client to close ends the threads. */
  readonly close: () => Promise<void>;
};

type Pool = Piscina<SignTask, Uint8Array>;

type Shared = {
  /** The clients that have used the pool. */
  readonly users: Set<SignerConfig>;
  /** Resolves to undefined if there can be no threads. */
  readonly started: Promise<Pool | undefined>;
  /** Undefined until the threads take tasks, and after a failure. */
  ready: Pool | undefined;
};

/** A client signs this many commands itself first: a guess at the signatures that take as long as the start of a thread. */
const commandsBeforeThreads = 1000;

let shared: Shared | undefined;

export function openSignerPool(config: SignerConfig): SignerPool {
  const signHere = (drafts: readonly Uint8Array[]): Uint8Array =>
    sealDrafts(sha256, (draft) => signDraft(draft, config.sign), drafts);
  let given = 0;
  let isClosed = false;
  let signedOnThreads = 0;
  return {
    threads: config.threads,
    sign: (drafts, onSealed) => {
      given += drafts.length;
      const joined = given > commandsBeforeThreads && !isClosed ? join(config) : undefined;
      if (joined?.ready === undefined) return onSealed(signHere(drafts));
      joined.ready.run(taskOf(config.secretSeed, drafts)).then(
        (seals) => {
          signedOnThreads += drafts.length;
          onSealed(seals);
        },
        () => {
          joined.ready = undefined;
          if (!isClosed) onSealed(signHere(drafts));
        },
      );
    },
    signedOnThreads: () => signedOnThreads,
    close: () => {
      isClosed = true;
      return leave(config);
    },
  };
}

function join(config: SignerConfig): Shared {
  if (shared === undefined) {
    const made: Shared = { users: new Set(), started: startPool(config.threads), ready: undefined };
    void made.started.then((pool) => {
      made.ready = pool;
    });
    shared = made;
  }
  shared.users.add(config);
  return shared;
}

async function leave(config: SignerConfig): Promise<void> {
  if (shared === undefined || !shared.users.delete(config) || shared.users.size > 0) return;
  const { started } = shared;
  shared = undefined;
  await (await started)?.destroy();
}

async function startPool(threads: number): Promise<Pool | undefined> {
  let pool: Pool | undefined;
  try {
    const file = new URL(`./sign-worker${extname(import.meta.filename)}`, import.meta.url);
    if (!existsSync(file)) return undefined;
    const { createThreadPool } = await import("./thread-pool.ts");
    pool = createThreadPool<SignTask, Uint8Array>({
      file,
      name: "signTask",
      threadName: "juno/sign",
      threads,
      workerData: undefined,
    });
    // A thread that ends rejects its task, which is then signed here.
    pool.on("error", () => undefined);
    await pool.run(taskOf(new Uint8Array(32), []));
    return pool;
  } catch {
    await pool?.destroy();
    return undefined;
  }
}

function taskOf(secretSeed: Uint8Array, drafts: readonly Uint8Array[]): SignTask {
  const bytes = new Uint8Array(drafts.reduce((sum, draft) => sum + draft.length, 0));
  const ends = new Uint32Array(drafts.length);
  let end = 0;
  for (const [at, draft] of drafts.entries()) {
    bytes.set(draft, end);
    end += draft.length;
    ends[at] = end;
  }
  // A copy, since the seed may be a view of a larger buffer, which would be cloned whole.
  return { secretSeed: new Uint8Array(secretSeed), bytes, ends };
}
