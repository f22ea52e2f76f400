/** Which reads make a gateway confirm the members, and how its wait for the validators ends. */
import { setImmediate as nextTurn } from "node:timers/promises";
import test from "ava";
import {
  type MemberSource,
  memberDoubts,
  requireCurrentMembers,
  withCurrentMembers,
} from "../../gateway/current-members.ts";
import { json, type RawCall, type ServedRoute } from "../../gateway/http/route.ts";

/** Its client is closed, as while the gateway stops. */
const closed = {
  progress: () => ({}),
  timeoutScale: 1,
  askMembersIndex: () => Promise.reject(new Error("the client is closed")),
} as unknown as MemberSource;

test("a request that its caller has given up leaves no unhandled rejection when the client closes", async (t) => {
  t.is(await requireCurrentMembers(closed, AbortSignal.abort()), memberDoubts.unanswered);
  await nextTurn();
});

test("a read is refused without the validators if a parameter has a name, however JSON spells it", async (t) => {
  const rows = { path: "/v1/tables/:table", handle: async () => json({}) } as unknown as ServedRoute;
  const isRefused = async (key: string): Promise<boolean> => {
    const call = { search: new URLSearchParams({ key }), signal: new AbortController().signal } as RawCall;
    return (await withCurrentMembers(rows, closed).handle(call)).status === 503;
  };
  for (const key of ["@north", '["@north"]', '["\\u0040north"]', '["@\\u006eorth"]']) t.true(await isRefused(key), key);
  for (const key of ["north", '["info@north.example"]']) t.false(await isRefused(key), key);
});
