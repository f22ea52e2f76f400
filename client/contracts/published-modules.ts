/** Gets the sources of published modules, and the rules in force, from f+1 validators. */
import type { ModuleListing } from "../../state-machine/module-listing.ts";
import type { PublishedSource } from "../../state-machine/recheck.ts";
import type { JunoClient } from "../client.ts";
import type { AskOptions } from "../queries.ts";
import { showOutcome } from "../shown-outcome.ts";

export type PublishedModules = Omit<ModuleListing, "next">;

/**
 * All versions of all modules in the order of their publication, or the newest one of `path` after all that it imports. Undefined if the
 * nodes are older than version 0.3. Rejects with the signal's reason.
 */
export async function publishedModules(
  client: Pick<JunoClient, "query">,
  { path, ...options }: AskOptions & { readonly path?: string },
): Promise<PublishedModules | undefined> {
  const modules: PublishedSource[] = [];
  for (let from = 0; ; ) {
    const answer = await client.query(`juno/modules ${from}${path === undefined ? "" : ` ${path}`}`, options);
    const { ok, text } = showOutcome(answer.outcome);
    if (!ok) return undefined;
    const page: ModuleListing = JSON.parse(text);
    modules.push(...page.modules);
    if (page.next === null) return { rules: page.rules, modules };
    from = page.next;
  }
}
