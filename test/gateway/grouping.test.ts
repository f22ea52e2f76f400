import test from "ava";
import { addLatency, busyCommandsMin, createGrouping, joinGroup } from "../../gateway/commands/grouping.ts";

test("only the requests of a busy gateway wait, together and in their order", async (t) => {
  const grouping = createGrouping();
  t.is(joinGroup(grouping, 1000), undefined, "commands take no time");
  for (let i = 0; i < 100; i++) addLatency(grouping, 12);
  t.is(joinGroup(grouping, busyCommandsMin - 1), undefined);
  const group = joinGroup(grouping, busyCommandsMin);
  t.truthy(group);
  t.is(joinGroup(grouping, 0), group);
  await group;
  t.is(joinGroup(grouping, 0), undefined);
});
