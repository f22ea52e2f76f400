/** Says who signed a receipt or a proof, and whose keys could have forged it. Source: docs/clients/receipts.md, What a receipt rests on. */

import type { InForce } from "../wire/configuration.ts";
import { quorumOf } from "../wire/quorum.ts";
import { listOf } from "./list-of.ts";
import type { Members } from "./members.ts";

/** For the console, which imports nothing of wire/. */
export { toleranceText } from "../wire/quorum.ts";

/** A configuration is named by the log index of its change, and that of the genesis by the index at which the log begins. */
export type Trust = {
  /** The names of the validators that signed. */
  readonly signers: readonly string[];
  /** How many validators their configuration has. */
  readonly validators: number;
  readonly configuration: number;
  /** A receipt with fewer is refused. */
  readonly hasEnoughSigners: true;
  /** Which of your files the signers' keys follow from. An index before your configuration rests on the genesis. */
  readonly restsOn: "genesis" | "configuration";
  /** The fewest keys that could forge this for you, and the configuration that they belong to. */
  readonly weakest: { readonly keys: number; readonly validators: number; readonly configuration: number };
  /** For people: `north and east, 2 of 3 validators`. */
  readonly signedText: string;
  /** For people: whole sentences about the rest. */
  readonly restsOnText: string;
};

/** `signing` is one of the members' configurations, and `nodes` are validators of it. */
export function trustOf(members: Members, signing: InForce, nodes: readonly number[]): Trust {
  const { validators } = signing.configuration;
  const signers = validators.filter(({ id }) => nodes.includes(id)).map(({ name }) => name);
  const { configurations, trusted } = members;
  const root = trusted !== undefined && trusted.origin.index <= signing.origin.index ? trusted : undefined;
  const way = configurations.slice(root ? configurations.indexOf(root) : 0, configurations.indexOf(signing));
  // A quorum of any configuration on the way could have signed other changes, and so chosen the signers.
  const weakest = way
    .map((inForce) => ({ inForce, keys: quorumOf(inForce.configuration.validators.length) }))
    .reduce((least, one) => (one.keys < least.keys ? one : least), { inForce: signing, keys: signers.length });
  const forgers = weakest.inForce === signing ? signersText(signers) : formerText(members, weakest);
  return {
    signers,
    validators: validators.length,
    configuration: signing.origin.index,
    hasEnoughSigners: true,
    restsOn: root === undefined ? "genesis" : "configuration",
    weakest: {
      keys: weakest.keys,
      validators: weakest.inForce.configuration.validators.length,
      configuration: weakest.inForce.origin.index,
    },
    signedText: `${listOf(signers)}, ${signers.length} of ${validators.length} validator${validators.length === 1 ? "" : "s"}`,
    restsOnText: `${rootText(members, root)} ${forgers}`,
  };
}

/** Ends the reason for a refusal if the reader's own configuration has decided about the signers. */
export function underText({ trusted }: Members, inForce: InForce | undefined): string {
  if (trusted === undefined || inForce !== trusted) return "";
  const { length } = trusted.configuration.validators;
  return `, by your configuration of entry ${trusted.origin.index} with ${length} validator${length === 1 ? "" : "s"}`;
}

function rootText({ trusted }: Members, root: InForce | undefined): string {
  if (root !== undefined) return `This rests on your configuration of entry ${root.origin.index}.`;
  if (trusted === undefined)
    return "This rests on the genesis alone, which cannot show whether the signers were still the validators.";
  return `This rests on the genesis: it is older than your configuration of entry ${trusted.origin.index}, which cannot show whether the signers were the validators then.`;
}

function signersText(signers: readonly string[]): string {
  return signers.length === 1
    ? `The key of ${listOf(signers)} alone could forge it.`
    : `The keys of these ${signers.length} signers together could forge it.`;
}

function formerText({ configurations }: Members, { inForce, keys }: { inForce: InForce; keys: number }): string {
  const names = inForce.configuration.validators.map(({ name }) => name);
  const place = inForce === configurations[0] ? "in the genesis" : `from entry ${inForce.origin.index}`;
  const who =
    names.length === 1
      ? `The key of ${listOf(names)}, the only validator ${place},`
      : `The keys of ${keys} of the ${names.length} validators ${place}`;
  return `${who} could forge it, with the later changes of the members.`;
}
