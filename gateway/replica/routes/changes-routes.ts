/**
 * Passes on what nodes have signed about changes of the configuration. With it, callers that know the genesis can find the present members
 * without trust in this gateway.
 */

import { z } from "zod";
import { signerScopes } from "../../callers/scopes.ts";
import { problem } from "../../http/problems.ts";
import { json, type Route, route } from "../../http/route.ts";
import { atLeastParameter, base64 } from "../../http/schemas.ts";
import { atLeastMs } from "../../limits.ts";
import type { Changes } from "../changes.ts";
import { type Freshness, waitForReplica } from "../fresh-reads.ts";
import { behind } from "../progress.ts";

export function changesRoutes(replica: Freshness & { readonly changes: Changes }): readonly Route[] {
  return [
    route({
      id: "listChanges",
      method: "GET",
      path: "/v1/changes",
      scope: signerScopes,
      summary: "Signed proofs of the cluster's membership changes",
      about:
        "Proofs of all changes since the genesis. docs/clients/other-languages.md, Following the members, says how to check them.",
      query: { atLeast: atLeastParameter() },
      answers: {
        200: {
          about: "Nodes' answers in base64.",
          schema: z.object({ answers: z.array(base64) }),
        },
      },
      handle: async ({ query, signal }) => {
        const hasEntry = (): boolean => replica.results.last >= query.atLeast;
        if (!(await waitForReplica(replica, hasEntry, atLeastMs, signal))) return behind(replica.progress());
        const answers = await replica.changes.answers();
        return answers.ok ? json({ answers: answers.value }) : problem("no-quorum", answers.reason);
      },
    }),
  ];
}
