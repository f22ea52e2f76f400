// @ts-nocheck
/** Running ahead takes no unbounded time or memory, and refused commands do not end it. */
import test from "ava";
import { encodeInt } from "../../../hopper/run/codec/canonical.ts";
import { nextPages } from "../../../state-machine/ahead/begin-ahead.ts";
import { keyOf, publish } from "../keyed-ledger.ts";
import { applyBoth, createPaths, recordOf, shopCall, shopSource, startAhead } from "./both-paths.ts";

const sent = (command) => ({ client: 0, command });

function shop() {
  const paths = createPaths();
  applyBoth(paths, sent(publish(shopSource(0))));
  return paths;
}

test("a row with a long fraction is left to the applier, which does not check it again", (t) => {
  const paths = shop();
  const share = (n) => ({ raw: `\x81\xd8\x1e\x82${encodeInt(n)}${encodeInt(n + 1n)}` });
  t.regex(applyBoth(paths, sent(shopCall("keep", [1, share(2n ** 4000n)], 5_000_000))), /^\(\)/);
  t.regex(applyBoth(paths, sent(shopCall("keep", [2, share(2n ** 64n)]))), /^\(\)/);
  startAhead(paths);
  t.is(recordOf(paths, sent(shopCall("share", [1]))), undefined);
  t.truthy(recordOf(paths, sent(shopCall("share", [2]))));
});

test("sharing ends before the dropped pages of a queue pile up", (t) => {
  const paths = shop();
  paths.helped.contracts.machine.home.openRows.pageRowsMax = 4;
  startAhead(paths);
  const { pages } = paths.ahead;
  for (let at = 0; at < 2000 && !pages.isWorn; at++) {
    applyBoth(paths, sent(shopCall("open", [at, 1])));
    applyBoth(paths, sent(shopCall("close", [Math.max(0, at - 20)])));
    nextPages(paths.ahead, 1000);
  }
  t.true(pages.isWorn);
  t.true(pages.byPage.size > 64 && pages.byPage.size < 120, `${pages.byPage.size} pages`);
});

test("a refused policy or publication leaves the revision as it is", (t) => {
  const paths = shop();
  const { contracts } = paths.helped;
  const { revision } = contracts;
  t.regex(applyBoth(paths, sent({ kind: "policy", who: keyOf("eve"), policy: keyOf("bank") })), /NotSigned/);
  t.regex(applyBoth(paths, sent(publish("module other\ncommand"))), /^Error/);
  t.is(contracts.revision, revision);
});
