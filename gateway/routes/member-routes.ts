/** The members in force, with the principals that they are in contracts. */
import { z } from "zod";
import { principalOf } from "../../sdk/sign-call.ts";
import type { Configuration } from "../../wire/types.ts";
import { json, type Route, route } from "../http/route.ts";
import type { Replica } from "../replica/replica.ts";

const memberSchema = z.object({
  role: z.enum(["validator", "standby", "client", "admin"]),
  id: z.int(),
  name: z.string(),
  principal: z.string().describe('Its present key, as "key:HASH".'),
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
        return json({ index: configuration.index, members: membersOf(configuration) });
      },
    }),
  ];
}

function membersOf({ validators, standbys, clients, admins, retired }: Configuration): z.output<typeof memberSchema>[] {
  const groups = { validator: validators, standby: standbys, client: clients, admin: admins };
  const retiredOf = Map.groupBy(retired, ({ role, id }) => `${role} ${id}`);
  return memberSchema.shape.role.options.flatMap((role) =>
    groups[role].map(({ id, name, publicKey }) => {
      const old = retiredOf.get(`${role === "client" || role === "admin" ? role : "node"} ${id}`) ?? [];
      return {
        role,
        id,
        name,
        principal: principalOf(publicKey),
        former: old.map((one) => principalOf(one.publicKey)),
      };
    }),
  );
}
