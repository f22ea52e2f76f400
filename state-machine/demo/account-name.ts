/**
 * The characters of account names: one rule for all commands, so that every account created can be adjusted and paid. Names are
 * compared as they are, without case folding or Unicode normalisation, whose tables change between versions of the platform.
 */

/**
 * False for the syntax of a route (`-`, `>`, `,`, parentheses), blanks, control characters, lone surrogates, and the invisible
 * characters that make two names look alike or reverse a line. The table is fixed, since the platform's tables change too.
 */
export function isNameCodePoint(codePoint: number): boolean {
  if (codePoint < 0x7f) return codePoint > 0x20 && !syntax.has(codePoint);
  if (codePoint <= 0xa0 || codePoint === 0xad) return false;
  if (codePoint < 0x1680) return codePoint !== 0x61c;
  if (codePoint >= 0xd800 && codePoint <= 0xdfff) return false;
  return !unseen.some(([first, last]) => first <= codePoint && codePoint <= last);
}

const syntax = new Set(Array.from("(),->", (character) => character.charCodeAt(0)));

const unseen: readonly (readonly [first: number, last: number])[] = [
  [0x1680, 0x1680], // Ogham space
  [0x180e, 0x180e], // Mongolian vowel separator
  [0x2000, 0x200f], // spaces, zero-width characters, direction marks
  [0x2028, 0x202f], // line and paragraph separators, direction embeddings, narrow space
  [0x205f, 0x206f], // mathematical space, invisible operators, direction isolates
  [0x3000, 0x3000], // ideographic space
  [0xfe00, 0xfe0f], // variation selectors
  [0xfeff, 0xfeff], // byte order mark
  [0xfff9, 0xfffb], // interlinear annotations
  [0xe0000, 0xe0fff], // tags, more variation selectors
];

/** Fillers, joiners and other marks of format, as in std/account. Older rules accept them, so existing accounts keep such names. */
const unseenSinceRules4: readonly (readonly [first: number, last: number])[] = [
  [0x34f, 0x34f],
  [0x600, 0x605],
  [0x6dd, 0x6dd],
  [0x70f, 0x70f],
  [0x890, 0x891],
  [0x8e2, 0x8e2],
  [0x115f, 0x1160],
  [0x17b4, 0x17b5],
  [0x180b, 0x180f],
  [0x2800, 0x2800],
  [0x3164, 0x3164],
  [0xffa0, 0xffa0],
  [0xfff0, 0xfffc],
  [0x110bd, 0x110bd],
  [0x110cd, 0x110cd],
  [0x13430, 0x13442],
  [0x16fe4, 0x16fe4],
  [0x1bca0, 0x1bca3],
  [0x1d159, 0x1d159],
  [0x1d173, 0x1d17a],
];

/** From rules 4 on, no new account has such a name. */
export function hasFiller(name: string): boolean {
  return Array.from(name, (letter) => letter.codePointAt(0) ?? 0).some((codePoint) =>
    unseenSinceRules4.some(([first, last]) => first <= codePoint && codePoint <= last),
  );
}
