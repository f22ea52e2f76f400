/** A load generator sends a driver's commands, as a flood or at a steady rate. Offers and tallies are plain data, so it may run on another thread or host. */

import { performance } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { scaledLimits } from "../../client/client.ts";
import { plural } from "../../wire/plural.ts";
import { at } from "../data/at.ts";
import { collectRefusals, mergeRefusals, type Refusals } from "../data/refusals.ts";
import { createLatencyHistogram, type LatencyHistogram, mergeHistograms, recordMs } from "./hdr.ts";
import { type Extent, keepOpen, type LoadFigures, loadFiguresOf, silenceMs } from "./keep-open.ts";
import { dueAt, type OpenLoop, runOpenLoop } from "./open-loop.ts";
import { createRegionLatencies, mergeRegionLatencies, type RegionLatencies, recordOfKey } from "./region-latencies.ts";
import { byKind, type KindFigures, type Kinds, mergeKinds, type RequestKind } from "./request-kinds.ts";
import { type Driver, demoPayload, requireOk, type Workload } from "./workloads.ts";

export type Flood = Extent & {
  readonly batched: boolean;
  /** Messages in flight. */
  readonly open?: number | undefined;
  /** Commands in each message, if `batched`. */
  readonly batch?: number | undefined;
};

export type Steady = { readonly rate: number; readonly seconds: number };
export type Offer = Flood | Steady;

/** `commands` are those that were answered, including allowed refusals and answers that came too late for the figures. */
export type Tally = LoadFigures & {
  /** At a steady rate: the delays of the generator's own sending. */
  readonly late: LatencyHistogram;
  readonly unanswered: number;
  /** The part of a core that the busiest generator's thread has used, from 0 to 1. */
  readonly busy: number;
  /** The cores that all generators have used together, if there are several. */
  readonly busySum?: number;
  /** `commands` by kind, if the load may have both commands and queries. */
  readonly kinds?: Kinds;
  /** If the workload allows them. */
  readonly refusals?: Refusals;
  /** With `--regions`. These latencies count from the sending, also at a steady rate. */
  readonly byRegion?: RegionLatencies;
};

export type Progress = (done: number) => void;

/** Sends part `place` of `places` equal parts of an offer. Rejects after a refusal that is not allowed, or without an answer for `silenceMs`. */
export type LoadGenerator = {
  (offer: Offer, share: Share, onProgress?: Progress): Promise<Tally>;
  /** Does the work for these floods that does not belong in their measurement. */
  readonly prepare?: (floods: readonly Flood[]) => Promise<void>;
  readonly answered?: () => Promise<Answered>;
};
/** Running totals of a generator's floods. The kinds are counted only for a load that may have both. */
export type Answered = Readonly<Record<"all" | RequestKind, number>>;
export type Share = { readonly place: number; readonly places: number };

/** Messages in flight in a flood, or one for each key if there are more keys. */
export const openMin = 256;
/** With `openMin` messages, half of what one client may have in flight. */
export const batchCommands = 16;
export const drainSeconds = 10;
/** The answered rate ignores the first quarter of the time: the first answers arrive one latency late. */
export const settledPart = 0.25;

export function generatorOf(given: Driver, signal: AbortSignal): LoadGenerator {
  let turn = 0;
  const answered = { all: 0, commands: 0, queries: 0 };
  const generate: LoadGenerator = async (offer, share, onProgress) => {
    const { driver, ...regional } = timeRegions(given);
    const byKeysInTurn: Driver = { ...driver, send: (_, count, onPart) => driver.send(turn++, count, onPart) };
    const startedAt = performance.now();
    const beforeMs = threadCpuMs();
    const busy = (): number => (threadCpuMs() - beforeMs) / (performance.now() - startedAt);
    if ("rate" in offer) {
      const tally = await sendSteadily(byKeysInTurn, offer, share, signal);
      return { ...tally, ...regional, ...collectRefusals(given.refusals, tally.commands), busy: busy() };
    }
    // Each message in flight keeps its key, unless some keys would then never send.
    const hasIdleKeys = (offer.open ?? Infinity) < driver.workload.keys;
    const timed = timeKinds(hasIdleKeys ? byKeysInTurn : driver, answered);
    const answeredBefore = answered.all;
    const figures = await flood(timed.driver, offer, share, signal, (done) => {
      answered.all = answeredBefore + done;
      onProgress?.(done);
    });
    const refusals = collectRefusals(given.refusals, figures.commands);
    return { ...figures, ...timed.kindsOf(figures), ...regional, ...refusals, late: {}, unanswered: 0, busy: busy() };
  };
  return Object.assign(generate, { answered: async () => ({ ...answered }) });
}

/** With regions, the returned driver records each message's latency under the region of its key. */
function timeRegions(driver: Driver): { readonly driver: Driver } & Pick<Tally, "byRegion"> {
  const { regions } = driver.workload;
  if (regions === undefined) return { driver };
  const { keys = [...driver.senders.keys()] } = driver;
  const byRegion = createRegionLatencies(regions);
  const send: Driver["send"] = async (key, count, onPart) => {
    const sentAt = performance.now();
    await driver.send(key, count, onPart);
    recordOfKey(byRegion, at(keys, key), performance.now() - sentAt);
  };
  return { driver: { ...driver, send }, byRegion };
}

/** Measures the commands and the queries of one flood separately, and adds them to `answered`. */
function timeKinds(
  driver: Driver,
  answered: Record<RequestKind, number>,
): { readonly driver: Driver; readonly kindsOf: (figures: LoadFigures) => Pick<Tally, "kinds"> } {
  const before = { ...answered };
  const latencies = byKind(createLatencyHistogram);
  const send: Driver["send"] = (key, count) => {
    const sentAt = performance.now();
    return driver.send(key, count, (kind, requests, part) => {
      const record = (): void => {
        answered[kind] += requests;
        recordMs(latencies[kind], performance.now() - sentAt);
      };
      // `send` reports a failure.
      part.then(record, () => undefined);
    });
  };
  const kindsOf = ({ commands, commandsPerSecond }: LoadFigures): Pick<Tally, "kinds"> => {
    const counts = byKind((kind) => answered[kind] - before[kind]);
    if (counts.commands + counts.queries === 0) return {};
    const figuresOf = (kind: RequestKind): KindFigures => ({
      ...loadFiguresOf(counts[kind], (commandsPerSecond * counts[kind]) / commands, latencies[kind]),
      unanswered: 0,
    });
    return { kinds: byKind(figuresOf) };
  };
  return { driver: { ...driver, send }, kindsOf };
}

/** Processor time of the calling thread. Unlike the event loop's utilization, it leaves out the wait for a core. */
export function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/** Whether the flood is sent by `floodAsPrompt`. */
export function isPromptFlood(
  { name, keys, isOneClient = false, regions }: Workload,
  { open, batch }: Pick<Flood, "open" | "batch">,
): boolean {
  return name === "demo" && (keys === 1 || isOneClient) && (open ?? batch ?? regions) === undefined;
}

/** For the run file. */
export function commandsInFlight(workload: Workload, offer: Flood): number {
  if (isPromptFlood(workload, offer)) return scaledLimits().requestsMax;
  const { open = Math.max(openMin, workload.keys), batch = batchCommands } = offer;
  return open * (offer.batched ? batch : 1);
}

/** A whole part of `total`; the parts of all places add up to it. */
export function partOf(total: number, { place, places }: Share): number {
  return Math.max(0, Math.ceil((total - place) / places));
}

/** Of generators that began an offer at the same time. */
export function mergeTallies(all: readonly Tally[], offer: Offer): Tally {
  const sum = (name: "commands" | "commandsPerSecond" | "unanswered", parts: readonly KindFigures[] = all): number =>
    parts.reduce((total, one) => total + one[name], 0);
  // A flood lasts until its last generator ends. That one speeds up when it is alone, so the sum of the rates would be too high.
  const seconds = Math.max(...all.map(({ commands, commandsPerSecond }) => commands && commands / commandsPerSecond));
  const rateOf = (parts: readonly KindFigures[]): number =>
    "rate" in offer ? sum("commandsPerSecond", parts) : seconds && sum("commands", parts) / seconds;
  const kinds = all.map((one) => one.kinds).filter((own) => own !== undefined);
  const regional = all.map((tally) => tally.byRegion).filter((own) => own !== undefined);
  const refusals = mergeRefusals(all.map((tally) => tally.refusals));
  return {
    ...loadFiguresOf(sum("commands"), rateOf(all), mergeHistograms(all.map((one) => one.latencies))),
    ...(kinds.length > 0 && { kinds: mergeKinds(kinds, rateOf) }),
    ...(regional.length > 0 && { byRegion: mergeRegionLatencies(regional) }),
    ...(refusals && { refusals }),
    late: mergeHistograms(all.map((one) => one.late)),
    unanswered: sum("unanswered"),
    busy: Math.max(...all.map((one) => (one.commands > 0 ? one.busy : 0))),
    busySum: all.reduce((total, one) => total + (one.commands > 0 ? one.busy : 0), 0),
  };
}

function flood(
  driver: Driver,
  offer: Flood,
  share: Share,
  signal: AbortSignal,
  onProgress?: Progress,
): Promise<LoadFigures> {
  const { keys } = driver.workload;
  const { open = Math.max(openMin, keys), batch = batchCommands, count = Infinity, seconds } = offer;
  if (isPromptFlood(driver.workload, offer))
    return floodAsPrompt(driver, { ...offer, count: partOf(count, share) }, signal, onProgress);
  const load = { open: partOf(open, share), perMessage: offer.batched ? batch : 1 };
  const extent = { count: partOf(count, { ...share, places: Math.min(share.places, open) }), seconds };
  return keepOpen(load, extent, (commands, key) => driver.send(key, commands), signal, onProgress);
}

/** As `batch test:N` and `many test:N` of the prompt, which keep as many commands in flight as the client allows. */
async function floodAsPrompt(
  driver: Driver,
  { batched, count = Infinity, seconds = Infinity }: Flood,
  given: AbortSignal,
  onProgress?: Progress,
): Promise<LoadFigures> {
  const silence = new AbortController();
  const timer = setTimeout(
    () => silence.abort(new Error(`no command was answered for ${silenceMs / 1000} s`)),
    silenceMs,
  );
  const signal = AbortSignal.any([given, silence.signal]);
  const latencies = createLatencyHistogram();
  const startedAt = performance.now();
  let done = 0;
  function* payloads(): Generator<Uint8Array> {
    for (let sent = 0; sent < count && performance.now() - startedAt < seconds * 1000; sent++) yield demoPayload;
  }
  try {
    await at(driver.senders, 0).client.flood(payloads(), {
      batched,
      short: true,
      signal,
      onReceipt: (receipt) => {
        requireOk(receipt);
        recordMs(latencies, receipt.latencyMs);
        // Once for a hundred answers, so that it costs nothing measurable.
        if (++done % 100 === 0) timer.refresh();
        onProgress?.(done);
      },
    });
    return loadFiguresOf(done, (done * 1000) / (performance.now() - startedAt), latencies);
  } catch (error) {
    // If the signal ended the flood, its reason says more than the client's error about pending commands.
    signal.throwIfAborted();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

async function sendSteadily(
  driver: Driver,
  { rate, seconds }: Steady,
  share: Share,
  signal: AbortSignal,
): Promise<Omit<Tally, "busy">> {
  const steady = { rate: partOf(Math.round(rate * seconds), share) / seconds, seconds };
  // Generators take turns, or their commands would arrive in bursts.
  if (share.place > 0) await sleep(dueAt(rate, share.place));
  const sent: Promise<void>[] = [];
  const kindsByDue = new Map<number, RequestKind>();
  const send: Driver["send"] = (number, count) => {
    const answer = driver.send(number, count, (kind) => kindsByDue.set(dueAt(steady.rate, number), kind));
    sent.push(answer);
    return answer;
  };
  const loop = await runOpenLoop({ send }, { ...steady, drainSeconds, signal });
  if (loop.refused > 0) throw new Error(`${plural(loop.refused, "command")} failed, the first with ${loop.firstError}`);
  // Unanswered commands would delay the next measurement.
  if (loop.unanswered.length > 0)
    await keepOpen({ open: 1, perMessage: 1 }, sent.reverse().length, async () => sent.pop(), signal);
  const figuresOf = (kind: RequestKind): KindFigures => {
    const answers = loop.answers.filter(({ dueMs }) => kindsByDue.get(dueMs) === kind);
    const unanswered = loop.unanswered.filter((dueMs) => kindsByDue.get(dueMs) === kind);
    return tallyOf({ ...loop, answers, unanswered, sent: answers.length + unanswered.length, lateMs: [] }, seconds);
  };
  return { ...tallyOf(loop, seconds), ...(kindsByDue.size > 0 && { kinds: byKind(figuresOf) }) };
}

/** Unanswered commands count with the time they waited until the end. */
export function tallyOf(
  { sent, answers, unanswered, lateMs, endedMs }: OpenLoop,
  seconds: number,
): Omit<Tally, "busy"> {
  const [latencies, late] = [createLatencyHistogram(), createLatencyHistogram()];
  for (const { dueMs, answeredMs } of answers) recordMs(latencies, answeredMs - dueMs);
  for (const dueMs of unanswered) recordMs(latencies, endedMs - dueMs);
  for (const ms of lateMs) recordMs(late, ms);
  // A whole number of intervals, or a low rate would seem to lose a part of a command.
  const ignoredPart = Math.floor(sent * settledPart) / Math.max(1, sent);
  const settled = answers.filter(
    ({ answeredMs }) => answeredMs > seconds * 1000 * ignoredPart && answeredMs <= seconds * 1000,
  );
  // A backlog from the ignored part may drain later, but no cluster sustains more than it is offered.
  const rate = Math.min(sent / seconds, settled.length / (seconds * (1 - ignoredPart)));
  return { ...loadFiguresOf(answers.length + unanswered.length, rate, latencies), late, unanswered: unanswered.length };
}
