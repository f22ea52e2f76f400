/** One replica catches up from real readers in virtual time. The first f of them may lie or be slow. */

import { snapshotFormat } from "../../actors/applier/snapshot.ts";
import type { Question } from "../../actors/reader.ts";
import { reportPayload } from "../../cluster/replica/report-codec.ts";
import { type CatchUp, catchUp, createCatchUp, sessionOf } from "../../consensus/catch-up/catch-up.ts";
import type { Effect, Event } from "../../consensus/catch-up/protocol.ts";
import { entriesOf } from "../../consensus/catch-up/read-answer.ts";
import { sha256 } from "../../pools/sha256.ts";
import { chained } from "../../wire/chain.ts";
import { createCommandReader } from "../../wire/command-reader.ts";
import { commandWriter } from "../../wire/command-writer.ts";
import { clientIdOf } from "../../wire/commanders.ts";
import type { Write } from "../../wire/durable.ts";
import { encodeSigned, open } from "../../wire/envelope.ts";
import { chunkBytesMax } from "../../wire/limits.ts";
import { seal } from "../../wire/signature-input.ts";
import { chunksOf, encodeSnapshotHead, rootOf } from "../../wire/snapshot.ts";
import type { Body, ClientId, Digest, LogIndex, NodeId, RequestId, Term } from "../../wire/types.ts";
import { clientName, nodeName, simMembers } from "./cluster.ts";
import { idealCrypto, seedFor } from "./crypto.ts";
import { createDisk, type Disk, simBounds } from "./disk.ts";
import { type Lie, signedByAll } from "./lying-sources.ts";
import { createSchedule, type Schedule } from "./schedule.ts";
import { startReader } from "./sim-reader.ts";
import { manifestOf, type Snapshot } from "./snapshots.ts";

const crypto = idealCrypto();
const client = 0 as ClientId;
const signerOf = (name: string) => (input: Uint8Array) => crypto.engine.sign(input, seedFor(name));

export const lastIndex = 598;
const snapshotIndex = 500 as LogIndex;
const roundTripMs = 40;
const raceMsMax = 60_000;

/** Disks with the same history. `sparse` has only the last certificate, so that its entries come in parts. */
export type History = Readonly<Record<"whole" | "sparse" | "pruned", Disk>> & {
  readonly members: ReturnType<typeof simMembers>;
  readonly snapshot: Snapshot;
};

export function createHistory(nodes: number): History {
  const members = simMembers(crypto, nodes, 1);
  const { cluster } = members;
  const write = commandWriter(cluster, client, signerOf(clientName(0)));
  const [whole, sparse, pruned] = [createDisk(members), createDisk(members), createDisk(members)];
  for (let index = 1 as LogIndex, hash = cluster; index <= lastIndex; index++) {
    const command = write(Number(index) as RequestId, Buffer.from("ObserveAccounts"));
    const carried = {
      count: 1,
      starts: Uint32Array.of(0),
      ends: Uint32Array.of(command.length),
      terms: Float64Array.of(1),
    };
    const entries = entriesOf(sha256, command, carried, createCommandReader(cluster));
    if (entries === undefined) throw new Error("not a command");
    const append = chained(sha256, hash, index, entries);
    hash = append.hashes as Digest;
    const committed: Write = { append, commit: signedByAll(crypto, members, { term: 1 as Term, index, hash }) };
    for (const disk of [whole, pruned]) disk.write([committed]);
    sparse.write([index === lastIndex ? committed : { append }]);
    if (index === snapshotIndex) pruned.write([{ base: { index, hash } }]);
  }
  const state = new Uint8Array(2 * chunkBytesMax + 99).map((_, at) => at >> 13);
  new DataView(state.buffer).setBigUint64(0, BigInt(snapshotIndex));
  const manifest = manifestOf(state);
  const payload = reportPayload(snapshotIndex, rootOf(sha256, manifest));
  const certificate = [...members.validators.keys()].map((id) =>
    commandWriter(cluster, clientIdOf(id), signerOf(nodeName(id)))(1 as RequestId, payload),
  );
  const snapshot = { index: snapshotIndex, state, head: encodeSnapshotHead({ manifest, certificate }) };
  for (const disk of [whole, sparse, pruned]) disk.snapshots.push(snapshot);
  return { members, whole, sparse, pruned, snapshot };
}

/** `delayMs` replaces the usual time of an answer. */
export type Source = { readonly disk: Disk; readonly lie?: Lie | undefined; readonly delayMs?: number };

export type Race = {
  readonly schedule: Schedule;
  readonly state: CatchUp;
  readonly readers: ((question: Question) => void)[];
  readonly chunks: Uint8Array[];
  readonly notes: string[];
  /** Each commit index that the replica believed. */
  readonly known: Set<number | undefined>;
  requests: number;
  appliedIndex: LogIndex;
  installed: Uint8Array | undefined;
};

/** Runs until the replica has the whole log or a snapshot, or for a virtual minute. */
export function race({ members }: History, sources: readonly Source[], timeoutScale = 1): Race {
  const { hash, checks, origin } = members;
  const config = {
    hash,
    checks,
    client,
    peers: [],
    reportMs: 10_000,
    snapshotFormat,
    reportPayload,
    bounds: simBounds,
    timeoutScale,
  };
  const schedule = createSchedule();
  const run: Race = {
    schedule,
    state: createCatchUp(config),
    readers: [],
    chunks: [],
    notes: [],
    known: new Set(),
    requests: 0,
    appliedIndex: origin.index,
    installed: undefined,
  };
  run.readers.push(...sources.map((source, node) => startSource(run, node as NodeId, source)));
  let isOver = false;
  const tick = (): void => {
    const { appliedIndex } = run;
    handle(run, {
      kind: "tick",
      position: { committed: origin, inForce: members, appliedIndex, hasRoom: true, needsLearner: true },
    });
    run.known.add(run.state.knownIndex);
    isOver = appliedIndex === lastIndex || run.installed !== undefined || schedule.now() >= raceMsMax;
    schedule.after(50, tick);
  };
  tick();
  while (!isOver) schedule.step();
  return run;
}

function startSource(run: Race, node: NodeId, { disk, lie, delayMs = roundTripMs }: Source): Race["readers"][number] {
  const { schedule, state } = run;
  const { cluster } = state.config.checks;
  const sign = signerOf(nodeName(node));
  const falsified = (frame: Uint8Array): Uint8Array | undefined => {
    const [opened, victim] = [lie && open(frame, cluster), sessionOf(state)];
    if (lie === undefined || !opened?.ok || victim === undefined) return frame;
    const body = lie(opened.value.body, { crypto, disk, victim });
    return body && seal(sha256, body.$case, encodeSigned(cluster, node, body), sign);
  };
  const reply = (_: number, honest: Uint8Array): void =>
    schedule.after(delayMs, () => {
      const frame = falsified(honest);
      if (frame !== undefined) handle(run, { kind: "frame", node, frame });
    });
  return startReader({ ...schedule, cluster, self: node, disk, sign, reply });
}

function handle(run: Race, event: Event): void {
  for (const effect of catchUp(run.state, event, run.schedule.now())) carryOut(run, effect);
}

function carryOut(run: Race, effect: Effect): void {
  const soon = (event: Event): void => run.schedule.after(1, () => handle(run, event));
  if (effect.kind === "connect") for (const node of effect.nodes) soon({ kind: "opened", node });
  else if (effect.kind === "ask") {
    run.requests++;
    run.readers[effect.node]?.(questionOf(effect.body));
  } else if (effect.kind === "committed") run.appliedIndex = effect.certificate.index;
  else if (effect.kind === "openDownload") {
    const { index, length } = effect.manifest;
    soon({ kind: "downloadOpened", index, missing: [...Array(chunksOf(length)).keys()] });
  } else if (effect.kind === "storeChunk") {
    run.chunks[effect.chunk] = effect.content;
    soon({ kind: "chunkStored" });
  } else if (effect.kind === "install") run.installed = Buffer.concat(run.chunks);
  else if (effect.kind === "note") run.notes.push(effect.text);
}

function questionOf(body: Body): Question {
  const usual = { connection: 1, wait: 0 };
  if (body.$case === "logRequest") return { ...usual, ...body.value, about: "log" };
  if (body.$case === "configurationRequest") return { ...usual, ...body.value, about: "configuration" };
  if (body.$case === "snapshotRequest")
    return { ...usual, ...body.value, about: "snapshot", fromIndex: body.value.index };
  throw new Error(`${body.$case} is no question`);
}
