// @ts-nocheck
/** Cases that random commands do not reach. Each throws if the paths differ. */
import { rulesOf } from "../../../hopper/ir/rules.ts";
import { publish } from "../keyed-ledger.ts";
import { applyBoth, createPaths, recordOf, shopCall, shopSource, startAhead } from "./both-paths.ts";

const sent = (command) => ({ client: 0, command });

function shopAfter(...calls) {
  const paths = createPaths();
  for (const command of [publish(shopSource(0)), ...calls]) applyBoth(paths, sent(command));
  startAhead(paths);
  return paths;
}

function tableOf({ helped }, name) {
  return [...helped.contracts.machine.tables.values()].find(({ shape }) => shape.name === name);
}

function runAndApply(paths, command) {
  return applyBoth(paths, sent(command), recordOf(paths, sent(command)));
}

const share = (n, d) => ({ raw: `\x81\xd8\x1e\x82${String.fromCharCode(n, d)}` });

export const rareCases: Record<string, () => void> = {
  "a half-written fraction does not make a client's unreduced one valid": () => {
    const paths = shopAfter(shopCall("keep", [1, share(1, 4)]));
    const { bytes } = tableOf(paths, "shares").pages.at(0).packed;
    bytes[bytes.length - 2] = 2;
    recordOf(paths, sent(shopCall("share", [1])));
    bytes[bytes.length - 2] = 1;
    runAndApply(paths, shopCall("keep", [1, share(2, 4)]));
  },
  "a record from before a change of the rules is not taken": () => {
    const paths = shopAfter(shopCall("note", ["a", "long".repeat(200), 1]));
    const step = sent(shopCall("read", ["a"]));
    const record = recordOf(paths, step);
    applyBoth(paths, { change: (machine) => machine.changeRules(rulesOf(6)) });
    applyBoth(paths, step, record);
  },
  "a page whose rows were all opened at once is no longer read": () => {
    const paths = shopAfter(shopCall("open", [1, 300]), shopCall("open", [2, 300]));
    const step = sent(shopCall("pay", [1, 2, 1]));
    const record = recordOf(paths, step);
    tableOf(paths, "accounts").sortedRows();
    applyBoth(paths, step);
    applyBoth(paths, step, record);
  },
  "a call that writes one row twice sees its own change": () => {
    const paths = shopAfter(shopCall("open", [1, 300]));
    runAndApply(paths, shopCall("pay", [1, 1, 5]));
  },
  "equal keys of two tables are two rows": () => {
    const paths = shopAfter(shopCall("open", [1, 300]), shopCall("keep", [1, share(1, 4)]));
    runAndApply(paths, shopCall("both", [1]));
  },
  "a call that cannot pay for a long key fails alike": () => {
    const name = "k".repeat(3000);
    const paths = shopAfter(shopCall("note", [name, "text", 1]));
    for (let gas = 1; gas < 3000; gas += 7) runAndApply(paths, shopCall("read", [name], gas));
  },
};
