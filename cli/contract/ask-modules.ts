/** Asks the cluster for its published modules, within the verb's `--timeout`. */

import { bytesToHex } from "@noble/hashes/utils.js";
import type { JunoClient } from "../../client/client.ts";
import {
  type ModulesQuestion,
  type PublishedModules,
  publishedModules,
} from "../../client/contracts/published-modules.ts";
import { ConflictingChanges } from "../../client/job.ts";
import { openClient } from "../../client/open-client.ts";
import { commandLine } from "../../config/juno-command.ts";
import { sha256 } from "../../pools/sha256.ts";
import { contractsOffText } from "../../state-machine/application.ts";
import type { Context } from "../context.ts";
import { type ExitCode, exitCodes } from "../exit-codes.ts";
import { waitingFor } from "../waiting-notice.ts";
import { type ClientFlags, withinTimeout } from "../with-client.ts";

/** `ownKey` is the hash of the asking client's key, in hex. */
export type Listed = { readonly ok: true; readonly value: PublishedModules; readonly ownKey: string } | Unlisted;

/** There is no client here, or the nodes did not answer in time. */
export type Unlisted = { readonly ok: false; readonly reason: string; readonly code: ExitCode };

/** `briefMs` replaces the timeout for a verb that can do without the answer. It is given at `timeoutScale` 1. */
export async function askModules(
  context: Context,
  flags: ClientFlags,
  question: ModulesQuestion = {},
  briefMs?: number,
): Promise<Listed> {
  const opened = await openClient(flags, context.process.env);
  if (!opened.ok) return { ...opened, code: exitCodes.usage };
  await using client = opened.value.client;
  const timeout = briefMs === undefined ? flags.timeout : (briefMs * client.timeoutScale) / 1000;
  return await withinTimeout(context, { ...flags, timeout }, client, (signal) =>
    listModules(client, { signal, ...question }),
  );
}

/** The same with a client that is open. */
export async function listModules(
  client: JunoClient,
  options: Parameters<typeof publishedModules>[1] & { readonly signal: AbortSignal },
): Promise<Listed> {
  if (client.hasApplication) return { ok: false, reason: contractsOffText, code: exitCodes.usage };
  try {
    const value = await publishedModules(client, options);
    return { ok: true, value, ownKey: bytesToHex(sha256(client.publicKey())) };
  } catch (error) {
    if (error instanceof ConflictingChanges) return { ok: false, reason: error.message, code: exitCodes.verification };
    if (!options.signal.aborted) return { ok: false, reason: String(error), code: exitCodes.failed };
    return unanswered(client);
  }
}

export function unanswered(client: JunoClient): Unlisted {
  const why = waitingFor(client.status());
  const next = why.includes(" status") ? "" : `. Next: ${commandLine("status")}`;
  return { ok: false, reason: `no answer in time, and nothing was sent: ${why}${next}`, code: exitCodes.pending };
}
