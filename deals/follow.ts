/**
 * Brings a party's disk to a deal's public head. A step takes effect here and nowhere else.
 *
 * Rule  a head covers the head before it, so steps that lead to the public head are the true ones, whoever has sent them
 * Rule  a pending step is deleted only when a view shows that it can never take effect
 */
import { bytesToHex } from "@noble/hashes/utils.js";
import { staleText } from "./draft.ts";
import { contentAt, kindAt, positions, rootOf, sealOf } from "./items.ts";
import { stepLifeMs } from "./limits.ts";
import {
  type Deal,
  type Effect,
  type FetchedStep,
  type Held,
  type Refusal,
  refusal,
  type Surroundings,
  type Verdict,
  type View,
  type Wanted,
} from "./protocol.ts";
import { headOf, noPayments } from "./public-step.ts";

/** For a request whose step can no longer take effect. A forgotten command with the same key still may. */
export function verdictOf(refused: Refusal, deal: Pick<Deal, "doubtUntil"> | undefined, now: number): Verdict {
  return { ...refused, effect: now <= (deal?.doubtUntil ?? -1) ? "unknown" : "never" };
}

export function dropStep({ head, key }: Held, verdict: Verdict): Effect[] {
  const write: Effect = { kind: "write", write: { kind: "drop", head } };
  return key === undefined ? [write] : [write, { kind: "answer", key, verdict }];
}

export function follow(own: Surroundings, id: string, view: View): Effect[] {
  const { disk, me } = own;
  const deal = disk.deal(id);
  const { row } = view;
  if (deal?.isErased || view.index < (deal?.index ?? 0) || row?.parties.includes(me) === false) return [];
  if (row?.head === deal?.head) return disk.pending(id).flatMap((held) => awaitEnd(held, deal, view));
  const chain: Held[] = [];
  for (let head = row?.head; row !== undefined && head !== undefined; head = chain.at(-1)?.before) {
    const held = disk.held(head);
    const number = row.steps - chain.length;
    if (held === undefined) return [{ kind: "fetch", wanted: { deal: id, parties: row.parties, head, number } }];
    if (held.state === "done") break;
    chain.push(held);
  }
  return advance(own, id, view, chain);
}

function awaitEnd(held: Held, deal: Deal | undefined, view: View): Effect[] {
  const { head, time, command } = held;
  if (view.now > time + stepLifeMs) {
    const late = refusal("behind", "the step did not reach the ledger within its two minutes");
    return dropStep(held, verdictOf(late, deal, view.now));
  }
  return command === undefined ? [] : [{ kind: "submit", deal: held.deal, head, command }];
}

/** `chain` has the steps that are not done yet, from the public head backwards. */
function advance({ disk }: Surroundings, id: string, view: View, chain: readonly Held[]): Effect[] {
  const wasMissing = chain.some(({ state }) => state === "fetched");
  const doubtUntil = wasMissing ? view.now + stepLifeMs : (disk.deal(id)?.doubtUntil ?? -1);
  const heads = chain.map(({ head }) => head);
  const kept = (view.row?.steps ?? -1) - chain.length;
  const verdicts = new Map<string | undefined, Verdict>();
  for (const { key } of disk.pending(id))
    verdicts.set(key, verdictOf(refusal("stale", staleText), { doubtUntil }, view.now));
  for (const { key, head } of chain) verdicts.set(key, { effect: "done", head });
  return [
    { kind: "write", write: { kind: "advance", deal: id, view, kept, heads, doubtUntil } },
    ...[...verdicts].flatMap(([key, verdict]): Effect[] =>
      key === undefined ? [] : [{ kind: "answer", key, verdict }],
    ),
  ];
}

/** Stores the steps up to the first one that is false. */
export function acceptFetched(own: Surroundings, wanted: Wanted, fetched: readonly FetchedStep[]): Effect[] {
  const { deal, parties } = wanted;
  const steps = [];
  let head: string | undefined = wanted.head;
  for (const step of fetched) {
    if (head === undefined || own.disk.held(head) !== undefined || !hasHead(own, parties, step, head)) break;
    const key = step.by === own.me ? bytesToHex(contentAt(step.items, positions.key)) : undefined;
    const number: number = wanted.number - steps.length;
    steps.push({ ...step, deal, number, head, state: "fetched", key, command: undefined } as const);
    head = step.before;
  }
  const isWanted = steps.length > 0 && own.disk.deal(deal)?.isErased !== true;
  return isWanted ? [{ kind: "write", write: { kind: "hold", parties, steps } }] : [];
}

function hasHead({ sha256 }: Surroundings, parties: readonly string[], step: FetchedStep, head: string): boolean {
  const { before, items, root, payments } = step;
  // The head of an opening does not cover payments.
  if (before === undefined && payments !== noPayments) return false;
  try {
    const isSealed = items.every(({ seal, opened }, position) =>
      opened === undefined
        ? position >= positions.documents
        : sealOf(sha256, kindAt(position, before === undefined), opened) === seal,
    );
    const seals = items.map(({ seal }) => seal);
    return isSealed && rootOf(sha256, seals) === root && headOf(sha256, parties, step) === head;
  } catch {
    return false;
  }
}
