/** Flags that several verbs share, and parsers for their values. */
import { expandHome } from "../config/settings/home-path.ts";
import { type OutputForm, outputForms } from "./print-data.ts";

const dirDefault = "./juno-data";

/** Reads a whole number in [min, max]; the error says what is valid. */
export function wholeNumberIn(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN;
    if (value >= min && value <= max) return value;
    throw new RangeError(`must be a whole number from ${min} to ${max}`);
  };
}

/** Some 24 days: a longer timer of Node fires at once. */
const secondsMax = 2_147_483;

/** Reads seconds, such as 5 or 0.5. */
export function secondsOf(text: string): number {
  const value = /^\d{1,7}(\.\d{1,3})?$/.test(text) ? Number(text) : Number.NaN;
  if (value >= 0 && value <= secondsMax) return value;
  throw new RangeError(`must be a number of seconds, such as 5 or 0.5, and at most ${secondsMax}`);
}

export const textOf = (text: string): string => text;

/** Reads a path; replaces `~` by the home folder if the shell has not done so. */
export const pathOf = (text: string): string => {
  if (text === "") throw new RangeError("must be a path, not an empty text");
  return expandHome(text);
};

export type Flag<Value> = {
  readonly kind: "parsed";
  readonly parse: (text: string) => Value;
  readonly brief: string;
  readonly placeholder: string;
};
export type Optional = { readonly optional: true };

type OutputFlag = {
  readonly kind: "enum";
  readonly values: readonly OutputForm[];
  readonly brief: string;
  readonly default: OutputForm;
};

type OneArgument = {
  readonly kind: "tuple";
  readonly parameters: readonly [Pick<Flag<string>, "brief" | "placeholder" | "parse">];
};

export const dirFlag: Flag<string> & { readonly default: string } = {
  kind: "parsed",
  parse: pathOf,
  brief: "The folder of the cluster",
  placeholder: "folder",
  default: dirDefault,
};

export const outputFlag: OutputFlag = {
  kind: "enum",
  values: outputForms,
  brief: "table for people, json or ndjson for programs",
  default: "table",
};

export const clientFlags: {
  readonly dir: typeof dirFlag;
  readonly client: Flag<number> & Optional;
  readonly config: Flag<string> & Optional;
} = {
  dir: dirFlag,
  client: {
    kind: "parsed",
    parse: wholeNumberIn(0, 0xffff_ffff),
    brief: "Id of the client to act as; default: the first one in the folder",
    placeholder: "id",
    optional: true,
  },
  config: {
    kind: "parsed",
    parse: pathOf,
    brief: "A client's config.toml, instead of --dir and --client",
    placeholder: "file",
    optional: true,
  },
};

export const timeoutFlag: Flag<number> & { readonly default: string } = {
  kind: "parsed",
  parse: secondsOf,
  brief: "Seconds to wait for all commands; 0 waits forever",
  placeholder: "seconds",
  default: "30",
};

export const genesisFlag: Flag<string> & Optional = {
  kind: "parsed",
  parse: pathOf,
  brief: "The genesis to trust; default: the one in --dir",
  placeholder: "file",
  optional: true,
};

export const setFlag: Flag<string> & Optional & { readonly variadic: true } = {
  kind: "parsed",
  parse: textOf,
  brief: "A setting that overrides the file, as in log.level=warn",
  placeholder: "section.key=value",
  variadic: true,
  optional: true,
};

/** One positional argument, which is a path. */
export function oneArgument(brief: string, placeholder: string): OneArgument {
  return { kind: "tuple", parameters: [{ brief, placeholder, parse: pathOf }] };
}

/** For verbs that read the ledger from a gateway. */
export const gatewayFlags: {
  readonly dir: typeof dirFlag;
  readonly gateway: Flag<string> & Optional;
  readonly tokenFile: Flag<string> & Optional;
  readonly ca: Flag<string> & Optional;
  readonly stale: { readonly kind: "boolean"; readonly brief: string } & Optional;
} = {
  dir: dirFlag,
  stale: { kind: "boolean", brief: "Accept old figures from a gateway that is behind or cut off", optional: true },
  gateway: {
    kind: "parsed",
    parse: textOf,
    brief: "The gateway's address; default: that of the cluster's folder",
    placeholder: "url",
    optional: true,
  },
  tokenFile: {
    kind: "parsed",
    parse: pathOf,
    brief: "The file with its token, if it needs one",
    placeholder: "file",
    optional: true,
  },
  ca: {
    kind: "parsed",
    parse: pathOf,
    brief: "The certificate of a private authority, for https",
    placeholder: "file",
    optional: true,
  },
};
