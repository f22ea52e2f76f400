/**
 * Versions of an application in changes and in questions. Each is named by its file's SHA-256, here in hex.
 *
 *   "juno/application"              the version in force
 *   "juno/application HASH NONCE"   the node that is asked tries this version on its state, once for each nonce
 *
 * If the nonce ends with `stepsWanted`, " FROM:TO" follows "passed" for each step.
 * ":CALL" follows a step that has drawn random numbers.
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

export const stepsWanted = "-steps";

/** Hashes of the snapshot that a migration has read, and of those that it has written. `random` names a call for random numbers. */
export type TriedStep = { readonly from: string; readonly to: string; readonly random?: string };

export function passedAnswer(steps: readonly TriedStep[]): string {
  return [
    trialAnswers.passed,
    ...steps.map(({ from, to, random }) => `${from}:${to}${random ? `:${random}` : ""}`),
  ].join(" ");
}

/** Undefined unless the trial has passed. The step from the present state comes first. */
export function stepsIn(answer: string): readonly TriedStep[] | undefined {
  const [word, ...steps] = answer.split(" ");
  if (word !== trialAnswers.passed) return undefined;
  return steps
    .map((step) => step.split(":"))
    .map(([from = "", to = "", random]) => ({ from, to, ...(random && { random }) }));
}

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

export function randomnessWarning(call: string): string {
  return `calls ${call}, which differs between nodes. The snapshots were equal; make sure that no result or state ever depends on it`;
}
