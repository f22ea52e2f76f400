/** Limits of a gateway's deals that are no part of the protocol; deals/limits.ts has those. */
import { stepBytesMax, stepLifeMs } from "../../deals/limits.ts";
import { dealBodyBytesMax } from "../limits.ts";

/** The JSON of a message between partners, without its byte strings. A proposal has less than a tenth of it. */
export const headerBytesMax: number = 256 * 1024;
export const messageBytesMax: number = stepBytesMax + headerBytesMax;
if (dealBodyBytesMax < (stepBytesMax * 4) / 3 + headerBytesMax)
  throw new Error("assert: a body can hold a step in base64");

/** A gateway opens half as many, so that its connections of an earlier process or certificate do not keep it out. */
export const partnerConnectionsMax = 16;
/** Connections that have not shown a partner's certificate. The oldest is closed for a new one. */
export const strangersMax = 64;
export const strangerMs = 5_000;
/** The wait for a partner's answer to a short message, at `timeoutScale` 1. */
export const partnerMs = 8_000;
export const slowBytesPerSecond: number = 256 * 1024;

/** A partner that needs longer for a message of this size counts as offline. */
export function transferMs(bytes: number, timeoutScale: number): number {
  return timeoutScale * (partnerMs + (1000 * Math.min(bytes, messageBytesMax)) / slowBytesPerSecond);
}

/** The share of the thread's time that one partner's refused proposals may take, and how much of it they may take at once. */
export const refusedShare = 0.1;
export const refusedBurstMs = 1_000;
/** How long a done step's answer waits for the partners to see it too, at `timeoutScale` 1. */
export const noticeMs = 1_000;

/** Requests of the gateway's own callers that have no end yet, for each set of parties. */
export const requestsMax = 256;
export const requestBytesMax: number = 16 * stepBytesMax;
/** The longest wait behind other steps of a deal. Half of a step's two minutes remain for its partners and the ledger. */
export const queueMs: number = stepLifeMs / 2;
export const disclosureBytesMax: number = 8 * stepBytesMax;

/** How often deals with pending steps are compared with the ledger. */
export const tickMs = 500;
/** The pause before the gateway asks again by itself for steps that no partner has sent, or declares an erasure again. */
export const retryMs = 30_000;

/** Private machines in memory. Another deal's machine starts from its snapshot, which is at most `snapshotSteps` old. */
export const machinesMax = 64;
export const snapshotSteps = 128;
