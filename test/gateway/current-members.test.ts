/** Which reads make a gateway confirm the members, and how its wait for the validators ends. */
import { setImmediate as nextTurn } from "node:timers/promises";
import test from "ava";
import { type MemberSource, memberDoubts, requireCurrentMembers } from "../../gateway/current-members.ts";

/** Its client is closed, as while the gateway stops. */
const closed = {
  progress: () => ({}),
  askMembersIndex: () => Promise.reject(new Error("the client is closed")),
} as unknown as MemberSource;

test("a request that its caller has given up leaves no unhandled rejection when the client closes", async (t) => {
  t.is(await requireCurrentMembers(closed, AbortSignal.abort()), memberDoubts.unanswered);
  await nextTurn();
});
