/** Gets the sources of published modules, and the rules in force, from f+1 validators. */
import type { ListedModule, ModuleListing } from "../../state-machine/module-listing.ts";
import type { JunoClient } from "../client.ts";
import type { QueryOptions } from "../queries.ts";
import { showOutcome } from "../shown-outcome.ts";

export type PublishedModules = Omit<ModuleListing, "next">;

/** Which modules are wanted. With `isCurrent`, the answer misses no publication that anyone has a result for. */
export type ModulesQuestion = Pick<QueryOptions, "isCurrent"> & { readonly path?: string; readonly start?: number };

export type AskModules = (question: ModulesQuestion) => Promise<PublishedModules>;

/**
 * All versions of all modules in the order of their publication, from the position `start` on, or the newest one of `path` after all that
 * it imports. Rejects with the signal's reason, or if the cluster runs no contracts.
 */
export async function publishedModules(
  client: Pick<JunoClient, "query">,
  { path, start = 0, ...options }: QueryOptions & ModulesQuestion,
): Promise<PublishedModules> {
  const modules: ListedModule[] = [];
  for (let from = start; ;) {
    const answer = await client.query(`juno/modules ${from}${path === undefined ? "" : ` ${path}`}`, options);
    const { ok, text } = showOutcome(answer.outcome);
    if (!ok) throw new Error(text);
    const page: ModuleListing = JSON.parse(text);
    modules.push(...page.modules);
    if (page.next === null) return { rules: page.rules, modules, ...(page.underWay && { underWay: page.underWay }) };
    from = page.next;
  }
}
