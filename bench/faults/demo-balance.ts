/** Checks the effect of the demo's load: each of its transfers adds 1 to Acct2. */
import { showOutcome } from "../../client/shown-outcome.ts";
import { demoPath } from "../../state-machine/demo/front.ts";
import { countText } from "../report/story-words.ts";
import { connectSpareClient } from "../testbed/spare-client.ts";
import type { Stage } from "./fault.ts";

const answerWithinMs = 60_000;

/** The balance of Acct2 at this log index or a later one, as f+1 validators report it. A query adds nothing to the log. */
export async function readBalance(cluster: Stage["cluster"], atLeast: number): Promise<number> {
  // A query uses no request number, so it can share the key of the load's first client.
  await using client = await connectSpareClient({ cluster, spare: 0 });
  const signal = AbortSignal.any([cluster.signal, AbortSignal.timeout(answerWithinMs)]);
  const { outcome } = await client.query(`${demoPath}\nget balances["Acct2"]`, { atLeast, signal });
  const { text } = showOutcome(outcome);
  const whole = /^(\d+)%1 /.exec(text)?.[1];
  if (whole === undefined) throw new Error(`the audit could not read the balance of Acct2: ${text}`);
  return Number(whole);
}

/** Returns the sentence for the story, or throws. */
export function checkGrowth(answered: number, growth: number): string {
  if (growth !== answered)
    throw new Error(
      `the audit found a wrong balance: ${answered} transfers of 1 were answered, but Acct2 grew by ${growth}`,
    );
  return `The balance of Acct2 grew by ${countText(growth)}, so each transfer took effect once.`;
}
