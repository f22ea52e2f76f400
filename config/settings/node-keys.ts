/** The keys of a node's configuration: their types, limits and defaults, and the comment of each in its file. */

import { type EngineName, engineNames } from "../../pools/engine.ts";
import {
  batchBytesMax,
  batchCommandsMax,
  commandBytesMax,
  commandsPerMessageMax,
  controlBytesMax,
  frameBytesMax,
} from "../../wire/limits.ts";
import { httpOff, parseHttpAddress } from "../http-address.ts";
import { type Layout, layouts } from "../layouts.ts";
import {
  application,
  choice,
  numberRange,
  passphraseCommand,
  path,
  type SectionsOf,
  shortName,
  timeoutScale,
  wholeNumber,
} from "./setting.ts";
import { type TlsPaths, tlsSection } from "./tls-setting.ts";
import { dialUrl, listenUrl } from "./url-setting.ts";

type LogLevel = "trace" | "debug" | "info" | "warn" | "error" | "fatal" | "silent";

export type PeerAddresses = { readonly id: number; readonly url: string; readonly clients?: string };

/** As in the file; what each one means stands at its key below. */
export type NodeConfigFile = {
  readonly node: {
    readonly id: number;
    readonly name: string;
    readonly data: string;
    readonly genesis: string;
    readonly key: string;
    readonly passphraseCommand?: string;
    readonly application?: string;
  };
  readonly listen: {
    readonly peers: string;
    readonly clients: string;
    readonly http?: string;
    readonly httpTokenFile?: string;
  };
  readonly peer: readonly PeerAddresses[];
  readonly tls?: TlsPaths;
  readonly verifier: { readonly engine: EngineName; readonly threads: number };
  readonly consensus: {
    readonly tickMs: number;
    readonly heartbeatMs: number;
    readonly electionTimeoutMs: readonly [number, number];
    readonly candidateDelayMs: number;
    readonly fairnessTimeoutMs: number;
    readonly timeoutScale?: number;
    readonly votesThroughLeader?: "auto" | "always" | "never";
    readonly windowBatches: number;
    readonly batchDelayMs: number;
    readonly batchCommandsMax: number;
    readonly batchBytesMax: number;
    readonly checkpointEntries: number;
  };
  readonly threads: { readonly layout: Layout | "auto" };
  readonly limits: {
    readonly mailboxMax: number;
    readonly commandsWaitingMax: number;
    readonly queueBytesMax: number;
    readonly servedBytesMax: number;
  };
  readonly log: {
    readonly level: LogLevel;
    readonly pretty: "auto" | "always" | "never";
    readonly keepEntries: number;
    readonly archiveFolder?: string;
  };
};

/** Ids are 32 bits on the wire. */
export const idMax = 0xffff_ffff;

function flawOfHttp(url: string): string | undefined {
  const parsed = parseHttpAddress(url);
  return url === httpOff || parsed.ok ? undefined : parsed.reason;
}

const hour = 3_600_000;
const batchBytesLimit = frameBytesMax - commandBytesMax - controlBytesMax - 1;

/** A shorter delay makes small batches on one site, and a longer one adds latency between regions. */
export const usualBatchDelayMs = 20;

export const electionTimeoutMsDefault: readonly [number, number] = [1000, 2000];

export const nodeKeys: SectionsOf<NodeConfigFile> = {
  node: {
    kind: "table",
    about: "Who this node is.",
    settings: {
      id: wholeNumber("Its id among the nodes, as in the genesis or on its card.", { min: 0, max: idMax }),
      name: shortName("Its name among the members, and in logs."),
      data: path("Its folder: log, votes, checkpoints, control socket. Never shared by two nodes.", {
        fallback: "data",
      }),
      genesis: path("The members that the cluster began with; the same file for all members.", {
        fallback: "../genesis.json",
      }),
      key: path("Its private key; only its owner may read the file.", { fallback: "key.pem" }),
      passphraseCommand,
      application,
    },
  },
  listen: {
    kind: "table",
    about: "Where it listens: tcp://host:port, tls+tcp://host:port or ipc:///path. Port 0 picks a free port.",
    settings: {
      peers: listenUrl("For other nodes.", "tcp://127.0.0.1:10000"),
      clients: listenUrl("For clients.", "tcp://127.0.0.1:10100"),
      http: {
        about: "For health checks and metrics: /livez, /readyz, /metrics, /v1/status. Without this key, they are off.",
        schema: { type: "string", minLength: 1 },
        expects: `http://host:port, or ${httpOff}`,
        fallback: httpOff,
        check: flawOfHttp,
      },
      httpTokenFile: path("The token that /v1/status requires if other machines can reach the http address.", {
        fallback: "http-token",
      }),
    },
  },
  peer: {
    kind: "list",
    about:
      "Every other validator of the genesis. An item for this node itself is ignored, so that all nodes can share one list.",
    settings: {
      id: wholeNumber("its id in the genesis.", { min: 0, max: idMax }),
      url: dialUrl("where it listens for other nodes.", "tcp://127.0.0.1:10001"),
      clients: {
        ...dialUrl("where it listens for clients. Nodes that do not vote get the log there.", "tcp://127.0.0.1:10101"),
        isOptional: true,
      },
    },
  },
  tls: tlsSection,
  verifier: {
    kind: "table",
    about: "How signatures are checked.",
    settings: {
      engine: choice(
        `Fastest first: ${engineNames.join(", ")}; only sodium needs a native add-on. All give the same verdicts.`,
        engineNames,
        "simd",
      ),
      threads: wholeNumber(
        "Threads that check members' signatures; as many more check end users'. 0 uses half of the usable processors, at most 4.",
        {
          min: 0,
          max: 256,
          fallback: 0,
        },
      ),
    },
  },
  consensus: {
    kind: "table",
    about: "Timers and batches. All nodes should have the same.",
    settings: {
      tickMs: wholeNumber("How often the clock ticks; all timers are counted in ticks.", {
        min: 1,
        max: 1000,
        fallback: 10,
      }),
      heartbeatMs: wholeNumber("How often an idle leader sends a heartbeat.", { min: 1, max: hour, fallback: 100 }),
      electionTimeoutMs: numberRange(
        "How long without progress until a node asks for a new term; chosen at random each time.",
        {
          min: 10,
          max: hour,
          fallback: electionTimeoutMsDefault,
        },
      ),
      candidateDelayMs: wholeNumber("How much longer a node waits before it becomes a candidate, for each rank.", {
        min: 1,
        max: hour,
        fallback: 50,
      }),
      fairnessTimeoutMs: wholeNumber(
        "Caps a follower's allowance for late commands. It applies only below 5 times electionTimeoutMs[0], so not by default.",
        {
          min: 1,
          max: hour,
          fallback: 15_000,
        },
      ),
      timeoutScale,
      // Without a default, so that `init` comments it out: few clusters need it.
      votesThroughLeader: {
        about:
          "Whether followers vote through the leader, which saves messages and adds two hops. Set always or never; with auto, nodes that share processors do.",
        schema: { enum: ["auto", "always", "never"] },
        expects: '"auto" or "always" or "never"',
        sample: "auto",
        isOptional: true,
      },
      // Fewer make commands wait for a round between regions, and more gain little.
      windowBatches: wholeNumber("Batches a leader sends before the first is answered.", {
        min: 1,
        max: 256,
        fallback: 4,
      }),
      batchDelayMs: wholeNumber(
        "How long a command waits for others to share its batch: once for each batch in flight. Unless it is set, nodes that share processors wait longer.",
        {
          min: 0,
          max: hour,
          fallback: usualBatchDelayMs,
        },
      ),
      batchCommandsMax: wholeNumber("Commands in one batch.", {
        min: 1,
        max: commandsPerMessageMax,
        fallback: batchCommandsMax,
      }),
      batchBytesMax: wholeNumber("Bytes of one batch; one with a single command may be larger.", {
        min: 1024,
        max: batchBytesLimit,
        fallback: batchBytesMax,
      }),
      // Some five seconds of the fastest cluster, and below a second of replaying.
      checkpointEntries: wholeNumber(
        "Log entries from one checkpoint to the next; more where the state is large, fewer if commands use much gas.",
        {
          min: 100,
          max: 2 ** 40,
          fallback: 65_536,
        },
      ),
    },
  },
  threads: {
    kind: "table",
    about: "How actors share threads.",
    settings: {
      layout: choice<Layout | "auto">(
        "single: one thread for all actors; packed: three threads; spread: one for each actor; auto: chosen for this machine.",
        ["auto", ...layouts],
        "auto",
      ),
    },
  },
  limits: {
    kind: "table",
    about: "Queue limits inside a node. When a queue is full, senders wait: a flood costs latency, not memory.",
    settings: {
      // All three are guesses; a flood test that watches memory and latency would settle them.
      mailboxMax: wholeNumber("Messages in an actor's mailbox from one other actor.", {
        min: 16,
        max: 1_000_000,
        fallback: 4096,
      }),
      commandsWaitingMax: wholeNumber(
        "Commands that wait for a batch; large and expensive ones count as several. One client may use half.",
        {
          min: 1,
          max: 10_000_000,
          fallback: 20_000,
        },
      ),
      queueBytesMax: wholeNumber("Bytes that wait to be sent on one connection to a peer or client.", {
        min: frameBytesMax,
        max: 2 ** 40,
        fallback: 32 * 1024 * 1024,
      }),
      servedBytesMax: wholeNumber(
        "Bytes per second of log and state sent to all standbys, gateways and new nodes together; keeps them from delaying votes on a slow link.",
        { min: 65_536, max: 2 ** 40, fallback: 32 * 1024 * 1024 },
      ),
    },
  },
  log: {
    kind: "table",
    about: "The node's log lines, one JSON object each; and how much of the ledger's log it keeps.",
    settings: {
      level: choice<LogLevel>(
        "The lowest level that is logged: trace, debug, info, warn, error, fatal or silent. trace shows all mail between actors.",
        ["trace", "debug", "info", "warn", "error", "fatal", "silent"],
        "info",
      ),
      pretty: choice(
        "Readable lines instead of JSON: always, never, or auto for only on a terminal.",
        ["auto", "always", "never"],
        "auto",
      ),
      keepEntries: wholeNumber("Ledger entries to keep in the store; older ones go to archives. 0 keeps all.", {
        min: 0,
        max: 2 ** 40,
        fallback: 0,
      }),
      archiveFolder: path("The folder for archives, preferably on another disk; by default the data folder.", {
        sample: "/mnt/archives",
        isOptional: true,
      }),
    },
  },
};
