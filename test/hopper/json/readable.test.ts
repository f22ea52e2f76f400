/** Dates and members' names, in both directions, and policies in plain words. */
import test from "ava";
import { explainPolicy } from "../../../cli/contract/explain-policy.ts";
import { encodeCall } from "../../../client/contracts/encode-call.ts";
import { checkSource } from "../../../client/contracts/known-modules.ts";
import { interfaceOfModule } from "../../../client/contracts/written-call.ts";
import {
  nameOfPrincipal,
  principalNamed,
  resolveNames,
  warningsOfNames,
  withMemberNames,
} from "../../../hopper/json/member-names.ts";
import { showTime } from "../../../hopper/json/readable.ts";
import { readTime } from "../../../hopper/json/scalars.ts";
import { clusterRole } from "../../../hopper/run/consortium.ts";
import { quotaPolicy, quotaRole } from "../../../hopper/run/quota.ts";
import { type Data, principal } from "../../../hopper/run/value.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { readableResult } from "../../../sdk/readable-outcome.ts";
import { accepted, reasonOf } from "../../cluster/reason-of.ts";
import fc from "../../properties.ts";

const hash = (digit: number) => String(digit).repeat(64);
const key = (digit: number) => `key:${hash(digit)}`;
const members = [
  { role: "validator", id: 0, name: "north", principal: key(1), former: [] },
  { role: "client", id: 0, name: "north-client", principal: key(3), former: [key(4)] },
  { role: "client", id: 1, name: "north-gateway", principal: key(2), former: [] },
] as const;
const north = { $: "atLeast", 0: "1", 1: [key(2), key(3)] };
const text = `module due
event Noted { by : List(Principal), at : Map(Text, Maybe(Time)), memo : Text, n : Int }
command note (by : Principal, at : Time, memo : Text) = at
command count (n : Int) = n
`;
const module = accepted(checkSource({ file: "due.hop", text }));
const encode = (command: string, args?: Record<string, unknown>) =>
  encodeCall({ module: "due", command, ...(args && { args }) }, () => module, undefined, members);

test("a time shows as the moment that it is, and a day is its start", async (t) => {
  const dates = fc.date({ min: new Date("0000-01-01"), max: new Date("9999-12-31"), noInvalidDate: true });
  await fc.assert(
    fc.property(dates, fc.constantFrom(1, 1000, 60_000), (date, step) => {
      const [ms, day] = [Math.floor(date.getTime() / step) * step, date.toISOString().slice(0, 10)];
      t.is(Date.parse(showTime(String(ms))), ms);
      t.is(readTime(day), BigInt(Date.parse(day)));
      t.is(showTime(String(Date.parse(day)), true), day);
    }),
  );
  t.is(showTime("253402300800000"), "253402300800000");
  t.is(readTime("2027-02-29"), undefined);
});

test("names and days give the bytes of keys and times, in both notations, and texts stay texts", async (t) => {
  const memo = '"@nobody 2016-03-01';
  const right = accepted(encode("note", { by: north, at: "1456790400000", memo }));
  t.deepEqual(accepted(encode("note", { by: "@north", at: "2016-03-01", memo })), right);
  t.deepEqual(accepted(encode(`note(@north, 2016-03-01, ${JSON.stringify(memo)})`)), right);
  t.deepEqual(encode("count(2016-12-10)"), encode("count(1994)"));
  t.regex(reasonOf(encode("note", { by: "@south", at: "0", memo })), /^args.by: "south" is not a member/);
  t.regex(reasonOf(encode('note(@south, 2016-03-01, "")')), /^"south" is not a member/);
  await fc.assert(
    fc.property(fc.array(fc.constantFrom('"', "\\", "@north", "--", `key("${hash(2)}")`)), (parts) => {
      const quoted = JSON.stringify(parts.join(""));
      t.is(accepted(resolveNames(members, `${quoted} @north-gateway`)), `${quoted} key("${hash(2)}")`);
      t.is(withMemberNames(members, `${quoted} key("${hash(2)}")`), `${quoted} @north-gateway`);
    }),
  );
  t.is(warningsOfNames(members, 'f(key("north-client"), key("alice"))').length, 1);
  t.deepEqual(warningsOfNames(members, '(key("consortium"), "key(\\"alice\\")") -- key("bob")'), []);
});

test("only the principal that a name stands for is shown by that name", (t) => {
  t.deepEqual(accepted(principalNamed(members, "north")), north);
  t.deepEqual(nameOfPrincipal(members, north), { name: "north" });
  t.deepEqual(nameOfPrincipal(members, { ...north, 1: [key(2), key(4)] }), { name: "north", other: "former key" });
  for (const keys of [
    [3, 2],
    [2, 2],
    [3, 4],
    [2, 3, 5],
    [2, 5],
  ])
    t.is(nameOfPrincipal(members, { ...north, 1: keys.map(key) }), undefined);
  for (const other of [key(1), { ...north, 0: "2" }]) t.is(nameOfPrincipal(members, other), undefined);
});

test("an outcome shows by type, and a text of another shape keeps its values", (t) => {
  const reader = { members, find: () => interfaceOfModule(module) };
  const show = (outcome: string) => readableResult(reader, outcome, { module: "due", command: "note" });
  const by = `[key("${hash(4)}"), role(key("${hash(2)}"), "x"), key("${hash(9)}")]`;
  t.is(
    show(`60000 for 7 gas\ndue.Noted { by = ${by}, at = {"a": Just(0), "b": Nothing}, memo = "0", n = 0 }`),
    `1970-01-01T00:01Z for 7 gas\ndue.Noted { by = [@north-client (former key), role(@north-gateway, "x"), key("${hash(9)}")], at = {"a": Just(1970-01-01), "b": Nothing}, memo = "0", n = 0 }`,
  );
  const other = '"5" for 7 gas\ndue.Noted { by = [], at = {"a": Just(0)}, memo = "", n = 0, more = 1 }';
  t.is(show(other), other);
});

test("a policy is explained in plain words", (t) => {
  const keyOf = (digit: number): Data => [principal.key, { bytes: String.fromCharCode(digit * 17).repeat(32) }];
  const quorum = (count: number, ...digits: number[]): Data => [principal.atLeast, count, { items: digits.map(keyOf) }];
  const [demo, publisher] = [clusterRole(sha256, "demo"), clusterRole(sha256, "publisher")];
  const teller: Data = [principal.role, keyOf(2), "demo"];
  const cases: [Data, Data, string][] = [
    [demo, quorum(1), "Turn the demo off for everyone."],
    [demo, demo, "Turn the demo on for everyone."],
    [publisher, quorum(1, 3, 2), "Let only @north-client or @north-gateway publish new modules."],
    [quotaRole(sha256, 1), quotaPolicy(2000), "Let north-gateway keep up to 2,000 bytes in the state."],
    [
      keyOf(4),
      keyOf(3),
      "Let only @north-client sign for a former key of @north-client, and use everything that it owns.",
    ],
    [teller, quorum(1), 'Take the role "demo" of @north-gateway away from everyone who has it.'],
  ];
  for (const [who, policy, words] of cases) t.is(explainPolicy(members, who, policy), words);
});
