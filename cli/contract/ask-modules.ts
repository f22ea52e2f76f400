/** Asks the cluster for its published modules, for a verb that can go on without them. */

import { type PublishedModules, publishedModules } from "../../client/contracts/published-modules.ts";
import { openClient } from "../../client/open-client.ts";
import type { Context } from "../context.ts";
import type { ClientFlags } from "../with-client.ts";

/** The verb's own work follows, and reports a cluster that is down. */
const waitSecondsMax = 10;

/** Undefined if there is no client here, if the nodes do not answer in time, or if they are older than version 0.3. */
export async function askModules(
  context: Context,
  flags: ClientFlags,
  path?: string,
): Promise<PublishedModules | undefined> {
  const opened = await openClient(flags, context.process.env);
  if (!opened.ok) return undefined;
  await using client = opened.value.client;
  const signal = AbortSignal.timeout(Math.ceil(1000 * Math.min(flags.timeout || waitSecondsMax, waitSecondsMax)));
  return await publishedModules(client, { signal, ...(path === undefined ? {} : { path }) }).catch(() => undefined);
}
