/**
 * Decides about a name that its reader does not know, for the gateway and both clients. It may be a field of the program's own, or a wish
 * that is misspelt or misplaced. A read refuses it, since it may have been meant to change the figures. A command refuses it if it is most
 * likely a wish, and gets a warning otherwise.
 */
import { editDistance } from "../state-machine/edit-distance.ts";

/** Whether a value could be meant for a name. */
export type Fits = (value: unknown) => boolean;

/** The names that one object, or one address, may have. */
export type Names = {
  readonly known: Readonly<Record<string, Fits>>;
  /** Wishes for which a warning would come too late, each with the advice for a place that does not know it. */
  readonly guarded?: Readonly<Partial<Record<Wish, string>>>;
  /** The idempotency key in effect: a field that only repeats it is harmless. */
  readonly key?: string | undefined;
  /** Every unknown name is refused. */
  readonly isRead?: boolean;
  /** Known names whose every lookalike is refused if its value fits. */
  readonly strict?: readonly string[];
  /** Advice on names that are valid elsewhere, and harmless here. */
  readonly elsewhere?: Readonly<Record<string, string>>;
};

/** `text` continues a sentence about the name. */
export type Verdict = { readonly isRefused: boolean; readonly text: string };

/** `has` tells which other names are given. */
export type Judge = (value: unknown, has: (name: string) => boolean) => Verdict;

const wishes = ["expect", "gas", "args", "key", "atLeast", "at", "where"] as const;
export type Wish = (typeof wishes)[number];

const isObject: Fits = (value) => typeof value === "object" && value !== null;
const isScalar: Fits = (value) => typeof value !== "object" && typeof value !== "boolean";
/** A number of 13 digits is a time in milliseconds. */
const isIndex: Fits = (value) => isScalar(value) && /^\d{1,12}$/.test(String(value));
const isLimit: Fits = (value) => (typeof value === "string" ? value.includes(">=") : "least" in Object(value));

/** Names in lower case without separators: `always` mean the wish whatever their value, `mostly` and misspellings if the value `fits`. */
const spellings: Readonly<Record<Wish, { readonly always?: RegExp; readonly mostly?: RegExp; readonly fits: Fits }>> = {
  expect: {
    always: /^expect(s|ations?)?$/,
    mostly: /^expect(ed|ing)$/,
    fits: (value) => [value].flat().every(isLimit),
  },
  gas: { always: /^(max)?gas(limit|max)?$/, fits: isIndex },
  args: { always: /^args$/, fits: isObject },
  key: { always: /^x?idempoten(t|cy|ce)(key|id|token)?$/, fits: isScalar },
  atLeast: { always: /^atleast(index)?$/, fits: isIndex },
  at: { mostly: /^(atindex|asof|asofindex)$/, fits: isIndex },
  where: { mostly: /^filters?$/, fits: isObject },
};

/** Longer names are cut in messages. */
const nameCharactersMax = 100;

/** The work that depends on the name alone is done once: all items of a batch may have the same field. */
export function judgeOf(name: string, names: Names): Judge {
  const { known, guarded = {}, key, strict = [], elsewhere = {}, isRead = false } = names;
  const given = plain(name);
  const own = Object.keys(known);
  const whole = own.find((one) => name.startsWith(`${one}[`) || (name.startsWith(`${one}.`) && one in guarded));
  if (whole !== undefined) return () => refused(`is unknown; give ${whole} its whole value, as JSON`);
  const suspects = wishes.flatMap((wish) => {
    const fits = guarded[wish] === undefined ? undefined : testFor(given, wish);
    const text = own.includes(wish) ? `is unknown; write ${wish}` : guarded[wish];
    return fits === undefined || text === undefined ? [] : [{ wish, fits, text }];
  });
  const slipped = own.find((one) => isSlip(given, plain(one)));
  const similar = slipped ?? own.find((one) => isNear(given, plain(one), 1));
  const meant = slipped ?? strict.find((one) => one === similar);
  const advice = Object.hasOwn(elsewhere, name) ? `; ${elsewhere[name]}` : similar && `; did you mean ${similar}?`;
  return (value, has) => {
    const repeatsKey = key !== undefined && isScalar(value) && String(value) === key;
    const suspect = suspects.find(({ wish, fits }) => fits(value) && !(wish === "key" && repeatsKey));
    if (suspect !== undefined) return refused(suspect.text);
    if (meant !== undefined && !has(meant) && known[meant]?.(value)) return refused(`is unknown; write ${meant}`);
    if (isRead) return refused(`is unknown${advice ?? `; a read here takes ${own.join(", ") || "none"}`}`);
    return { isRefused: false, text: `was ignored${advice ?? ""}` };
  };
}

/** A name as messages show it. */
export function shownName(name: string): string {
  return name.length > nameCharactersMax ? `${name.slice(0, nameCharactersMax).toWellFormed()}…` : name;
}

function refused(text: string): Verdict {
  return { isRefused: true, text };
}

function plain(name: string): string {
  return name.toLowerCase().replace(/[-_\s]/g, "");
}

/** With which values this name stands for the wish; undefined if with none. */
function testFor(given: string, wish: Wish): Fits | undefined {
  const { always, mostly, fits } = spellings[wish];
  if (always?.test(given) || (wish === "key" && isNear(given, "idempotencykey", 2))) return () => true;
  const wanted = plain(wish);
  // One letter turns a short name into many other words: gap, orgs, keys.
  const editsMax = Math.min(2, Math.max(0, wanted.length - 4));
  const isMisspelt = isNear(given, wanted, editsMax) || (wanted.length > 2 && isSlip(given, wanted));
  return isMisspelt || mostly?.test(given) ? fits : undefined;
}

function isNear(given: string, wanted: string, editsMax: number): boolean {
  return Math.abs(given.length - wanted.length) <= editsMax && editDistance(given, wanted) <= editsMax;
}

/** The same letters in another order, or with an inner one left out or any doubled. Unlike another letter, these rarely make another word. */
function isSlip(given: string, wanted: string): boolean {
  if (Math.abs(given.length - wanted.length) > 1) return false;
  if (given.length === wanted.length) return [...given].sort().join("") === [...wanted].sort().join("");
  return [...wanted].some((letter, i) => {
    const [before, after] = [wanted.slice(0, i), wanted.slice(i + 1)];
    return given === before + letter + letter + after || (before !== "" && after !== "" && given === before + after);
  });
}
