/**
 * The protocol by which the parties of a deal take one step. protocol.ts has its events and effects.
 *
 * 1. The caller's party runs the call, and proposes the step to each other party.
 * 2. Each of those runs the call too, stores the step as pending, and only then signs the public command.
 * 3. The caller's party stores the step with all signatures, adds its own, and submits the command.
 * 4. Every party follows the deal's public row (follow.ts). Of competing steps, the ledger accepts one.
 *
 * Owns  the proposals that wait for signatures. A crash loses them, which is safe: their commands lack this party's signature
 * Rule  no signature of a party leaves it before the step is on its disk
 */
import { hexToBytes } from "@noble/hashes/utils.js";
import { textOfBytes } from "../hopper/run/codec/canonical.ts";
import { encodeContractCommand, signingBytes } from "../state-machine/contract-command.ts";
import { sameBytes } from "../wire/types.ts";
import { type Draft, draftStep, isAtHead, staleText } from "./draft.ts";
import { acceptFetched, dropStep, follow, verdictOf } from "./follow.ts";
import { bytesOfItems, contentAt, positions } from "./items.ts";
import { pendingBytesMax, pendingStepsMax } from "./limits.ts";
import { flawOfLimits } from "./payments.ts";
import {
  type Decided,
  type Effect,
  type Event,
  type Proposal,
  type Refusal,
  type Request,
  refusal,
  type Surroundings,
  type View,
} from "./protocol.ts";

type Attempt = Draft & {
  readonly key: string;
  readonly keys: readonly Uint8Array[];
  readonly signatures: Map<string, Uint8Array>;
};

/** The attempts are by head. */
export type Party = { readonly attempts: Map<string, Attempt> };

export function createParty(): Party {
  return { attempts: new Map() };
}

export function step(party: Party, event: Event, own: Surroundings): Effect[] {
  switch (event.kind) {
    case "follow":
      return follow(own, event.deal, event.view);
    case "request":
      return onRequest(party, own, event.request, event.view);
    case "proposal":
      return onProposal(own, event.from, event.proposal, event.view);
    case "signature":
      return onSignature(party, own, event);
    case "refused":
      return onRefused(own, event);
    case "fetched":
      return acceptFetched(own, event.wanted, event.steps);
  }
}

function onRequest(party: Party, own: Surroundings, request: Request, view: View): Effect[] {
  const { key, action, documents, salts, keys } = request;
  const earlier = own.disk.stepOfKey(key);
  if (earlier?.state === "done") return [{ kind: "answer", key, verdict: { effect: "done", head: earlier.head } }];
  if (earlier?.state === "pending" || party.attempts.values().some((one) => one.key === key)) return [];
  const deal = "deal" in request.target ? own.disk.deal(request.target.deal) : undefined;
  const target = "deal" in request.target ? { ...request.target, before: deal?.head ?? "" } : request.target;
  const items = [hexToBytes(key), action, new Uint8Array(0), ...documents].map((content, position) => ({
    salt: salts[position] ?? new Uint8Array(0),
    content,
  }));
  const proposal = { target, time: view.now, index: view.index, keys, items };
  const refuse = (refused: Refusal): Effect[] => {
    // The steps that this party lacks may include one with this key.
    const mayKnowAll = "parties" in target || (isAtHead(deal, view) && deal?.isErased !== true);
    const verdict = mayKnowAll ? verdictOf(refused, deal, view.now) : ({ ...refused, effect: "unknown" } as const);
    return [{ kind: "answer", key, verdict }];
  };
  let last = own.disk.held(deal?.head ?? "");
  const { after = last?.head } = request;
  while (last?.by === own.me && last.head !== after) last = own.disk.held(last.before ?? "");
  if (last?.head !== after) return refuse(refusal("stale", staleText));
  const draft = draftStep(own, own.me, proposal, view);
  if (!draft.ok) return refuse(draft);
  const { head, payments } = draft.value.step;
  const flaw = flawOfLimits(payments, own.me, request.limits);
  if (flaw !== undefined) return refuse(refusal("refused", flaw));
  const attempt = { ...draft.value, key, keys, signatures: new Map() };
  const others = attempt.parties.filter((one) => one !== own.me);
  if (others.length === 0) return submit(own, attempt);
  party.attempts.set(head, attempt);
  return others.map((to) => ({ kind: "propose", to, head, proposal: { ...proposal, items: attempt.items } }));
}

function onProposal(own: Surroundings, from: string, proposal: Proposal, view: View): Effect[] {
  const reply = (answer: Decided<Uint8Array>): Effect => ({ kind: "reply", answer });
  const { target } = proposal;
  const parties = ("parties" in target ? target.parties : view.row?.parties) ?? [];
  // A stranger gets the same answer whether or not this party has the deal.
  const isParty = parties.includes(from) && parties.includes(own.me) && from !== own.me;
  if (!isParty) return [reply(refusal("not-found", "there is no such deal"))];
  const full = flawOfRoom(own, from, proposal);
  const draft = full ?? draftStep(own, from, proposal, view);
  if (!draft.ok) return [reply(draft)];
  const { step: drafted, command, outcome } = draft.value;
  if (!sameBytes(outcome, contentAt(drafted.items, positions.outcome)))
    return [reply(refusal("refused", "its gateway computes a different outcome"))];
  if (own.disk.deal(drafted.head)?.isErased || own.disk.held(drafted.head)?.state === "done")
    return [reply(refusal("stale", staleText))];
  const held = { ...drafted, state: "pending", key: undefined, command: undefined } as const;
  const write: Effect = { kind: "write", write: { kind: "hold", parties, steps: [held] } };
  return [write, reply({ ok: true, value: own.sign(signingBytes(own.cluster, command)) })];
}

function flawOfRoom({ disk, partner }: Surroundings, from: string, { items }: Proposal): Refusal | undefined {
  const added = bytesOfItems(items.map(({ content }) => content));
  const { bytes, pending, pendingBytes } = disk.usage(from);
  if (pending >= pendingStepsMax || pendingBytes + added > pendingBytesMax)
    return refusal("busy", `a partner has at most ${pendingStepsMax} pending steps, of ${pendingBytesMax} bytes`);
  const bytesMax = partner(from)?.bytesMax ?? 0;
  return bytes + added > bytesMax
    ? refusal("too-large", `it stores at most ${bytesMax} bytes for a partner; juno deal partner --gib raises that`)
    : undefined;
}

function onSignature(party: Party, own: Surroundings, event: Extract<Event, { kind: "signature" }>): Effect[] {
  const { head, from, answer } = event;
  const attempt = party.attempts.get(head);
  if (attempt === undefined) return [];
  const { parties, keys, command, signatures } = attempt;
  const key = keys[parties.indexOf(from)] ?? new Uint8Array(0);
  const isValid = answer.ok && own.verify(answer.value, signingBytes(own.cluster, command), key);
  if (isValid && signatures.set(from, answer.value).size < parties.length - 1) return [];
  party.attempts.delete(head);
  if (isValid) return submit(own, attempt);
  const { code, reason } = answer.ok ? refusal("refused", "its signature is not valid") : answer;
  // Other codes would say that this party lacks the deal, or that its caller has made a mistake.
  const passed = code === "not-found" || code === "gone" || code === "malformed" ? "refused" : code;
  return giveUp(own, attempt, refusal(passed, `${own.partner(from)?.name ?? from} has not signed: ${reason}`));
}

function giveUp({ disk }: Surroundings, { key, step: { deal, time } }: Attempt, refused: Refusal): Effect[] {
  const earlier = disk.stepOfKey(key);
  const verdict =
    earlier?.state === "done"
      ? ({ effect: "done", head: earlier.head } as const)
      : verdictOf(refused, disk.deal(deal), time);
  return [{ kind: "answer", key, verdict }];
}

function submit(own: Surroundings, attempt: Attempt): Effect[] {
  const { key, parties, signatures } = attempt;
  const { deal, head, before } = attempt.step;
  const present = own.disk.deal(deal);
  if (present?.isErased) return giveUp(own, attempt, refusal("gone", "the deal is erased"));
  if (present?.head !== before) return giveUp(own, attempt, refusal("stale", staleText));
  signatures.set(own.me, own.sign(signingBytes(own.cluster, attempt.command)));
  const command = encodeContractCommand({
    ...attempt.command,
    signatures: parties.map((one) => textOfBytes(signatures.get(one) ?? new Uint8Array(0))),
  });
  return [
    { kind: "write", write: { kind: "hold", parties, steps: [{ ...attempt.step, state: "pending", key, command }] } },
    { kind: "submit", deal, head, command },
  ];
}

/**
 * After these refusals a signed command can never run: it is spent, its last index has passed, or one of its keys is retired. A command
 * that is refused for the quota of its submitter is not spent, and ends with its time.
 */
function isFinal(text: string): boolean {
  return (
    /^(Fault |Error: (this command has run before|it was to run by|the signature of key))/.test(text) &&
    !text.includes("is not spent")
  );
}

function onRefused(own: Surroundings, { head, index, text, view }: Extract<Event, { kind: "refused" }>): Effect[] {
  const held = own.disk.held(head);
  if (held?.state !== "pending" || !isFinal(text)) return [];
  const deal = own.disk.deal(held.deal);
  // If the command has run before, only a later view shows whether it succeeded then.
  if (view.index < index || !isAtHead(deal, view)) return [];
  return dropStep(held, verdictOf(refusal("refused", `the ledger has refused the step: ${text}`), deal, view.now));
}
