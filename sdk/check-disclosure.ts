/**
 * Checks a disclosure: items of a private deal, with the proof of who submitted them and who received them. It needs the genesis, and no network.
 *
 *     const checked = checkDisclosure(genesis, JSON.parse(await readFile("proof.json", "utf8")));
 *     if (checked.ok) for (const { name, content } of checked.value.steps[0].documents) console.log(name, content.length);
 *
 * Source: docs/clients/deals.md.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { base64 } from "@scure/base";
import { type Document, decodeDocument, hashForm, kindAt, positions, rootOf, sealOf } from "../deals/items.ts";
import {
  dealModuleHash,
  headOf,
  jsonOfPayments,
  noPayments,
  principalForm,
  rowQuestion,
} from "../deals/public-step.ts";
import { type JsonValue, memberOf } from "../hopper/json/interface.ts";
import { open } from "../wire/envelope.ts";
import { signatureInput } from "../wire/signature-input.ts";
import type { Checked } from "../wire/types.ts";
import { checkReceipt, type Receipt } from "./check-receipt.ts";
import type { GenesisFile } from "./genesis.ts";
import { membersOf } from "./members.ts";
import type { Trust } from "./trust.ts";
import { isSigned } from "./verify.ts";

/** Hashes and payments are in hex; salts and contents are in base64. */
export type Disclosure = {
  readonly disclosure: 1;
  readonly deal: string;
  /** The validators' signed answer with the deal's public row. */
  readonly receipt: Receipt;
  /** The head before the first of `steps`; null if that is the opening. */
  readonly before: string | null;
  /** From the first shown step up to the row's head. Only shown steps have `items`, and only shown items have salt and content. */
  readonly steps: readonly {
    readonly by: string;
    readonly time: number;
    readonly root: string;
    readonly payments: string;
    readonly items?: readonly { readonly seal: string; readonly salt?: string; readonly content?: string }[];
  }[];
  /** The discloser's copy of the contract. Nobody has signed it: `juno verify` compares its hash with that in the opening. */
  readonly sources?: string;
};

export type DisclosedStep = {
  readonly step: number;
  /** The party that submitted it. The others have only confirmed that they received it. */
  readonly by: string;
  /** Milliseconds since 1970. The ledger accepted the step within two minutes after it. */
  readonly time: number;
  readonly payments: readonly JsonValue[];
  /** The bytes of the opening's contract or of a later step's call, and of that call's outcome. Empty if the step has none. */
  readonly action?: Uint8Array;
  readonly outcome?: Uint8Array;
  readonly documents: readonly (Document & { readonly seal: string })[];
};

/** All of it follows from signed bytes. */
export type Disclosed = {
  readonly deal: string;
  readonly parties: readonly string[];
  /** The log index of the validators' answer, and the number of the deal's last step there. */
  readonly index: number;
  readonly lastStep: number;
  readonly trust: Trust;
  /** Those with shown items. */
  readonly steps: readonly DisclosedStep[];
};

/** By any of its fields: a changed disclosure must not pass as the valid receipt inside it. */
export function isDisclosure(read: unknown): read is Disclosure {
  return ["disclosure", "deal", "steps"].some((name) => Object.hasOwn(Object(read), name));
}

class Invalid extends Error {}

function must(holds: boolean, reason: string): asserts holds {
  if (!holds) throw new Invalid(reason);
}

/** A reader could take an unknown field for a part of what is proven. */
function mustHaveOnly(object: object, names: readonly string[]): void {
  must(
    Object.keys(object).every((name) => names.includes(name)),
    "it has an unknown field",
  );
}

function isOfForm(form: RegExp, text: unknown): boolean {
  return typeof text === "string" && form.test(text);
}

/** The genesis has to be yours; add your newest configuration by `withConfiguration`. Never throws. */
export function checkDisclosure(genesis: GenesisFile, disclosure: Disclosure): Checked<Disclosed> {
  try {
    must(disclosure.disclosure === 1, "not a disclosure of version 1");
    mustHaveOnly(disclosure, ["disclosure", "deal", "receipt", "before", "steps", "sources"]);
    // The decoder is strict: it accepts only one text for the same bytes.
    base64.decode(disclosure.sources ?? "");
    const { deal, before, steps } = disclosure;
    must(isOfForm(hashForm, deal) && (before === null || isOfForm(hashForm, before)), "a hash is malformed");
    const shown = steps.map((step, i) => readStep(step, before === null && i === 0));
    const { head, ...row } = provenRow(genesis, disclosure);
    const first = row.lastStep + 1 - steps.length;
    let reached = before ?? undefined;
    for (const step of steps) reached = headOf(sha256, row.parties, { ...step, before: reached });
    must(steps.length > 0 && reached === head, "the steps do not lead to the deal's public head");
    const numbered = shown.flatMap((one, i) => (one === undefined ? [] : [{ step: first + i, ...one }]));
    return { ok: true, value: { deal, ...row, steps: numbered } };
  } catch (error) {
    return { ok: false, reason: error instanceof Invalid ? error.message : "malformed disclosure" };
  }
}

function provenRow(
  genesis: GenesisFile,
  { deal, receipt }: Disclosure,
): Omit<Disclosed, "deal" | "steps"> & { readonly head: string } {
  mustHaveOnly(receipt, ["version", "question", "answers", "changes"]);
  for (const text of [receipt.question, ...receipt.answers, ...receipt.changes]) base64.decode(text);
  const checked = checkReceipt(genesis, receipt);
  if (!checked.ok) throw new Invalid(checked.reason);
  must(
    signedChanges(genesis, receipt.changes).length === receipt.changes.length,
    "a node's answer in it is not signed",
  );
  const { query, value, index, trust } = checked.value;
  const asked = rowQuestion(deal);
  must(query?.module === asked.module && query.expression === asked.expression, "the receipt is for another deal");
  const [module, row] = Array.isArray(value) ? value : [];
  const parties = memberOf(row, "parties");
  must(Array.isArray(parties), "the ledger has no such deal");
  must(memberOf(module, "0") === `0x${dealModuleHash}`, "the cluster's std/deal is not the standard module");
  const head = String(memberOf(row, "head")).slice("0x".length);
  return { parties, head, lastStep: Number(memberOf(row, "steps")), index, trust };
}

/** Those answers of a receipt's `changes` that a node has signed. A receipt may have others, which change nothing; a disclosure must not. */
export function signedChanges(genesis: GenesisFile, changes: readonly string[]): string[] {
  const members = membersOf(genesis, changes);
  if (!members.ok) return [];
  const { cluster, configurations } = members.value;
  const nodes = configurations.flatMap(({ configuration: { validators, standbys } }) => [...validators, ...standbys]);
  return changes.filter((frame) => {
    const opened = open(base64.decode(frame), cluster);
    if (!opened.ok || opened.value.body.$case !== "configurationResponse") return false;
    const { body, signed, signature } = opened.value;
    const input = signatureInput(sha256, body.$case, signed);
    return nodes.some(({ id, publicKey }) => id === body.value.node && isSigned(signature, input, publicKey));
  });
}

/** Undefined for a step that shows no item. */
function readStep(step: Disclosure["steps"][number], isOpening: boolean): Omit<DisclosedStep, "step"> | undefined {
  mustHaveOnly(step, ["by", "time", "root", "payments", "items"]);
  const { by, time, root, payments, items } = step;
  const isPlain = isOfForm(principalForm, by) && isOfForm(hashForm, root) && isOfForm(/^([\da-f]{2})+$/, payments);
  must(isPlain && Number.isSafeInteger(time) && (!isOpening || payments === noPayments), "a step is malformed");
  if (items === undefined) return undefined;
  const contents = items.map((item, position) => {
    const { seal, salt, content } = item;
    mustHaveOnly(item, salt === undefined ? ["seal"] : ["seal", "salt", "content"]);
    must(isOfForm(hashForm, seal), "a seal is malformed");
    if (salt === undefined) return undefined;
    must(typeof content === "string", "an item has a salt and no content");
    const opened = { salt: base64.decode(salt), content: base64.decode(content) };
    must(sealOf(sha256, kindAt(position, isOpening), opened) === seal, "an item does not match its seal");
    return opened.content;
  });
  const seals = items.map(({ seal }) => seal);
  must(rootOf(sha256, seals) === root, "the seals do not match their step");
  const documents = seals.flatMap((seal, position) => {
    const content = position < positions.documents ? undefined : contents[position];
    if (content === undefined) return [];
    const document = decodeDocument(content);
    must(document !== undefined, "a document has no valid name and type");
    return [{ seal, ...document }];
  });
  const [action, outcome] = [contents[positions.action], contents[positions.outcome]];
  return {
    by,
    time,
    payments: jsonOfPayments(payments),
    ...(action && { action }),
    ...(outcome && { outcome }),
    documents,
  };
}
