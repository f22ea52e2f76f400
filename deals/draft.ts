/** Builds a step from its contents. The party that proposes a step and those that sign it make the same checks, with this one function. */
import { newestRules } from "../hopper/ir/rules.ts";
import { textOfBytes } from "../hopper/run/codec/canonical.ts";
import type { SignedCommand } from "../state-machine/contract-command.ts";
import { decodeDocument, flawOfSize, type Item, type Opened, positions, rootOf, sealAll } from "./items.ts";
import { partiesMax, stepLifeMs, stepsMax, validEntries } from "./limits.ts";
import { type CallResult, decodeContract } from "./private-machine.ts";
import {
  type Deal,
  type Decided,
  type Proposal,
  type Refusal,
  refusal,
  type Step,
  type Surroundings,
  type Target,
  type View,
} from "./protocol.ts";
import { headOf, noPayments, stepCommand } from "./public-step.ts";

/** A step that nobody has stored yet. */
export type Draft = {
  readonly step: Step & { readonly items: readonly Item[] };
  readonly parties: readonly string[];
  /** Its signatures are missing. */
  readonly command: Omit<SignedCommand, "signatures">;
  readonly items: readonly Opened[];
  /** As this party has computed it. */
  readonly outcome: Uint8Array;
};

const noCall: CallResult = { outcome: new Uint8Array(0), payments: noPayments };

export const staleText =
  "Fault Stale: a partner has taken a step that you have not named as read; read it, and call again with its number as `after`";

/** The payments always follow from this party's own run of the call. So does the item with the outcome, if the step is its own. */
export function draftStep(own: Surroundings, by: string, proposal: Proposal, view: View): Decided<Draft> {
  const { target, time, index, keys } = proposal;
  const deal = "deal" in target ? own.disk.deal(target.deal) : undefined;
  const parties = "parties" in target ? target.parties : (deal?.parties ?? []);
  const flaw = flawOfTarget(own, target, deal, view) ?? flawOfProposal(own, parties, proposal, deal, view);
  if (flaw !== undefined) return flaw;
  const ran = runAction(own, deal, proposal.items[positions.action]?.content ?? new Uint8Array(0), by, time);
  if (!ran.ok) return ran;
  const { outcome, payments } = ran.value;
  const items = proposal.items.map((one, at) =>
    at === positions.outcome && by === own.me ? { ...one, content: outcome } : one,
  );
  const size = flawOfSize(items.map(({ content }) => content));
  if (size !== undefined) return refusal("too-large", size);
  const sealed = sealAll(own.sha256, items, deal === undefined);
  const seals = sealed.map(({ seal }) => seal);
  const shown = { before: deal?.head, by, time, root: rootOf(own.sha256, seals), payments };
  const head = headOf(own.sha256, parties, shown);
  const step = { ...shown, deal: deal?.id ?? head, number: deal === undefined ? 0 : deal.steps + 1, head };
  const inner = stepCommand(step.deal, parties, shown, view.module);
  const command = { kind: "signed", inner, until: index + validEntries, keys: keys.map(textOfBytes) } as const;
  return { ok: true, value: { step: { ...step, items: sealed }, parties, command, items, outcome } };
}

/** True if the party has all steps up to the public head of this view, and no later one. */
export function isAtHead(deal: Deal | undefined, view: View): boolean {
  return deal?.head === view.row?.head && view.index >= (deal?.index ?? 0);
}

function flawOfTarget(own: Surroundings, target: Target, deal: Deal | undefined, view: View): Refusal | undefined {
  if ("parties" in target) {
    const { parties } = target;
    if (parties.length > partiesMax) return refusal("too-large", `a deal has at most ${partiesMax} parties`);
    if (new Set(parties).size < parties.length) return refusal("malformed", "a party is listed twice");
    const stranger = parties.find((party) => party !== own.me && own.partner(party) === undefined);
    return stranger === undefined
      ? undefined
      : refusal("refused", `the party ${stranger} is not a partner of its gateway`);
  }
  if (deal?.isErased) return refusal("gone", "the deal is erased");
  if (!isAtHead(deal, view)) return refusal("behind", "the gateway lacks steps of this deal; run juno deal restore");
  if (deal?.head === undefined) return refusal("not-found", "there is no such deal");
  if (deal.head !== target.before) return refusal("stale", staleText);
  return deal.steps < stepsMax ? undefined : refusal("too-large", `a deal has at most ${stepsMax} steps; open another`);
}

function flawOfProposal(
  own: Surroundings,
  parties: readonly string[],
  { time, index, keys, items }: Proposal,
  deal: Deal | undefined,
  view: View,
): Refusal | undefined {
  const size = flawOfSize(items.map(({ content }) => content));
  if (size !== undefined) return refusal("too-large", size);
  const documents = items.slice(positions.documents);
  if (
    items[positions.key]?.content.length !== 32 ||
    items.length < positions.documents ||
    keys.length !== parties.length
  )
    return refusal("malformed", "a step needs its key, action and outcome, and a public key for each party");
  if (documents.some(({ content }) => decodeDocument(content) === undefined))
    return refusal("malformed", "a document has no valid name and type");
  if (textOfBytes(keys[parties.indexOf(own.me)] ?? new Uint8Array(0)) !== textOfBytes(own.publicKey))
    return refusal("behind", "the gateway's key is being replaced");
  // A step with a time in the future would stay pending for as long as its sender likes.
  if (index > view.index || time > view.now) return refusal("behind", "the gateway's copy of the ledger is behind");
  if (time < (deal?.time ?? 0)) return refusal("refused", "the step's time is before that of the last step");
  return view.now > time + stepLifeMs ? refusal("behind", "the step has expired") : undefined;
}

function runAction(
  own: Surroundings,
  deal: Deal | undefined,
  action: Uint8Array,
  by: string,
  time: number,
): Decided<CallResult> {
  if (action.length === 0) return { ok: true, value: noCall };
  if (deal === undefined) return checkOpening(own, action);
  if (deal.contract === undefined) return refusal("malformed", "this deal has no contract");
  if (!own.allows(deal.contract)) return notAllowed(deal.contract.hash);
  const ran = own.tryCall(deal, { payload: action, by, time });
  return ran.ok ? ran : refusal("refused", ran.reason);
}

/** The hash of a contract does not cover its rules, so a partner could otherwise choose rules with known faults. */
function checkOpening(own: Surroundings, action: Uint8Array): Decided<CallResult> {
  const contract = decodeContract(action);
  if (contract === undefined) return refusal("malformed", "the contract is malformed");
  if (contract.rules !== newestRules)
    return refusal(
      "refused",
      `it opens deals under rules ${newestRules}, not ${contract.rules}; upgrade the gateway with the older version of Juno`,
    );
  if (!own.allows(contract)) return notAllowed(contract.hash);
  if (own.allows(contract, newestRules)) return { ok: true, value: noCall };
  return refusal("refused", "the contract was allowed under older rules; allow it again with juno deal allow");
}

function notAllowed(hash: string): Refusal {
  return refusal("refused", `the contract ${hash.slice(0, 16)} is not allowed; allow it with juno deal allow`);
}
