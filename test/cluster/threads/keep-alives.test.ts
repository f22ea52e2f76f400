import { mock } from "node:test";
import test from "ava";
import {
  beginKeepAlives,
  createKeepAlives,
  endKeepAlives,
  markRead,
  markWritten,
} from "../../../cluster/threads/receiver/keep-alives.ts";
import fc from "../../properties.ts";

const withinMs = 20;
const actions = { beginKeepAlives, endKeepAlives, markRead, markWritten };
const step = fc.record({
  action: fc.constantFrom("beginKeepAlives", "endKeepAlives", "markRead", "markRead", "markRead", "markWritten"),
  connection: fc.nat(2),
  pauseMs: fc.nat(withinMs),
});

test("a connection that has asked gets a keep-alive for each silence, neither early nor late, and no other does", async (t) => {
  let sent = 0;
  const property = fc.property(fc.array(step, { minLength: 30, maxLength: 60 }), (steps) => {
    using timers = mock.timers;
    timers.enable({ apis: ["setTimeout"] });
    let now = 0;
    const asked = new Set();
    const unansweredSince = new Map();
    const keepAlives = createKeepAlives(withinMs, (connection) => {
      sent++;
      if (!(now - unansweredSince.get(connection) >= withinMs / 2)) throw new Error("a needless keep-alive");
      unansweredSince.delete(connection);
    });
    for (const { action, connection, pauseMs } of steps) {
      actions[action](keepAlives, connection);
      if (action === "beginKeepAlives") asked.add(connection);
      if (action === "endKeepAlives") asked.delete(connection);
      if (action === "markWritten" || !asked.has(connection)) unansweredSince.delete(connection);
      else if (!unansweredSince.has(connection)) unansweredSince.set(connection, now);
      for (let ms = 0; ms < pauseMs; ms++) {
        now++;
        timers.tick(1);
        if (unansweredSince.values().some((since) => now - since >= withinMs)) throw new Error("a missing keep-alive");
      }
    }
    now += withinMs;
    timers.tick(withinMs / 2);
    timers.tick(withinMs / 2);
    return keepAlives.timer === undefined;
  });
  await fc.assert(property);
  t.true(sent > 100);
});
