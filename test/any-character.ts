import fc from "./properties.ts";

const surrogatesFrom = 0xd800;
const surrogates = 0x800;

/**
 * Any code point but a surrogate, as a `unit` of `fc.string`. It draws the same texts as the unit "binary", which first takes
 * seconds to fill a map with all its characters.
 */
export const anyCharacter: fc.Arbitrary<string> = fc.nat({ max: 0x10ffff - surrogates }).map(
  (number) => String.fromCodePoint(number < surrogatesFrom ? number : number + surrogates),
  (text) => {
    if (typeof text !== "string" || [...text].length !== 1 || !text.isWellFormed()) throw new Error("no character");
    const code = text.codePointAt(0) ?? 0;
    return code < surrogatesFrom ? code : code - surrogates;
  },
);
