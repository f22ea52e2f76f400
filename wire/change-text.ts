/** Writes a logged change of the configuration for people. Audits, gateways and receipts all use these words. */
import { bytesToHex } from "@noble/hashes/utils.js";
import { decodeChange, type Step } from "./change.ts";
import { changersFrom, standbyClientsFrom, validatorClientsFrom } from "./commanders.ts";

/** Undefined for a command of the state machine. */
export function changeText(client: number, payload: Uint8Array): string | undefined {
  if (client < changersFrom || client >= validatorClientsFrom) return undefined;
  if (client >= standbyClientsFrom) return `node ${client - standbyClientsFrom} is ready`;
  const change = decodeChange(payload);
  return change.ok
    ? change.value.steps.flatMap(({ step }) => (step === undefined ? [] : stepText(step))).join("; ")
    : change.reason;
}

export function stepText(step: Step): string {
  switch (step.$case) {
    case "put":
      return `put ${step.value.role} ${step.value.member?.id} "${step.value.member?.name}"`;
    case "remove":
      return `remove ${step.value.role} ${step.value.id}`;
    case "join": {
      const { join, leave } = step.value;
      if (join.length === 0) return "join nobody";
      return `join ${join.join(", ")}${leave.length === 0 ? "" : `, leave ${leave.join(", ")}`}`;
    }
    case "threshold":
      return `threshold ${step.value}`;
    case "readOnly":
      return step.value === "" ? "read-only off" : `read-only on: ${step.value}`;
    case "application":
      return `application ${bytesToHex(step.value)}`;
    case "rules":
      return `rules ${step.value}`;
  }
}
