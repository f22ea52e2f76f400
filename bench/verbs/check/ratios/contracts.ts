/** Ratios of std/money on a cluster: calls in the client, transfers and queries in the nodes, and end users' signatures. */
import type { ContractCall } from "../../../../client/contracts/encode-call.ts";
import { floodCommand } from "../../../../client/flood.ts";
import { ledgerOf } from "../../../../client/ledger.ts";
import { readGenesisFile } from "../../../../config/files/genesis-file.ts";
import { loadEngine } from "../../../../pools/engine.ts";
import { generateKeyPair } from "../../../../pools/public-key.ts";
import { at } from "../../../data/at.ts";
import { mustHave } from "../../../data/must-have.ts";
import type { Session } from "../../../experiment/session.ts";
import { keepOpen, type Load } from "../../../load/keep-open.ts";
import {
  type Accounts,
  balanceExpression,
  moneyPath,
  ownerOf,
  payloadOf,
  signedPayloadOf,
  transferCall,
  writtenTransferCall,
} from "../../../load/money-accounts.ts";
import type { Random } from "../../../load/random.ts";
import {
  openDemoAccounts,
  openMoneyAccounts,
  type Sender,
  sendPayloads,
  standardAccounts,
} from "../../../load/workloads.ts";
import { type BenchCluster, startBenchCluster } from "../../../testbed/bench-cluster.ts";
import { readThreadTimes, threadsObstacle } from "../../../testbed/thread-times.ts";
import { inTurn, over, type RatioGroup, type RatioSizes } from "./group.ts";

const nodes = 4;
const singles: Load = { open: 256, perMessage: 1 };
const batches: Load = { open: 4, perMessage: 1000 };
const queriesAtOnce = 50;
/** Each signs in turn, so a key rarely comes twice in a batch. */
const endUsers = 2000;

type Bank = { readonly cluster: BenchCluster; readonly sender: Sender; readonly accounts: Accounts };

/** Opens the demo's accounts, and `count` of std/money for the first client and the other owners. */
export async function openBank(cluster: BenchCluster, count: number, others: readonly string[] = []): Promise<Bank> {
  const sender = at(await cluster.senders(1), 0);
  const accounts = { owners: [sender.owner, ...others], count };
  await openDemoAccounts(sender.client, cluster.signal);
  await openMoneyAccounts(sender.client, accounts, cluster);
  return { cluster, sender, accounts };
}

/** The microseconds that `readUs` counts for each command of a load. */
export async function usPerCommand(
  readUs: () => number | Promise<number>,
  send: (commands: number) => Promise<unknown>,
  { load, count, signal }: { readonly load: Load; readonly count: number; readonly signal: AbortSignal },
): Promise<number> {
  const before = await readUs();
  const { commands } = await keepOpen(load, count, async (size) => void (await send(size)), signal);
  return ((await readUs()) - before) / commands;
}

/** Measures the demo's transfer and a call in each notation by `usOf`; returns both calls over the transfer. */
export async function callRatios(
  usOf: (next: () => string | ContractCall) => Promise<number>,
  { accounts, owner }: { readonly accounts: Accounts; readonly owner: number },
  unit: string,
  sizes: RatioSizes,
  session: Session,
): Promise<number[][]> {
  const sides = {
    demo: () => usOf(() => floodCommand),
    values: () => usOf(() => transferCall(accounts, owner, session.random)),
    written: () => usOf(() => writtenTransferCall(accounts, owner, session.random)),
  };
  const us = await inTurn(sides, unit, sizes, session);
  return [over(us("values"), us("demo")), over(us("written"), us("demo"))];
}

export const libraryRatios: RatioGroup = {
  names: ["library's time, call with values / demo", "library's time, written call / demo"],
  measure: async (session, sizes) => {
    const { engine, signal } = session;
    await using cluster = await startBenchCluster({ set: session.set, nodes: sizes.libraryNodes, engine, signal });
    const { sender, accounts } = await openBank(cluster, 1000);
    const ledger = ledgerOf(sender.client);
    const flood = { load: singles, count: sizes.commands / 2, signal: cluster.signal };
    const usOf = (next: () => string | ContractCall) => usPerCommand(ownUs, () => ledger.send(next()), flood);
    return await callRatios(usOf, { accounts, owner: 0 }, "µs of the client", sizes, session);
  },
};

export const moneyRatios: RatioGroup = {
  names: ["nodes' time, std/money among 100,000 accounts / demo"],
  measure: async (session, sizes) => {
    await using cluster = await startBenchCluster({
      set: session.set,
      nodes,
      engine: session.engine,
      signal: session.signal,
    });
    const { sender, accounts } = await openBank(cluster, standardAccounts);
    const flood = { load: batches, count: sizes.commands, signal: cluster.signal };
    const usOf = (next: () => Uint8Array) => () =>
      usPerCommand(nodesUs(cluster), (length) => sendPayloads(sender.client, Array.from({ length }, next)), flood);
    const demo = new TextEncoder().encode(floodCommand);
    const sides = { money: usOf(() => payloadOf(transferCall(accounts, 0, session.random))), demo: usOf(() => demo) };
    // The contract has far more code for V8 to compile than the demo: a node needs some 40,000 commands.
    const longer = { runs: 3 * sizes.runs, warmUps: 3 * sizes.warmUps };
    const us = await inTurn(sides, "µs of all nodes", longer, session);
    return [over(us("money"), us("demo"))];
  },
};

export const queryRatios: RatioGroup = {
  names: ["nodes' time, query of a new account / repeated query", "50 queries at once / in turn"],
  measure: async (session, sizes) => {
    await using cluster = await startBenchCluster({
      set: session.set,
      nodes,
      engine: session.engine,
      signal: session.signal,
    });
    const count = Math.ceil(sizes.commands / 10);
    const { sender, accounts } = await openBank(cluster, 1 + count * (sizes.warmUps + sizes.runs));
    const { signal } = cluster;
    const ledger = ledgerOf(sender.client);
    const ask = async (account: number): Promise<void> => {
      const { ok, text } = await ledger.query(moneyPath, balanceExpression(accounts, account));
      if (!ok) throw new Error(`a query was refused: ${text}`);
    };
    let last = 0;
    const usOf = (next: () => number) => () =>
      usPerCommand(nodesUs(cluster), () => ask(next()), { load: { open: 8, perMessage: 1 }, count, signal });
    const us = await inTurn({ new: usOf(() => ++last), repeated: usOf(() => 0) }, "µs of all nodes", sizes, session);
    const msOf = (open: number) => async () => {
      const { commandsPerSecond } = await keepOpen({ open, perMessage: 1 }, queriesAtOnce, () => ask(0), signal);
      return (queriesAtOnce * 1000) / commandsPerSecond;
    };
    const sides = { "at once": msOf(queriesAtOnce), "in turn": msOf(1) };
    // Each takes milliseconds, so more runs cost little and steady the median.
    const ms = await inTurn(sides, "ms for 50 queries", { ...sizes, runs: 5 * sizes.runs }, session);
    return [over(us("new"), us("repeated")), over(ms("at once"), ms("in turn"))];
  },
};

export const signedRatios: RatioGroup = {
  names: ["applier's time, call with an end user's signature / plain call"],
  obstacle: threadsObstacle,
  measure: async (session, sizes) => {
    const { engine, signal, random } = session;
    await using cluster = await startBenchCluster({ set: session.set, nodes, engine, signal, layout: "spread" });
    const count = Math.ceil(sizes.commands / 2);
    const users = Array.from({ length: Math.min(endUsers, count) }, generateKeyPair);
    const owners = users.map(({ publicKey }) => ownerOf(publicKey));
    // Both sides pay from and to random ones of as many accounts, so they differ only in signatures and keys.
    const { sender, accounts } = await openBank(cluster, standardAccounts / 2, owners);
    const own = { owners: [sender.owner], count: accounts.count };
    await openMoneyAccounts(sender.client, own, cluster);
    const { pids } = cluster;
    const appliersUs = () => pids.reduce((sum, pid) => sum + readThreadTimes(pid).applier, 0) / nodes;
    const flood = { load: { open: 4, perMessage: Math.min(500, count) }, count, signal: cluster.signal };
    const usOf = (next: () => Uint8Array) => () =>
      usPerCommand(appliersUs, (length) => sendPayloads(sender.client, Array.from({ length }, next)), flood);
    const sides = {
      signed: usOf(await signedTransfers({ cluster, sender, accounts }, users, random)),
      plain: usOf(() => payloadOf(transferCall(own, 0, random))),
    };
    // Each run has half of the usual commands.
    const us = await inTurn(sides, "µs of an applier", { runs: 2 * sizes.runs, warmUps: 4 * sizes.warmUps }, session);
    return [over(us("signed"), us("plain"))];
  },
};

/** Returns a function that gives a transfer of the next user. */
async function signedTransfers(
  { cluster, accounts }: Bank,
  users: readonly ReturnType<typeof generateKeyPair>[],
  random: Random,
): Promise<() => Uint8Array> {
  const { clusterId } = mustHave(readGenesisFile(cluster.layout.genesis));
  const engine = await loadEngine("simd");
  let number = 0;
  return () => {
    const user = number++ % users.length;
    return signedPayloadOf(transferCall(accounts, 1 + user, random), {
      engine,
      clusterId,
      key: at(users, user),
      number,
    });
  };
}

function ownUs(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

function nodesUs({ cpuMs }: BenchCluster): () => Promise<number> {
  return async () => (await cpuMs()) * 1000;
}
