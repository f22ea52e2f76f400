/** The names that a deal's calls, limits and queries may use as `@name`. */
import type { NamedMember } from "../../hopper/json/member-names.ts";
import type { Host } from "./host.ts";

/** This party and its partners, by the names on their cards, and then the cluster's other members. Empty if `input` has no `@`. */
export async function namesForInput({ folder, ledger }: Host, input: unknown): Promise<readonly NamedMember[]> {
  if (!JSON.stringify(input ?? "").includes("@")) return [];
  // The newest card of each party counts.
  const cards = [...folder.own(), ...folder.partners()].map(({ card }) => card).reverse();
  const names = new Map(cards.map(({ principal, name }) => [principal, name]));
  const parties = [...names].map(([principal, name]) => ({ role: "client", name, principal, former: [] }));
  // A partner chooses its own name. If another client has that name, both stay, and the name is refused as ambiguous.
  const isReplaced = ({ role, name, principal, former }: NamedMember): boolean =>
    parties.some(
      (party) => party.name === name && (role !== "client" || [principal, ...former].includes(party.principal)),
    );
  return [...parties, ...(await ledger.members()).filter((member) => !isReplaced(member))];
}
