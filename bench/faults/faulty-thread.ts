/**
 * The faulty program: it holds members' keys, and runs the relays that lie and the senders of noise. It has a thread of its own, so that
 * it neither waits for the load generator nor delays it.
 */
import { type MessagePort, workerData } from "node:worker_threads";
import { expose } from "comlink";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { endpointOf } from "../../pools/endpoint.ts";
import { threadCpuMs } from "../load/generator.ts";
import { startSlowLink, tcpTarget } from "../testbed/links/slow-link.ts";
import { largeRepeats, noiseBatchCount, noiseEveryMs, wrongSignatures } from "./client-faults.ts";
import { createFrameRewriter } from "./frame-rewriter.ts";
import { createLiar, framesInstead, type Liar, type Lie, type LieRecord } from "./lying-leader.ts";
import { dialRawClient, type RawClient } from "./raw-client.ts";
import { sharedNow } from "./shared-clock.ts";
import { readValidatorKeys, type ValidatorKeys } from "./validator-keys.ts";
import { startValidatorNoise } from "./validator-noise.ts";

export type FaultyBoot = { readonly layout: ClusterLayout; readonly port: MessagePort };

export type FaultyCalls = {
  /** Starts a relay to a node, and returns its URL. It changes nothing until `startLying`. */
  readonly openRelay: (node: number, url: string) => Promise<string>;
  /** To be called before a fault starts, and without load: the relays pause meanwhile. */
  readonly readKeys: (leader: number) => Promise<void>;
  readonly startLying: (lie: Lie) => Promise<void>;
  readonly lieRecord: () => LieRecord | undefined;
  readonly startValidatorNoise: (configFile: string, term: number) => Promise<void>;
  readonly startClientNoise: (configFile: string, kind: keyof typeof clientNoises) => Promise<void>;
  /** The messages or commands that a noise has sent so far, to all nodes together. */
  readonly sentBy: (noise: Noise) => number;
  /** Ends all lies and noise. The relays stay. */
  readonly stop: () => Promise<void>;
  readonly cpuMs: () => number;
};

type Noise = "validator" | keyof typeof clientNoises;

const clientNoises: Readonly<Record<"wrongSignatures" | "largeRepeats", (raw: RawClient) => () => void>> = {
  wrongSignatures,
  largeRepeats,
};

const { layout, port }: FaultyBoot = workerData;
const keys = Promise.withResolvers<ValidatorKeys>();
const noise = new AsyncDisposableStack();
const counters = new Map<Noise, () => number>();
let liar: Liar | undefined;

const calls: FaultyCalls = {
  openRelay: async (node, url) => {
    const replace = (frame: Uint8Array) => (liar ? framesInstead(liar, node, frame, sharedNow()) : [frame]);
    const createRewriter = () => createFrameRewriter(replace);
    const link = await startSlowLink({ target: tcpTarget(url), delayMs: 0, createRewriter });
    return `tcp://127.0.0.1:${link.port}`;
  },
  readKeys: async (leader) => keys.resolve(await readValidatorKeys(layout, leader)),
  startLying: async (lie) => {
    liar = createLiar(lie, await keys.promise);
  },
  lieRecord: () => liar?.record,
  startValidatorNoise: async (configFile, term) => {
    counters.set("validator", startValidatorNoise(configFile, term, await keys.promise, noise));
  },
  startClientNoise: async (configFile, kind) => {
    const raw = noise.adopt(await dialRawClient(configFile), ({ close }) => close());
    noise.use(setInterval(clientNoises[kind](raw), noiseEveryMs));
    counters.set(kind, () => noiseBatchCount * raw.sent());
  },
  sentBy: (kind) => counters.get(kind)?.() ?? 0,
  stop: () => {
    liar = undefined;
    return noise.disposeAsync();
  },
  cpuMs: threadCpuMs,
};

expose(calls, endpointOf(port));
