/**
 * The names that a deal's calls, limits and queries may use as `@name`.
 *
 * Rule  a deal keeps the meaning under which it was opened: members come first, except in deals stored by version 0.4
 * Rule  if the meaning is not known, a name that has two is refused
 */
import { positions } from "../../deals/items.ts";
import { decodeContract } from "../../deals/private-machine.ts";
import {
  type NamedMember,
  nameOfPrincipal,
  namesInJson,
  namesUsedIn,
  principalNamed,
} from "../../hopper/json/member-names.ts";
import { principalNotation } from "../../hopper/json/readable.ts";
import type { Call } from "../../sdk/types.ts";
import type { Host } from "./host.ts";
import { contentOf, hasCardNames } from "./store.ts";

type Names = {
  readonly names: readonly NamedMember[];
  /** Why a name of the input must not be used. */
  readonly flaw?: string | undefined;
  /** Why a name of the input may stand for a replaced key. It continues "the gateway". */
  readonly doubt?: string | undefined;
};
type Party = Pick<NamedMember, "name" | "principal">;

/** `input` is a query or a call. There are no names if it has no `@`. */
export async function namesForInput(
  { folder, ledger, store }: Host,
  deal: string | undefined,
  input: string | Omit<Call, "module"> | undefined,
): Promise<Names> {
  if (deal === undefined || input === undefined || !JSON.stringify(input).includes("@")) return { names: [] };
  const texts =
    typeof input === "string"
      ? [input]
      : [input.command, ...(input.expect ?? []).filter((limit) => typeof limit === "string")];
  const used = new Set([...texts.flatMap(namesUsedIn), ...namesInJson(input)]);
  const doubt = used.size > 0 ? await ledger.doubtAboutMembers(typeof input === "string" ? "read" : "step") : undefined;
  const members = await ledger.members();
  const cards = [...folder.own(), ...folder.partners()].map(({ card }) => card);
  const present = membersFirst(members, cards);
  if (decodeContract(contentOf(store, deal, positions.action))?.names === "members") return { names: present, doubt };
  const former = cardsFirst(present, cards);
  if (hasCardNames(store, deal)) return { names: former, doubt };
  const flaw = [...used].map((name) => twoMeanings(name, present, former)).find((text) => text !== undefined);
  return { names: present, doubt, flaw };
}

/** As in public calls. A card adds its name unless its party has that name as a member. If another member has it, the name is refused. */
function membersFirst(members: readonly NamedMember[], cards: readonly Party[]): readonly NamedMember[] {
  const all = [...members];
  for (const card of cards) {
    const names = [card.name, `${card.name}-gateway`];
    const isParty = ({ name, principal, former }: NamedMember): boolean =>
      [...names, `${card.name}-client`].includes(name) && [principal, ...former].includes(card.principal);
    if (all.some(isParty)) continue;
    all.push(...names.map((name) => ({ role: "card", name, principal: card.principal, former: [] })));
  }
  return all;
}

/** For deals stored by version 0.4: a card's name is its party, and the newest card of each party counts. */
function cardsFirst(members: readonly NamedMember[], cards: readonly Party[]): readonly NamedMember[] {
  const names = new Map(cards.toReversed().map(({ principal, name }) => [principal, name]));
  const parties = [...names].map(([principal, name]) => ({ role: "party", name, principal, former: [] }));
  // A partner chooses its own name. If another client has that name, both stay, and the name is refused as ambiguous.
  const isReplaced = ({ role, name, principal, former }: NamedMember): boolean =>
    parties.some(
      (party) => party.name === name && (role !== "client" || [principal, ...former].includes(party.principal)),
    );
  return [...parties, ...members.filter((member) => !isReplaced(member))];
}

/** Undefined if the name has only one. */
function twoMeanings(
  name: string,
  present: readonly NamedMember[],
  former: readonly NamedMember[],
): string | undefined {
  const member = principalNamed(present, name);
  const party = principalNamed(former, name);
  if (!member.ok || !party.ok || member.value === party.value || typeof party.value !== "string") return undefined;
  const naming = nameOfPrincipal(present, party.value);
  const ofParty =
    naming === undefined || naming.other !== undefined ? principalNotation(party.value) : `@${naming.name}`;
  const ofMember = principalNotation(member.value);
  return `@${name} has two meanings in a deal of this age; write ${ofParty} for the party, or ${ofMember} for the @${name} of public calls`;
}
