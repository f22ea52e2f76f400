/** Flags and help texts that the verbs share which change a running cluster. */
import { buildCommand, type Command } from "@stricli/core";
import type { Context } from "../context.ts";
import {
  dirFlag,
  type Flag,
  type Optional,
  oneArgument,
  outputFlag,
  pathOf,
  textOf,
  timeoutFlag,
  wholeNumberIn,
} from "../flags.ts";
import type { CardFlags } from "./card.ts";
import type { ChangeFlags } from "./change/run-change.ts";

type Toggle = { readonly kind: "boolean"; readonly brief: string; readonly default: false };

export const signerFlag: Flag<string> & Optional = optionalText(
  "A command that signs instead of a key file, for example with a hardware security module",
  "program",
);

export const changeFlags: {
  readonly signer: typeof signerFlag;
  readonly dir: typeof dirFlag;
  readonly force: Toggle;
  readonly file: Flag<string> & Optional;
  readonly timeout: typeof timeoutFlag;
  readonly output: typeof outputFlag;
} = {
  dir: { ...dirFlag, brief: "The folder with genesis.json and an admin's folder" },
  signer: signerFlag,
  force: { kind: "boolean", brief: "Change the cluster although too few nodes may remain", default: false },
  file: {
    kind: "parsed",
    parse: pathOf,
    brief: "Where to write a change that other admins must sign; default: change-INDEX.json",
    placeholder: "file",
    optional: true,
  },
  timeout: { ...timeoutFlag, brief: "Seconds to wait for the change to take effect; 0 waits forever" },
  output: outputFlag,
};
export const aliases: { readonly o: "output" } = { o: "output" };

export function text(brief: string, placeholder: string): Flag<string> {
  return { kind: "parsed", parse: textOf, brief, placeholder };
}

export function optionalText(brief: string, placeholder: string): Flag<string> & Optional {
  return { ...text(brief, placeholder), optional: true };
}

export const basePort: Flag<number> & Optional = {
  kind: "parsed",
  parse: wholeNumberIn(0, 65_535),
  brief: "Its port for nodes; the one for clients is 100 above it; 0 uses free ports",
  placeholder: "port",
  optional: true,
};
type Several = { readonly kind: "array"; readonly minimum: 1; readonly parameter: Omit<Flag<string>, "kind"> };

/** At least one argument of a kind. */
export function several(brief: string, placeholder: string): Several {
  return { kind: "array", minimum: 1, parameter: { brief, placeholder, parse: textOf } };
}

export const approvals: string = "With several admins, writes a file for the next one to sign, and exits with 4.";

/** A verb with one argument that changes the configuration. */
export function changing(
  load: () => Promise<(this: Context, flags: ChangeFlags, name: string) => Promise<void>>,
  [brief, placeholder]: readonly [string, string],
  docs: { readonly brief: string; readonly example: string; readonly does: string; readonly description?: string },
): Command<Context> {
  return buildCommand<ChangeFlags, [string], Context>({
    loader: load,
    parameters: { flags: changeFlags, aliases, positional: oneArgument(brief, placeholder) },
    docs: {
      brief: docs.brief,
      customUsage: [{ input: docs.example, brief: docs.does }],
      fullDescription: docs.description ?? approvals,
    },
  });
}

export const cardFlags: {
  readonly dir: typeof dirFlag;
  readonly name: Flag<string> & Optional;
  readonly id: Flag<number> & Optional;
} = {
  dir: { ...dirFlag, brief: "The folder with genesis.json" },
  name: optionalText("Its name; by default its kind and id", "name"),
  id: {
    kind: "parsed",
    parse: wholeNumberIn(0, 0xffff_ffff),
    brief: "An id that was never used; default: the next one on an admin's machine, otherwise a random one",
    placeholder: "id",
    optional: true,
  },
};

export function cardCommand(
  load: () => Promise<(this: Context, flags: CardFlags) => Promise<void>>,
  kind: string,
  example: string,
): Command<Context> {
  return buildCommand<Omit<CardFlags, "signer">, [], Context>({
    loader: load,
    parameters: { flags: { ...cardFlags, ...(kind === "admin" && { signer: signerFlag }) } },
    docs: {
      brief: `Make the key and the folder of a new ${kind}, and its card for an admin`,
      customUsage: [{ input: `--name ${example}`, brief: `writes juno-data/${example} and juno-data/${example}.card` }],
    },
  });
}
