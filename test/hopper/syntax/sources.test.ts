import { join } from "node:path";
import test from "ava";
import { parseModule } from "../../../hopper/check/reader/parse.ts";
import fc from "../../properties.ts";
import { cases } from "../../search-size.ts";
import { show } from "../check/modules.ts";
import { expectedLines, programsOf, writeExpected } from "../rejected/programs.ts";
import { hopFiles } from "../tools/hop-files.ts";
import { textsFullOfErrors } from "./texts-full-of-errors.ts";

// One run of the parser reports every mistake of a program in broken.hop.txt; UPDATE_GOLDEN=1 writes what it reports now.

for (const program of programsOf(join(import.meta.dirname, "broken.hop.txt"))) {
  const { name, source, expected } = program;
  test(`${name}: every mistake is reported`, (t) => {
    const found = parseModule(source).diagnostics;
    t.true(found.length > 0);
    const reported = expectedLines(found.map((d) => show(source, d)));
    if (process.env.UPDATE_GOLDEN === "1") writeExpected(program, reported);
    else t.is(expected, reported);
  });
}

// Characters that would make a module look different from what it does.

const withCharacter = (character: string): string => `module a
command pay (who : Principal) =
  -- Only the owner.${character}  require signer(who) else NotOwner
  1
`;

for (const [what, character] of [
  ["a carriage return alone", "\r"],
  ["a form feed", "\f"],
  ["a next line", "\u0085"],
  ["a line separator", "\u2028"],
  ["an override of direction", "\u202e"],
  ["an isolate", "\u2066"],
  ["an escape", "\u001b[2K"],
  ["a backspace", "\b"],
] as const) {
  test(`${what} is refused, also in a comment`, (t) => {
    const { diagnostics } = parseModule(withCharacter(character));
    t.is(diagnostics.length, 1);
    t.is(diagnostics[0]?.span.start, withCharacter("").indexOf("  require"));
  });
}

test("ends of lines may be those of Windows", (t) => {
  t.deepEqual(parseModule(withCharacter("").replaceAll("\n", "\r\n")).diagnostics, []);
});

// For any change to a module's text, the parser ends, and every span is within the text.

const sources = hopFiles().map(({ text }) => text);
const pieces =
  '( ) [ ] { } = => -> : , . .. | " -- \n 0 let match take else require put command test data é \u{1f600} \0';
const change = fc.record({
  at: fc.nat(),
  cut: fc.nat({ max: 12 }),
  put: fc.constantFrom("", ...pieces.split(" ")),
});

test("8,000 changed modules: no throw, spans in the text and in order", async (t) => {
  let broken = 0;
  await fc.assert(
    fc.property(fc.constantFrom(...sources), fc.array(change, { minLength: 1, maxLength: 4 }), (source, changes) => {
      let text = source;
      for (const { at, cut, put } of changes) {
        const place = at % (text.length + 1);
        text = `${text.slice(0, place)} ${put} ${text.slice(place + cut)}`;
      }
      const { diagnostics } = parseModule(text);
      if (diagnostics.length > 0) broken++;
      let last = 0;
      for (const { span } of diagnostics) {
        if (!(last <= span.start && span.start <= span.end && span.end <= text.length))
          throw new Error(`span ${span.start} to ${span.end} after ${last}:\n${text}`);
        last = span.start;
      }
    }),
    { numRuns: Number(process.env.HOPPER_FUZZ ?? cases(3_000)) },
  );
  t.true(broken > 1000);
});

test("a text full of errors reports at most 200 of them", (t) => {
  for (const text of textsFullOfErrors) {
    const count = parseModule(text).diagnostics.length;
    t.true(count > 0 && count <= 200, `${JSON.stringify(text.slice(0, 30))}: ${count}`);
  }
});
