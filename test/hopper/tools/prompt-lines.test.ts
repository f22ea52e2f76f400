import { fileURLToPath } from "node:url";
import test from "ava";
import { principalsOf } from "../../../cli/hopper/signers.ts";
import { checkSource } from "../../../client/contracts/known-modules.ts";
import { readWrittenExpectation } from "../../../client/contracts/written-call.ts";
import { readSource } from "../../../client/find-source.ts";
import { completeLine, promptWords } from "../../../hopper/tools/complete.ts";
import { runLine } from "../../../hopper/tools/run-line.ts";
import { startSession } from "../../../hopper/tools/session.ts";
import { wantsMore } from "../../../hopper/tools/whole-line.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { readCall } from "../../client/read-call.ts";
import { accepted } from "../../cluster/reason-of.ts";
import { coinSource, escrowSource } from "../check/modules.ts";

// Input at the prompt: whole lines, signers, completion.

for (const [typed, more] of [
  ["1 + 2", false],
  ["f(1,", true],
  ["f(1,\n2)", false],
  ["let x =", true],
  ["command f () =", true],
  ['"(" ++ ")"', false],
  ['"((', false],
  ["a -- (", false],
  ["match x { 1 =>", true],
  [")", false],
  ["1 +", true],
] as const) {
  test(`${JSON.stringify(typed)} ${more ? "wants more" : "is whole"}`, (t) => {
    t.is(wantsMore(typed), more);
  });
}

test("signers are names or expressions, parted by commas", (t) => {
  t.deepEqual(principalsOf("alice, bob"), ['key("alice")', 'key("bob")']);
  t.deepEqual(principalsOf('atLeast(1, [key("a,b"), key("c")]), dora'), [
    'atLeast(1, [key("a,b"), key("c")])',
    'key("dora")',
  ]);
  t.deepEqual(principalsOf(" "), []);
});

test("Tab completes commands, names, tables and words of the prompt", (t) => {
  const coin = { file: "coin.hop", text: coinSource };
  const find = (path: string) => (path === "std/coin" ? coin : undefined);
  const session = startSession({ sha256, find }, { file: "escrow.hop", text: escrowSource });
  if ("refused" in session) throw new Error(session.refused);
  runLine(session, 'let arbiter = key("arbiter")');
  t.deepEqual(completeLine(session, "sett"), [["settle"], "sett"]);
  t.deepEqual(completeLine(session, "as key(arb"), [["arbiter"], "arb"]);
  t.deepEqual(completeLine(session, "call coin.iss"), [["coin.issue"], "coin.iss"]);
  t.deepEqual(completeLine(session, "get ope"), [["open"], "ope"]);
  t.deepEqual(completeLine(session, "x + roundH"), [["roundHalfEven"], "roundH"]);
  t.deepEqual(completeLine(session, ":un"), [[":undo"], ":un"]);
  t.deepEqual(completeLine(session, "f("), [[], ""]);
  t.is(completeLine(session, ":")[0].length, Object.keys(promptWords).length);
});

// Turns a call as people write it into a contract command, and finds the imports of its module.

const escrow = { file: fileURLToPath(new URL("../../../hopper/demo/escrow.hop", import.meta.url)), text: escrowSource };

const coin = { file: "coin.hop", text: coinSource };

test("arguments are evaluated and encoded, for the module's own commands and imported ones", (t) => {
  const own = readCall(escrow, [], 'settle(id(0x"01"), Refund)', 500);
  t.deepEqual(own.ok ? own.value : own.reason, {
    kind: "call",
    module: "demo/escrow",
    command: "settle",
    args: ["\x41\x01", "\x81\x01"],
    gasLimit: 500,
    expect: [],
  });
  const used = readCall(escrow, [], 'coin.issue(Unit(key("consortium"), "USD"), main(key("consortium")), 3)', 500);
  if (!used.ok || used.value.kind !== "call") throw new Error("not read");
  t.deepEqual([used.value.module, used.value.command, used.value.args[2]], ["std/coin", "issue", "\x03"]);
});

test("errors in a call are reported with their position", (t) => {
  for (const [call, reason] of [
    ["settle(1)", /^call:1:1: error: settle takes 2 arguments.*\n1 \| settle\(1\)\n/],
    ['settle(id(0x"01"), Refund', /^call:1:26: error: the call ends too soon/],
    ["nothing()", /a call names a command of its module, or of one that it imports/],
    ['settle(id(0x"01"), Release) expect ok\n  call expire(id(0x"01"))', /not a single call/],
    ["coin.retire(Unit(key(1), 2), main(3), 1 - 2)", /error: this is a Nat/],
    ['fund(id(0x"01"), self, self, self, 1, 1 - 2, now)', /error: /],
  ] as const) {
    const read = readCall(escrow, [], call, 500);
    t.regex(read.ok ? "" : read.reason, reason);
  }
  const failing = readCall(
    escrow,
    [],
    'coin.issue(Unit(key("consortium"), "USD"), main(key("consortium")), 1 - 2)',
    500,
  );
  t.deepEqual(failing, { ok: false, reason: "an argument fails with Negative" });
});

test("an expectation is about the module's own table unless it names another", (t) => {
  const [named, own] = ["std/coin.", ""].map((path) =>
    readWrittenExpectation(
      accepted(checkSource(coin)),
      `${path}purse[Unit(key("consortium"), "USD"), main(key("consortium"))] >= -30`,
      10_000,
    ),
  );
  t.true(named?.ok && named.value.table === "std/coin.purse" && named.value.least === -30);
  t.deepEqual(own, named);
  const none = readWrittenExpectation(accepted(checkSource(coin)), "-30 <= purse", 10_000);
  t.regex(none.ok ? "" : none.reason, /an expectation is TABLE\[UNIT, ACCOUNT\] >= LEAST/);
});

test("standard modules are found by their paths", (t) => {
  const read = readSource("std/coin");
  t.is(read.ok ? read.value.text : read.reason, coinSource);
  t.deepEqual(readSource("std/none"), {
    ok: false,
    reason: "std/none: there is no such file or folder; correct the path",
  });
});
