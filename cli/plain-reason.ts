/** Explains those results of the demo's accounts that look like the error values of the original Juno, and refusals by the admins' limits. */
import { commandLine } from "../config/juno-command.ts";

const reasons: readonly (readonly [RegExp, string])[] = [
  [/"source balance is less than amount to be transfered"/, "an account that pays holds less than the amount"],
  [/"invalid account\(s\)/, "one of the accounts does not exist"],
];

/** Undefined if the text needs no explanation. */
export function plainReason(text: string): string | undefined {
  if (/^Fault QuotaExceeded(,|$)/.test(text))
    return `Nothing has changed: this client may add no more bytes to the state. See: ${commandLine("quota")}`;
  if (/^Fault NotPublisher(,|$)/.test(text))
    return `Only the cluster's publishers may publish a new path. Ask one of them, or see: ${commandLine("publishers", "--help")}`;
  if (!text.startsWith("Execution issue ")) return undefined;
  const reason = reasons.find(([pattern]) => pattern.test(text))?.[1];
  return reason === undefined ? undefined : `Nothing was transferred: ${reason}.`;
}
