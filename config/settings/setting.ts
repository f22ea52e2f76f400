/** Describes one key of a configuration file: its meaning, its valid values, and its default. */
import type { Schema } from "./matches-schema.ts";

export type Setting<T> = {
  /** One sentence: the comment above the key in a rendered file. */
  readonly about: string;
  /** JSON Schema of the value. */
  readonly schema: Schema;
  /** Completes "must be ...", so that a refusal says what to write instead. */
  readonly expects: string;
  /** The value if the key is left out; a setting without a fallback is required. */
  readonly fallback?: T;
  /** The value in a rendered file whose section is commented out. */
  readonly sample?: T;
  /** The key may be left out, and has no value then. */
  readonly isOptional?: true;
  /** Paths in the file are relative to the file, paths in variables and flags to the working folder. */
  readonly isPath?: true;
  /** Checks what a schema cannot express; returns the reason and what to write instead, or undefined. */
  check?(value: T): string | undefined;
};

/** A section of a file: a required table, an optional table, or a list of tables. */
export type Section<T> = {
  readonly kind: "table" | "optional" | "list";
  /** One sentence: the comment above the section in a rendered file. */
  readonly about: string;
  readonly settings: { readonly [Key in keyof T]-?: Setting<T[Key]> };
};

/** The sections that make up a `T`, which is a record of tables, optional tables and lists of tables. */
export type SectionsOf<T> = {
  readonly [Name in keyof T]-?: Section<
    NonNullable<T[Name]> extends readonly (infer Item)[] ? Item : NonNullable<T[Name]>
  >;
};

/** Sections whose names and types are known only at run time. */
export type AnySections = Readonly<Record<string, AnySection>>;
export type AnySection = Section<Readonly<Record<string, unknown>>>;

type Bounds<T> = { readonly min: number; readonly max: number; readonly fallback?: T };

/** A whole number from `min` to `max`. */
export function wholeNumber(about: string, { min, max, ...rest }: Bounds<number>): Setting<number> {
  const schema: Schema = { type: "integer", minimum: min, maximum: max };
  return { about, schema, expects: `a whole number from ${min} to ${max}`, sample: min, ...rest };
}

/** Two whole numbers from `min` to `max`, the lower one first. */
export function numberRange(
  about: string,
  { min, max, ...rest }: Bounds<readonly [number, number]>,
): Setting<readonly [number, number]> {
  const schema: Schema = {
    type: "array",
    items: { type: "integer", minimum: min, maximum: max },
    minItems: 2,
    maxItems: 2,
  };
  const expects = `two whole numbers from ${min} to ${max}, the lower one first`;
  return { about, schema, expects, check: ([low, high]) => (low < high ? undefined : `must be ${expects}`), ...rest };
}

/** `true` or `false`. */
export function toggle(about: string, fallback: boolean): Setting<boolean> {
  return { about, schema: { type: "boolean" }, expects: "true or false", fallback };
}

/** A list of texts, empty by default; a variable separates them by commas. */
export function texts(about: string): Setting<readonly string[]> {
  const schema: Schema = { type: "array", items: { type: "string", minLength: 1 } };
  return { about, schema, expects: 'a list of texts, as in ["a", "b"]', fallback: [] };
}

/** One of a few words. */
export function choice<T extends string>(about: string, words: readonly T[], fallback: T): Setting<T> {
  return { about, schema: { enum: words }, expects: words.map((word) => `"${word}"`).join(" or "), fallback };
}

/** A file or folder; resolved to an absolute path when it is read. */
export function path(
  about: string,
  more: { readonly fallback?: string; readonly sample?: string; readonly isOptional?: true } = {},
): Setting<string> {
  // The system ends a path at a zero byte, JavaScript does not.
  const schema: Schema = { type: "string", minLength: 1, pattern: "^[^\\u0000]*$" };
  return { about, schema, expects: "a path", isPath: true, ...more };
}

/** Letters, digits, dot, dash and underscore: what is safe in a file name, a log line and on a terminal. */
export const namePattern = "^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$";
export const nameRule = "1 to 63 letters, digits, dots, dashes or underscores, with a letter or digit first";

/** A short name. */
export function shortName(about: string, more: { readonly fallback?: string } = {}): Setting<string> {
  return { about, schema: { type: "string", pattern: namePattern }, expects: nameRule, ...more };
}

export const timeoutScaleMax = 60;

/** Shared by nodes and clients. */
export const timeoutScale: Setting<number> = {
  ...wholeNumber("Multiplies the waits for a slow leader or other peer; 5 suits a cluster across continents.", {
    min: 1,
    max: timeoutScaleMax,
  }),
  isOptional: true,
};

/** Shared by nodes, clients and admins. */
export const passphraseCommand: Setting<string> = {
  about: "A shell command that prints the passphrase, if the key is encrypted; it runs in the key's folder.",
  schema: { type: "string", minLength: 1, pattern: "^[^\\u0000]*$" },
  expects: "a command",
  isOptional: true,
  sample: "cat $CREDENTIALS_DIRECTORY/juno",
};

export const application: Setting<string> = path(
  "The module to run, if the cluster has an application instead of contracts.",
  {
    sample: "../application.mjs",
    isOptional: true,
  },
);
