/**
 * Passes on what nodes have signed about changes of the configuration. With it, callers that know the genesis can find the present members
 * without trust in this gateway.
 */

import { z } from "zod";
import { signerScopes } from "../callers/scopes.ts";
import type { Changes } from "../replica/changes.ts";
import { json, type Route, route } from "./route.ts";
import { base64 } from "./schemas.ts";

export function changesRoutes({ answers }: Changes): readonly Route[] {
  return [
    route({
      id: "listChanges",
      method: "GET",
      path: "/v1/changes",
      scope: signerScopes,
      summary: "What nodes have signed about changes of the cluster's members",
      about:
        "Proofs of all changes since the genesis. docs/clients/other-languages.md, Following the members, says how to check them.",
      answers: {
        200: {
          about: "Nodes' answers in base64.",
          schema: z.object({ answers: z.array(base64) }),
        },
      },
      handle: async () => json({ answers: (await answers()).map((frame) => Buffer.from(frame).toString("base64")) }),
    }),
  ];
}
