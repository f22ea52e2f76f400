/** Sends a command for contracts until it is complete: an upgrade that converts many rows takes several commands. */

import type { JunoClient } from "../../client/client.ts";
import { type ShownOutcome, showReceipt } from "../../client/shown-outcome.ts";
import { decodeContractCommand, encodeContractCommand } from "../../state-machine/contract-command.ts";
import { isGivenUp, rowsLeft } from "../../state-machine/long-upgrade.ts";
import type { Context } from "../context.ts";
import { createProgress } from "../progress.ts";

/**
 * Returns the last outcome; an upgrade whose rows could not be converted is not ok. Rejects as `send` does. An interrupted upgrade
 * continues when its module is published again.
 */
export async function sendWhole(
  { process: { stderr } }: Context,
  client: JunoClient,
  payload: string | Uint8Array,
  signal: AbortSignal,
): Promise<ShownOutcome> {
  const progress = createProgress(stderr, "rows");
  try {
    let outcome = showReceipt(await client.send(payload, { signal }));
    if (client.hasApplication) return outcome;
    for (let left = rowsLeft(outcome); left !== undefined; left = rowsLeft(outcome)) {
      progress.update(left.turned, left.of);
      outcome = showReceipt(await client.send(publicationIn(payload), { signal }));
    }
    return isGivenUp(outcome) ? { ...outcome, ok: false } : outcome;
  } finally {
    progress.finish();
  }
}

/** The command that continues an upgrade. A signed command runs only once, so the plain publication in it is sent. */
function publicationIn(payload: string | Uint8Array): string | Uint8Array {
  const command = typeof payload === "string" ? undefined : decodeContractCommand(payload);
  return command?.kind === "signed" ? encodeContractCommand(command.inner) : payload;
}
