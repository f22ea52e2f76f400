/** Decoding stored values changes no outcome. test/speed/stored-prices.test.ts measures its time. */
import test from "ava";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { isLongForm, searchSeed } from "../../search-size.ts";
import { decodings } from "./decoded-values.ts";
import { apply, ask, pack, startHost, withGas } from "./host.ts";

/** The short form runs one case in so many, and those without a kind of value. */
const oneIn = isLongForm || process.env.JUNO_COSTLY === "all" ? 1 : 19;

for (const [number, { description, publication, fill, calls }] of decodings().entries()) {
  if ((number + searchSeed) % oneIn !== 0 && /^\d/.test(description)) continue;
  test(`decoding ${description}`, (t) => {
    const open = startHost({ rules: newestRules, validators: 1 });
    const packed = startHost({ rules: newestRules, validators: 1, openRowsMax: 0 });
    for (const host of [open, packed]) t.regex(apply(host, publication).text, /^Published/);
    for (const [name, whole] of Object.entries(calls(open))) {
      const succeeds = name.endsWith("!");
      for (const entry of [whole, withGas(whole, 1000)]) {
        for (const host of [open, packed]) t.regex(apply(host, fill).text, /^\(\) for/);
        pack(packed);
        const outcome = apply(packed, entry);
        t.deepEqual(outcome, apply(open, entry));
        if (entry === whole) t.regex(outcome.text, succeeds ? /^(?!Fault|Error)/ : /^Fault Done/);
      }
    }
    for (const host of [open, packed]) apply(host, fill);
    pack(packed);
    t.is(ask(packed, "a", "size(scan t limit 9)"), ask(open, "a", "size(scan t limit 9)"));
  });
}
