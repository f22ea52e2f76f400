/** Bounds on the terms that real nodes need. On a busy machine further terms fail, so only the simulator's are in the gate. */
import test from "ava";
import { measureStalls, shim } from "../chaos/stalled-disks.ts";
import { bringHubToLead, nodes } from "../e2e/broken-links.ts";

const withShim = shim === undefined ? test.serial.skip : test.serial;

// Each failed term would double the wait after the stall.
withShim("terms do not go on while two or four nodes wait for their disks (needs Linux and cc)", async (t) => {
  for await (const { count, terms } of measureStalls([2, 4].map((count) => ({ count, seconds: 14 })))) {
    // The cluster may have been changing its leader when the stall began.
    t.true(terms <= 2, `${count} stalled: ${terms} terms`);
  }
});

test.serial("next to a broken link and a liar, the hub leads by its second turn", async (t) => {
  // The hub has rank 0 once in n terms.
  t.true((await bringHubToLead(t)) <= 2 * nodes.length);
});
