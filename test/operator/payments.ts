/** Payments of 1 through the gateway, each repeated under its idempotency key until it is answered. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { eventually } from "../eventually.ts";
import type { Machines } from "./machines.ts";

/** Rejects if the gateway refuses it for good, or the machines are gone. */
export async function pay(machines: Machines, number: number): Promise<void> {
  await answerOf(machines, "/v1/commands?wait=5", payment(number));
}

export function payment(number: number): RequestInit {
  return { method: "POST", headers: { "Idempotency-Key": `payment-${number}` }, body: "AdjustAccount a 1%1" };
}

export async function balanceAtGateway(machines: Machines): Promise<number> {
  return Number.parseFloat(JSON.parse(await answerOf(machines, "/v1/accounts/a")).balance);
}

export function answerOf(machines: Machines, path: string, request: RequestInit = {}, expected = 200): Promise<string> {
  const ask = async (): Promise<string | undefined> => {
    assert(existsSync(machines.root));
    const response = await fetch(machines.gatewayUrl + path, request).catch(() => undefined);
    const text = await response?.text().catch(() => undefined);
    if (response === undefined || response.status === 202 || response.status === 503) return undefined;
    assert.equal(response.status, expected, `${path}: ${text}`);
    return text;
  };
  return eventually(`the gateway to answer ${path}`, ask);
}
