/**
 * Accounts of this node's time, in microseconds. Every cost of a frame is charged to the owner of the connection that
 * delivered it, never to a member that the frame names. A member in debt is not read, and TCP slows it down.
 *
 * Accounts have two incomes: a small part of the time that passes, and with each commit what it costs to deliver its
 * entries. So useful traffic pays for itself at any speed, and useless traffic is bounded.
 *
 * Some costs of a client are *waste*: failed checks, copies in a batch, and answers that it has had several times. Commits do not pay for those,
 * and all clients share one small allowance for them.
 * Source: docs/internals/requests.md, Accounts.
 */
import type { ClientId, NodeId } from "../../wire/types.ts";

export type Account = {
  readonly id: number;
  /** Below zero, its owner is in debt. */
  left: number;
  /** It is in `used`. */
  isUsed: boolean;
  /** A client's waste that time has not paid for yet. */
  wasted: number;
  /** Its waste is above its part of `wasteMax`. */
  isWasteful: boolean;
};

export type Accounts = {
  readonly byId: Map<number, Account>;
  /** All that are not full: income goes to these only, however many members there are. */
  used: Account[];
  /** All that have unpaid waste. */
  readonly wasting: Set<Account>;
};

/** Estimates in microseconds of one core. Bytes cost about twice their time, for the memory that they hold. */
export const costs = {
  /** Receiving and decoding: a frame, each signature or command in it, and each byte. */
  frame: 10,
  item: 2,
  byteRead: 0.004,
  /** Verifying: a signature alone, one in a batch, and each byte. */
  signature: 60,
  command: 13,
  byteVerified: 0.012,
  /** An invalid signature spoils its batch, which is then verified in parts. */
  failedCheck: 200,
  /** The search for it also checks its neighbours one by one. */
  failedBlock: 1000,
  /** Answering a repeated command: finding its result, each read of the file of results, and each byte sent. */
  repeat: 20,
  fileRead: 10,
  byteAnswered: 0.04,
} as const;

/**
 * The largest balance, and the largest debt. A node that was away gets all messages that its peers kept for it at once:
 * tens of thousands of votes, useless by then. A faulty member can use this up once, and has it again after a minute.
 */
export const balanceMax = 2_000_000;
/** Relayed commands may not use this part of a peer's balance, so that they never cost an honest peer its votes. */
export const voteReserve: number = balanceMax / 2;

/** Parts of one processor's time: for all peers together, at least for one, and for any other account. */
const ofAllPeers = 0.1;
export const ofOnePeerMin = 0.01;
const ofOthers = 0.03;

/** The waste that all clients together may cause at once: a twentieth of the shortest election timeout. */
export const wasteMax = 50_000;
/** However many others waste, a client may repeat some thirty small commands needlessly. */
export const wasteOfOneMin = 2000;
/** The part of one processor's time that pays for the waste of all clients. */
export const ofAllWaste = 0.02;

/** The cost of receiving and decoding frames. `items` counts the signatures and commands in them. */
export function costOfReading(frames: number, items: number, bytes: number): number {
  return frames * costs.frame + items * costs.item + bytes * costs.byteRead;
}

/** The cost of a small command that comes in a signed message of its own. */
export const deliveryCost: number = costs.frame + 2 * (costs.item + costs.command);

/** All connections that have not shown a valid signature share one account. */
export const strangersId = 0;

/**
 * Anyone can replay a member's messages, but not its greeting or HELLO, which names this node. So connections without
 * one have an account of their own, and an impostor never uses up that of the member.
 */
export function peerAccountId(node: NodeId, greeted: boolean): number {
  return -(2 * node + (greeted ? 2 : 1));
}

export function clientAccountId(client: ClientId, greeted: boolean): number {
  return 2 * client + (greeted ? 2 : 1);
}

export function isPeerAccount(id: number): boolean {
  return id < 0;
}

export function createAccounts(): Accounts {
  return { byId: new Map(), used: [], wasting: new Set() };
}

export function accountOf({ byId }: Accounts, id: number): Account {
  const known = byId.get(id);
  if (known !== undefined) return known;
  const account = { id, left: balanceMax, isUsed: false, wasted: 0, isWasteful: false };
  byId.set(id, account);
  return account;
}

export function charge({ used }: Accounts, account: Account, cost: number): void {
  account.left = Math.max(account.left - cost, -balanceMax);
  if (!account.isUsed) used.push(account);
  account.isUsed = true;
}

/** Counts a cost as waste too. For peers, whose connections carry votes, see noisy-peers.ts. */
export function chargeWaste(accounts: Accounts, account: Account, cost: number): void {
  if (!isPeerAccount(account.id)) setWasted(accounts, account, Math.min(account.wasted + cost, balanceMax));
}

function setWasted({ wasting }: Accounts, account: Account, wasted: number): void {
  if (wasted > 0) wasting.add(account);
  else wasting.delete(account);
  account.wasted = Math.max(wasted, 0);
  account.isWasteful = wasted > Math.max(wasteMax / wasting.size, wasteOfOneMin);
}

/** Waste shows only after the work is done, so a client that has caused some gets little work at a time. */
export function isSuspect({ wasted }: Account): boolean {
  return wasted > wasteOfOneMin;
}

/** True if the account's owner has to wait for income. */
export function isInDebt({ left, isWasteful }: Account): boolean {
  return left < 0 || isWasteful;
}

export function forgiveAll(accounts: Accounts, account: Account): void {
  account.left = balanceMax;
  setWasted(accounts, account, 0);
}

export function pay(account: Account, amount: number): void {
  account.left = Math.min(account.left + amount, balanceMax);
}

export function payForTime(accounts: Accounts, passedMs: number, peers: number): void {
  const ofOnePeer = Math.max(ofAllPeers / Math.max(peers, 1), ofOnePeerMin);
  for (const account of accounts.used) {
    pay(account, passedMs * 1000 * (isPeerAccount(account.id) ? ofOnePeer : ofOthers));
    account.isUsed = account.left < balanceMax;
  }
  accounts.used = accounts.used.filter(({ isUsed }) => isUsed);
  const forWaste = (passedMs * 1000 * ofAllWaste) / accounts.wasting.size;
  for (const account of accounts.wasting) setWasted(accounts, account, account.wasted - forWaste);
}

/** Any member may have delivered the committed entries, and honest ones repeat some. */
export function payForCommit({ used }: Accounts, entries: number, bytes: number): void {
  const amount = entries * deliveryCost + 2 * bytes * (costs.byteRead + costs.byteVerified);
  for (const account of used) if (account.id !== strangersId) pay(account, amount);
}
