/** The members in force, with the principals that they are in contracts. */
import { z } from "zod";
import { memberRoles, namedMembersOf } from "../../sdk/named-members.ts";
import { json, type Route, route } from "../http/route.ts";
import type { Replica } from "../replica/replica.ts";

const memberSchema = z.object({
  role: z.enum(memberRoles),
  id: z.int(),
  name: z.string(),
  principal: z.string().describe('Its current key, as "key:HASH".'),
  former: z.array(z.string()).describe("Its keys that were replaced."),
});

export function memberRoutes({ newest }: Pick<Replica, "newest">): readonly Route[] {
  return [
    route({
      id: "listMembers",
      method: "GET",
      path: "/v1/members",
      scope: ["read"],
      summary: "The members in force, by name and principal",
      answers: {
        200: {
          about: "Those of the change at `index`.",
          schema: z.object({ index: z.int(), members: z.array(memberSchema) }),
        },
      },
      handle: async () => {
        const { configuration } = newest();
        return json({ index: configuration.index, members: namedMembersOf(configuration) });
      },
    }),
  ];
}
