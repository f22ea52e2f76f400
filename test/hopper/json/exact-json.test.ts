/** What `JSON.parse` would lose is found, and digits that mean something else are no times. */
import test from "ava";
import { encodeJson } from "../../../hopper/json/encode-json.ts";
import { findLoss, parseExactJson } from "../../../hopper/json/exact-json.ts";
import { readTime } from "../../../hopper/json/scalars.ts";
import { toJson } from "../../../sdk/native-values.ts";
import { reasonOf } from "../../cluster/reason-of.ts";
import fc from "../../properties.ts";

const seeded = { numRuns: 300 };

test("a loss is found at its place, in any document, and nothing else is taken for one", async (t) => {
  const losses = fc.constantFrom<[string, string[]]>(
    ['{"a":1,"b":{"a":3},"\\u0061":2}', ["a"]],
    ['{"__proto__":[],"__proto__":{}}', ["__proto__"]],
    ...["4503599627370497.5", "9007199254740993", "1.0000000000000000001", "-1e-400", "1e400"].map(
      (one): [string, string[]] => [one, []],
    ),
  );
  const steps = fc.array(fc.tuple(fc.option(fc.string()), fc.json({ maxDepth: 2 })), { maxLength: 4 });
  await fc.assert(
    fc.property(steps, losses, (around, [loss, inner]) => {
      const wrap = (text: string) =>
        around.reduceRight(
          (value, [name, other]) =>
            name === null
              ? `[${other}, ${value}]`
              : `{${JSON.stringify(`${name}_`)}: ${other},\n${JSON.stringify(name)} :${value} }`,
          text,
        );
      t.is(findLoss(wrap('{"a":[1.50], "a": [1.50] ,"b":[5e3,-0,0.0,0.1,1E21,9007199254740991]}')), undefined);
      t.deepEqual(findLoss(wrap(loss))?.path, [...around.map(([name]) => name ?? 1), ...inner]);
    }),
    seeded,
  );
  t.throws(() => parseExactJson('{"a":[0,{"n":1,"n":2}]}'), { message: /^a\[1\]\.n is given twice/ });
});

test("no usual way to write a date in digits is read as milliseconds, but every Date and every present time is", async (t) => {
  const dates = fc.date({ min: new Date("2020-01-01"), max: new Date("2036-01-01"), noInvalidDate: true });
  await fc.assert(
    fc.property(dates, (date) => {
      const [ms, digits] = [date.getTime(), date.toISOString().replace(/\D/g, "")];
      const [year, month, day] = [digits.slice(0, 4), digits.slice(4, 6), digits.slice(6, 8)];
      const mistakes = [4, 6, 8, 12, 14, 17].map((length) => digits.slice(0, length));
      mistakes.push(day + month + year, month + day + year, `${Math.floor(ms / 1000)}`, `${ms}000`, `${ms}000000`);
      for (const text of mistakes.filter((one) => !one.startsWith("0"))) {
        t.deepEqual([readTime(text), readTime(Number(text))], [undefined, undefined], text);
        const meant = new Date(Number(text));
        if (!Number.isNaN(meant.getTime()) && text.length < 15) t.is(readTime(toJson(meant)), BigInt(text));
      }
      t.is(readTime(`${ms}`), BigInt(ms));
    }),
    seeded,
  );
  t.regex(reasonOf(encodeJson("20270131", { of: "Time" }, [], "due")), /^due: 20270131 looks like a date/);
  t.is(readTime("01022027"), undefined);
});
