/**
 * Checks a receipt: validators' signed answers that show a command's result, or the answer to a query. It needs the genesis, and no
 * network.
 *
 *     const checked = checkReceipt(genesis, JSON.parse(await readFile("paid.json", "utf8")), invoice);
 *     if (checked.ok) console.log(checked.value.call, checked.value.ok, checked.value.events);
 *
 * Source: docs/clients/receipts.md.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { base64 } from "@scure/base";
import type { ModuleInterface } from "../hopper/json/interface.ts";
import { applicationText } from "../state-machine/application.ts";
import { type TypedOutcome, typedAnswer, typedOutcome } from "../state-machine/typed-outcome.ts";
import { createCommandReader } from "../wire/command-reader.ts";
import type { InForce } from "../wire/configuration.ts";
import { decode, open } from "../wire/envelope.ts";
import * as proto from "../wire/gen/juno.ts";
import { validatorsMax } from "../wire/limits.ts";
import { receiptSignersOf } from "../wire/quorum.ts";
import { innerOutcomeOf, readResultQuestion } from "../wire/receipt-question.ts";
import { signatureInput } from "../wire/signature-input.ts";
import { type Checked, sameBytes } from "../wire/types.ts";
import { checkProofUnder, contentOf, type Proof, type Proven } from "./check-proof.ts";
import { checkReportedEntry, type ReportedEntry } from "./check-reported-entry.ts";
import type { GenesisFile } from "./genesis.ts";
import { inForceAt, keysOf, type Members, membersByProofs, membersOf } from "./members.ts";
import { type Outcome, readOutcome } from "./outcome.ts";
import { type Trust, trustOf, underText } from "./trust.ts";
import { isSigned } from "./verify.ts";

/** Bytes are in base64. */
export type Receipt = {
  readonly version: 1;
  /** The inner question of wire/receipt-question.ts. */
  readonly question: string;
  /** Validators' signed answers. */
  readonly answers: readonly string[];
  /** For a result: shows which command has that index, client and request. */
  readonly proof?: Proof;
  /** Nodes' signed answers that prove the changes of the members since the genesis. */
  readonly changes: readonly string[];
};

/** The receipt of a past entry. If no validator has reported the result, it has only a `proof`, for `checkProof`. */
export type EntryReceipt = {
  readonly version: 2;
  readonly changes: readonly string[];
  /** The proofs of the changes in base64, if no node was left to sign an answer with them. */
  readonly proofs?: readonly string[];
} & (ReportedEntry | { readonly proof: Proof });

/** All of it is read from signed bytes. A receipt can also show a refusal: look at `ok`. */
export type Verified = Outcome &
  TypedOutcome &
  Partial<Omit<Proven, "index" | "signers" | "trust">> & {
    /** The command's log index, or the last entry that had taken effect when the query was answered. */
    readonly index: number;
    readonly query?: { readonly module: string; readonly expression: string };
    /** The validators that signed the answer. */
    readonly nodes: readonly number[];
    readonly trust: Trust;
    /** For the receipt of a past entry: it was committed no later, in RFC 3339. */
    readonly time?: string;
    /** Set for the receipt of a past entry. */
    readonly isResultProved?: true;
    /** The entry had no effect: its request was repeated or came too late. `ok` is false. */
    readonly repeat?: true;
  };

export const noReceiptText = "not a receipt of version 1 or 2";
export const proofOnlyText =
  "it does not show the command's result; checkProof(genesis, receipt) checks that the entry is in the log";

type Agreed = Pick<Verified, "index" | "nodes" | "trust"> & { readonly outcome: Uint8Array };

/**
 * The genesis has to be yours; add your newest configuration by `withConfiguration`. With the `called` module's interface, a call's
 * arguments have names and values. Never throws.
 */
export function checkReceipt(
  genesis: GenesisFile,
  receipt: Receipt | EntryReceipt,
  called?: ModuleInterface,
): Checked<Verified> {
  try {
    if (receipt.version !== 1 && receipt.version !== 2) return refuse(noReceiptText);
    const members =
      receipt.version === 2 && receipt.proofs !== undefined
        ? membersByProofs(genesis, receipt.proofs)
        : membersOf(genesis, receipt.changes);
    if (!members.ok) return members;
    if (receipt.version === 2)
      return "proof" in receipt ? refuse(proofOnlyText) : pastResultOf(members.value, receipt, called);
    const agreed = agreementOf(members.value, receipt.answers);
    if (!agreed.ok) return agreed;
    const question = base64.decode(receipt.question);
    const outcome = innerOutcomeOf(question, agreed.value.outcome);
    if (outcome === undefined) return refuse("the answers are to another question");
    const asked = readResultQuestion(question);
    if (asked === undefined) return answerOf(members.value, question, { ...agreed.value, outcome });
    if (receipt.proof === undefined) return refuse("the proof of the command's entry is missing");
    const entry = checkProofUnder(members.value, receipt.proof, called);
    return entry.ok ? resultOf(asked, entry.value, { ...agreed.value, outcome }) : entry;
  } catch {
    return refuse("malformed receipt");
  }
}

function pastResultOf(members: Members, entry: ReportedEntry, called?: ModuleInterface): Checked<Verified> {
  const reported = checkReportedEntry(members, entry);
  if (!reported.ok) return reported;
  const [envelope, outcome] = [base64.decode(entry.signed), base64.decode(entry.outcome)];
  const command = createCommandReader(members.cluster);
  if (!command.read(envelope, 0, envelope.length)) return refuse("not a command of this cluster");
  const { client, request, payloadStart, payloadEnd } = command;
  const content = contentOf(members, client, envelope.subarray(payloadStart, payloadEnd), called);
  const shown = { index: entry.index, client, request, ...content, ...reported.value, isResultProved: true } as const;
  if (outcome.length === 0) {
    const text = "The entry had no effect: its request was repeated or came too late";
    return { ok: true, value: { ...shown, repeat: true, ok: false, text, changes: [] } };
  }
  const read = readOutcome(outcome);
  return { ok: true, value: { ...shown, ...read, ...typedOutcome(read) } };
}

function refuse(reason: string): Checked<never> {
  return { ok: false, reason };
}

/**
 * At the index of a change, the validators before it or those after it may answer. The reader's own configuration is the exception:
 * its index may be the present one, for which former validators must not speak.
 */
function answeringAt(members: Members, index: number): ReadonlySet<InForce | undefined> {
  const after = inForceAt(members, index + 1);
  return new Set(after === members.trusted ? [after] : [after, inForceAt(members, index)]);
}

function agreementOf(members: Members, frames: readonly string[]): Checked<Agreed> {
  if (frames.length > validatorsMax) return refuse("more answers than a cluster has validators");
  const answers = frames.flatMap((frame) => {
    const opened = open(base64.decode(frame), members.cluster);
    if (!opened.ok || opened.value.body.$case !== "queryResponse") return [];
    const { body, signed, signature } = opened.value;
    return [{ ...body.value, signature, input: signatureInput(sha256, body.$case, signed) }];
  });
  const [first] = answers;
  if (first === undefined || answers.length < frames.length) return refuse("not answers of this cluster");
  const { index, outcome } = first;
  if (answers.some((one) => one.index !== index || !sameBytes(one.outcome, outcome)))
    return refuse("the answers differ");
  const nodes = [...new Set(answers.map(({ node }) => node))].sort((a, b) => a - b);
  let reason = "";
  for (const inForce of answeringAt(members, index)) {
    const validators = keysOf(inForce);
    const wrong = answers.find(({ node, signature, input }) => {
      const key = validators.get(node);
      return key === undefined || !isSigned(signature, input, key);
    });
    const needed = receiptSignersOf(Math.max(1, validators.size));
    if (inForce !== undefined && wrong === undefined && nodes.length >= needed)
      return { ok: true, value: { index, outcome, nodes, trust: trustOf(members, inForce, nodes) } };
    reason =
      wrong === undefined
        ? `${nodes.length} of ${needed} validators have answered`
        : `the answer of node ${wrong.node} is not signed by a validator of index ${index}`;
    reason += underText(members, inForce);
  }
  return refuse(reason);
}

function answerOf(
  { hasApplication }: Members,
  question: Uint8Array,
  { outcome, ...agreed }: Agreed,
): Checked<Verified> {
  const end = question.indexOf(0x0a);
  const [module = "", ...lines] =
    hasApplication && end >= 0
      ? [question.subarray(0, end), question.subarray(end + 1)].map(applicationText)
      : new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(question).split("\n");
  const answer = readOutcome(outcome);
  return {
    ok: true,
    value: { ...agreed, query: { module, expression: lines.join("\n") }, ...answer, ...typedAnswer(answer) },
  };
}

function resultOf(
  asked: Pick<Proven, "client" | "request">,
  proven: Proven,
  { index, outcome, nodes, trust }: Agreed,
): Checked<Verified> {
  const { signers: _, ...entry } = proven;
  const result = decode(proto.CommandResponse, outcome)?.results[0];
  if (result === undefined) return refuse("the validators did not have the result");
  if (result.index !== entry.index || asked.client !== entry.client || asked.request !== entry.request)
    return refuse("the proof is for another command");
  // Otherwise former validators could sign any result of a later command.
  if (index < entry.index) return refuse(`the answers are from index ${index}, before the command`);
  const read = readOutcome(result.outcome);
  return { ok: true, value: { ...entry, nodes, trust, ...read, ...typedOutcome(read) } };
}
