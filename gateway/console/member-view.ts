/** The members of the cluster, and one member with its keys and its newest commands. */
import { type ComponentChild, h } from "preact";
import { useContext } from "preact/hooks";
import type { JsonValue } from "../../hopper/json/interface.ts";
import { nameOfPrincipal, organisationOf } from "../../hopper/json/member-names.ts";
import { hrefOf } from "./address.ts";
import type { Api, Member } from "./api.ts";
import { EntryList, useEntries } from "./entries.ts";
import { facts, failure, link, panel, table, type ViewProps } from "./parts.ts";
import { Members, Value } from "./values.ts";

const newestMax = 10;

export function MemberView({ api, address }: ViewProps): ComponentChild {
  const members = useContext(Members);
  const [, name] = address.path;
  if (name === undefined) return panel("Members", null, memberTable(members));
  const found = members.filter((one) => one.name === name || organisationOf(members, one.name) === name);
  if (found.length === 0) return panel("Member", null, failure(`No current member is called ${JSON.stringify(name)}.`));
  return found.map((member) => h(OneMember, { api, member }));
}

function memberTable(members: readonly Member[]): ComponentChild {
  const rows = members.map(({ name, role, principal }) => [
    link(hrefOf(["members", name]), name),
    role,
    h("code", { title: principal }, `${principal.slice(0, 16)}…`),
  ]);
  return table("Members", ["Name", "Role", "Key"], rows);
}

function OneMember({ api, member }: { readonly api: Api; readonly member: Member }): ComponentChild {
  const { name, role, id, principal, key = principal, former } = member;
  return panel(
    name,
    role === "client" && h("a", { class: "button", href: hrefOf(["log"], { by: name }) }, "All its commands"),
    facts([
      ["Role", `${role} ${id}`],
      ...(key === principal ? [] : [["Principal", h("code", null, principal)] as const]),
      ["Key", h("code", null, key)],
      ...former.map((old) => ["Former key", h("code", null, old)] as const),
    ]),
    role === "client" && [h("h3", null, "Newest commands"), h(Newest, { api, by: name })],
  );
}

function Newest({ api, by }: { readonly api: Api; readonly by: string }): ComponentChild {
  const { value: page, error } = useEntries(api, { by }, newestMax);
  return h(EntryList, { page, error });
}

/** Plain text for a principal that is neither a member nor an organisation. */
export function MemberLink({ principal }: { readonly principal: JsonValue }): ComponentChild {
  const member = nameOfPrincipal(useContext(Members), principal);
  const shown = h(Value, { value: principal });
  return member === undefined ? shown : link(hrefOf(["members", member.name]), shown);
}
