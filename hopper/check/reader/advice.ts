/** Hints for people who know other languages. */
const advice: ReadonlyMap<string, string> = new Map([
  [";", "one statement stands on a line, without a semicolon"],
  ["'", 'a text stands in "double quotes"'],
  ["`", 'a text stands in "double quotes"'],
  ['"', 'a text ends on its line; after a backslash stands ", \\, n or t'],
  ["%", "a fraction is written without spaces, 1%3, and five per cent as 0.05; a remainder is `remainder(a, b)`"],
  ["^", "there is no operator for powers: docs/hopper/std.md has a function"],
  ["&", "and is `&&`"],
  ["|", "or is `||`; in a `match`, `|` stands only between the alternatives of one case"],
  ["return", "the last expression of a body is its result"],
  ["const", "use `let`"],
  ["var", "use `let`"],
  ["function", "use `fn`, or `proc` where tables change"],
  ["import", "use `use`"],
  ["while", "use `for x in list, acc = start { ... }`"],
  ["assert", "use `require condition else Fault`"],
  ["throw", "use `fail Fault`"],
  ["/", "a comment begins with `--`"],
  ["=", "equality is `==`; a name is given by `let name = value`"],
]);

/** The patterns match the token before, the token, and what is expected there, joined by blanks. */
const adviceByPlace: readonly (readonly [RegExp, string])[] = [
  [/^\{ \.\. an expression$/, "name the constructor: `Loan { ..old, owed = 0 }`"],
  [/^[[,] \.\. an expression$/, "`++` joins lists: `[x] ++ xs`"],
  [/^\d\S* \.\. /, "`range(n)` is the list from 0 to n - 1"],
  [/^(for|,) \( a name$/, "a pattern in `for` needs rules 4"],
  [/^(scan|find) [a-z]/, "write `find table[key]` or `scan table[prefix] limit 50`; both need rules 4"],
  [/^\S+ or /, "`or` follows a Maybe on the same line, and needs rules 4"],
  [/^\d\d T\d\d /, "a time is written in UTC: 2026-01-31T09:30Z, or from rules 4 on 2026-01-31T09:30:15.250Z"],
  [/^else ".* a name$/, "a fault is a name without quotes, such as `TooSmall`"],
  [/ \{ `then`$/, "write `if condition then a else b`"],
  [/ : `,` or `\}`$/, "a field gets its value with `=`"],
  [/ \[ a new line$/, "an item of a list is `at(xs, i) else Fault`, and a row is `get table[key]`"],
  [/^invariant /, "an invariant stands inside a `test`"],
  [/ `else`$/, "`require` needs `else Fault`; an `if` without `else` needs rules 4"],
];

/** A token may have a megabyte, and the patterns need only its start. */
const tokenLengthMax = 20;

/** A hint for an error at the token `text`, after the token `before`, where `expected` is missing. */
export function adviceFor(text: string, before?: string, expected = ""): string | undefined {
  if (text === "=" && !/else|then|`\)`|new line/.test(expected)) return undefined;
  if (expected === "`=>`" && text === "||") return "alternatives of a pattern are written `A | B`";
  if (expected === "`=>`" && text === "|") return "`A | B` needs rules 4";
  const place = `${before?.slice(0, tokenLengthMax)} ${text.slice(0, tokenLengthMax)} ${expected}`;
  return (
    (before !== undefined && /^[a-z]/.test(before) ? advice.get(before) : undefined) ??
    advice.get(text) ??
    adviceByPlace.find(([pattern]) => pattern.test(place))?.[1]
  );
}
