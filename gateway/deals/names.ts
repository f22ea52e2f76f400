/** The names that a deal's calls, limits and queries may use as `@name`. */
import type { NamedMember } from "../../hopper/json/member-names.ts";
import type { Host } from "./host.ts";

/** The cluster's members, as in public calls. A card adds its name only if no member has it. Empty if `input` has no `@`. */
export async function namesForInput({ folder, ledger }: Host, input: unknown): Promise<readonly NamedMember[]> {
  if (!JSON.stringify(input ?? "").includes("@")) return [];
  const all = [...(await ledger.members())];
  for (const { card } of [...folder.own(), ...folder.partners()]) {
    const names = [card.name, `${card.name}-gateway`];
    if (all.some(({ name }) => names.includes(name))) continue;
    all.push(...names.map((name) => ({ role: "party", name, principal: card.principal, former: [] })));
  }
  return all;
}
