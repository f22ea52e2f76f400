/** Feeds one validator with batches that were signed beforehand, and checks no answer's signature, so that the client costs almost nothing. */

import { createIdentity } from "../../../client/core/identity.ts";
import { showOutcome } from "../../../client/shown-outcome.ts";
import { readClientConfig } from "../../../config/client-config.ts";
import { readClientIdentity } from "../../../config/identity.ts";
import { openLinks } from "../../../config/links.ts";
import { loadEngine } from "../../../pools/engine.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { unlessAborted } from "../../../pools/unless-aborted.ts";
import { saysOk } from "../../../state-machine/outcome-bytes.ts";
import { open } from "../../../wire/envelope.ts";
import { batchBytesMax } from "../../../wire/limits.ts";
import type { ClientId, NodeId, RequestId } from "../../../wire/types.ts";
import { at } from "../../data/at.ts";
import { mustHave } from "../../data/must-have.ts";
import { collectRefusals } from "../../data/refusals.ts";
import { type Flood, type LoadGenerator, threadCpuMs } from "../../load/generator.ts";
import { keepOpen, loadFiguresOf } from "../../load/keep-open.ts";
import type { Target } from "../../load/measure-flood.ts";
import { judgeRefusal } from "../../load/workloads.ts";
import type { BenchCluster } from "../../testbed/bench-cluster.ts";
import { yieldToSignals } from "../parts/yield-to-signals.ts";

/** Keeps four of the leader's largest batches waiting. */
const load = { open: 32, perMessage: 128 };
/** Some 400 MB of transfers. A longer flood pauses to sign more, and the pause is not counted. */
const stockCommandsMax = 1_000_000;
const validator = 0 as NodeId;

/** Sends a signed batch, and resolves when all its commands are answered. */
type Ready = () => Promise<void>;

/** Takes over the keys of the cluster's clients. Its tallies have no latencies. */
export async function presignedGenerator(
  cluster: BenchCluster & Target,
  cleaning: AsyncDisposableStack,
): Promise<LoadGenerator> {
  const signers: (() => Promise<Ready>)[] = [];
  for (const key of cluster.driver.senders.keys())
    signers.push(await unlessAborted(signerOf(cluster, key, cleaning), cluster.signal));
  const stock: Ready[] = [];
  let [signed, bestRate] = [0, 500];
  const signUpTo = async (wanted: number): Promise<void> => {
    while (stock.length * load.perMessage < Math.min(wanted, stockCommandsMax)) {
      stock.push(await at(signers, signed++)());
      await yieldToSignals(cluster.signal);
    }
  };
  const neededFor = (count = Infinity, seconds = Infinity): number => Math.min(count, 1.2 * bestRate * seconds);
  const prepare = (floods: readonly Flood[]): Promise<void> =>
    signUpTo(floods.reduce((sum, { count, seconds }) => sum + neededFor(count, seconds), 0));
  const generate: LoadGenerator = async (offer) => {
    const { count = Infinity, seconds = Infinity } = { count: undefined, ...offer };
    let [commands, spent, busy] = [0, 0, 0];
    while (commands < count && spent < seconds) {
      const wanted = Math.min(neededFor(count - commands, seconds), stockCommandsMax);
      await signUpTo(wanted);
      const before = threadCpuMs();
      const extent = { count: wanted, seconds: Math.max(0.1, seconds - spent) };
      const part = await keepOpen(load, extent, () => at(stock.splice(0, 1), 0)(), cluster.signal);
      busy += (threadCpuMs() - before) / 1000;
      commands += part.commands;
      spent += part.commands && part.commands / part.commandsPerSecond;
      bestRate = Math.max(bestRate, part.commandsPerSecond);
    }
    const refusals = collectRefusals(cluster.driver.refusals, commands);
    return {
      ...loadFiguresOf(commands, commands / spent, {}),
      ...refusals,
      late: {},
      unanswered: 0,
      busy: busy / spent,
    };
  };
  return Object.assign(generate, { prepare });
}

/** Replaces a client by a bare connection; returns the function that signs its next batch. */
async function signerOf(
  { layout, driver }: BenchCluster & Target,
  key: number,
  cleaning: AsyncDisposableStack,
): Promise<() => Promise<Ready>> {
  const { client } = at(driver.senders, key);
  let last: number = (await client.send(await driver.next(key))).request;
  await client.close();
  const config = mustHave(readClientConfig(at(layout.clients, key).config, {}, {}));
  const { clusterId, secretSeed } = mustHave(readClientIdentity(config));
  const { sign } = await loadEngine("simd");
  const identity = createIdentity(clusterId, client.id as ClientId, sha256, (bytes) => sign(bytes, secretSeed));
  const waiting = new Map<number, PromiseWithResolvers<void> & { left: number }>();
  const onFrame = (_: NodeId, frame: Uint8Array): void => {
    const answer = open(frame, clusterId);
    if (!answer.ok || answer.value.body.$case !== "commandResponse") return;
    for (const { request, outcome } of answer.value.body.value.results) {
      const batch = waiting.get(request);
      if (batch === undefined) continue;
      waiting.delete(request);
      const error = saysOk(outcome) ? undefined : judgeRefusal(driver, "command", showOutcome(outcome).text);
      if (error !== undefined) batch.reject(new Error(`${driver.workload.name}: ${error.message}`));
      else if (--batch.left === 0) batch.resolve();
    }
  };
  const opened = Promise.withResolvers<NodeId>();
  const urls = new Map([[validator, at(config.nodes, 0).url]]);
  const links = openLinks({ urls, hello: identity.hello, onOpen: opened.resolve, onClose: () => undefined, onFrame });
  cleaning.defer(() => links.close(0));
  await opened.promise;
  return async () => {
    const first = last + 1;
    const payloads = await Promise.all(Array.from({ length: load.perMessage }, () => driver.next(key)));
    const frame = identity.batch(payloads.map((payload) => identity.command(++last as RequestId, payload)));
    if (frame.length > batchBytesMax)
      throw new Error(`${load.perMessage} of these commands do not fit in a batch; use --only cluster`);
    return () => {
      const batch = { ...Promise.withResolvers<void>(), left: load.perMessage };
      for (let i = 0; i < load.perMessage; i++) waiting.set(first + i, batch);
      if (!links.send(validator, frame)) batch.reject(new Error("the validator has closed the connection"));
      return batch.promise;
    };
  };
}
