/** The members in force, with the principals that they are in contracts. */
import { z } from "zod";
import { isRemoved } from "../../hopper/json/member-names.ts";
import { memberRoles, namedMembersOf, removedRoles } from "../../sdk/named-members.ts";
import { json, type Route, route } from "../http/route.ts";
import { staleParameter } from "../http/schemas.ts";
import type { Replica } from "../replica/replica.ts";

const memberSchema = z.object({
  role: z.enum(memberRoles),
  id: z.int(),
  name: z.string(),
  principal: z.string().describe('What its name stands for, as "key:HASH". Only a stolen key changes it.'),
  key: z.string().describe('Its present key, as "key:HASH". It signs for `principal`.'),
  former: z.array(z.string()).describe("Its keys that were replaced."),
  publicKeys: z.array(z.string()).describe("Those of `former` and `key`, in hex. They are not principals."),
});

const removedSchema = memberSchema
  .extend({ role: z.enum(removedRoles) })
  .describe("A removed client or admin. Its name is refused, and its keys sign nothing.");

export function memberRoutes({ newest }: Pick<Replica, "newest">): readonly Route[] {
  return [
    route({
      id: "listMembers",
      method: "GET",
      path: "/v1/members",
      scope: ["read"],
      summary: "The members in force, by name and principal",
      query: { stale: staleParameter() },
      answers: {
        200: {
          about: "Those of the change at `index`.",
          schema: z.object({ index: z.int(), members: z.array(memberSchema), removed: z.array(removedSchema) }),
        },
      },
      handle: async () => {
        const { configuration } = newest();
        const listed = namedMembersOf(configuration);
        const members = listed.filter((member) => !isRemoved(member));
        return json({ index: configuration.index, members, removed: listed.filter(isRemoved) });
      },
    }),
  ];
}
