/**
 * Versions of an application in changes and in questions. Each is named by its file's SHA-256, here in hex.
 *
 *   "juno/application"              the version in force
 *   "juno/application HASH NONCE"   the node that is asked tries this version on its state, once for each nonce
 */
import { bytesToHex } from "@noble/hashes/utils.js";
import { type Change, decodeChange } from "./change.ts";
import { changersFrom, standbyClientsFrom } from "./commanders.ts";
import { type Entries, payloadAt } from "./entries.ts";

export const versionQuestion = "juno/application";
export const trialQuestion: RegExp = /^juno\/application ([0-9a-f]{64}) [\w-]{1,64}$/;

/** The texts that answer a trial. The reason follows `failed`. */
export const trialAnswers = {
  passed: "passed",
  failed: "failed: ",
  missing: "missing",
  loading: "loading",
  forbidden: "forbidden",
} as const;

export function versionOf({ steps }: Change): string | undefined {
  for (const { step } of steps) if (step?.$case === "application") return bytesToHex(step.value);
  return undefined;
}

function isChanger(client: number): boolean {
  return client >= changersFrom && client < standbyClientsFrom;
}

/** The version that a command names, if it is such a change. */
export function versionIn(client: number, payload: Uint8Array): string | undefined {
  const change = isChanger(client) ? decodeChange(payload) : undefined;
  return change?.ok ? versionOf(change.value) : undefined;
}

export function versionAt(entries: Entries, row: number): string | undefined {
  const client = entries.clients[row] ?? 0;
  return isChanger(client) ? versionIn(client, payloadAt(entries, row)) : undefined;
}
