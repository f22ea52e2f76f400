/** Answers the questions of partners. A partner learns nothing of a deal of which it is no party, not even that this gateway has it. */
import { bytesOfItems, positions } from "../../deals/items.ts";
import { stepBytesMax } from "../../deals/limits.ts";
import { type Decided, type FetchedStep, type Proposal, type Refusal, refusal } from "../../deals/protocol.ts";
import { lagMs } from "../limits.ts";
import { followDeal, type Host, handle } from "./host.ts";
import { headerBytesMax, refusedBurstMs, refusedShare } from "./limits.ts";
import type { Answers } from "./partner-server.ts";
import { itemsOf, openedAt, partiesOf, placesOf, type Store } from "./store.ts";

const noDeal: Refusal = refusal("not-found", "there is no such deal");

export function partnerAnswers(host: Host): Answers {
  const { store } = host;
  /** By partner: when its refused proposals are paid off, by `performance.now`. */
  const restedAt = new Map<string, number>();
  const isParty = (from: string, deal: string): boolean => partiesOf(store, deal).includes(from);
  return {
    propose: (from, proposal) => answerProposal(host, restedAt, from, proposal),
    settled: async (from, { deal, index }) => {
      if (!isParty(from, deal)) return noDeal;
      await followDeal(host, deal, { atLeast: index, waitMs: lagMs, mayFetch: false });
      return { ok: true, value: null };
    },
    steps: async (from, { deal, head }) =>
      isParty(from, deal) ? { ok: true, value: stepsBefore(store, deal, head) } : noDeal,
    document: async (from, { deal, seal }) => {
      if (!isParty(from, deal)) return noDeal;
      const [place] = placesOf(store, deal, seal);
      const opened = place && openedAt(store, place.head, place.position);
      return opened === undefined ? refusal("gone", "it does not have this document") : { ok: true, value: opened };
    },
  };
}

async function answerProposal(
  host: Host,
  restedAt: Map<string, number>,
  from: string,
  proposal: Proposal,
): Promise<Decided<Uint8Array>> {
  const { target, index: atLeast } = proposal;
  const asked = { atLeast, waitMs: lagMs };
  const view = await ("deal" in target ? followDeal(host, target.deal, asked) : host.ledger.readRows(asked));
  if (!view.ok) return view;
  // A signed step counts against the partner's pending steps. A refused one would cost it nothing.
  const startedAt = performance.now();
  const owedMs = Math.max((restedAt.get(from) ?? 0) - startedAt, 0);
  if (owedMs > refusedBurstMs / refusedShare)
    return refusal("busy", "it has had to refuse too many steps of this party");
  const effects = handle(host, { kind: "proposal", from, proposal, view: view.value });
  const answer = effects.find((effect) => effect.kind === "reply")?.answer;
  if (answer === undefined) throw new Error("assert: a proposal has a reply");
  if (!answer.ok) restedAt.set(from, startedAt + owedMs + (performance.now() - startedAt) / refusedShare);
  return answer;
}

/** More than the JSON of a step without its items and payments, and than that of an item. */
const [stepJsonBytes, itemJsonBytes] = [400, 150];

/** As many as fit into one message. */
export function stepsBefore(store: Store, deal: string, last: string): FetchedStep[] {
  const steps: FetchedStep[] = [];
  let [jsonBytes, contentBytes] = [0, 0];
  for (let held = store.held(last); held?.deal === deal; held = store.held(held.before ?? "")) {
    const { before, by, time, root, payments } = held;
    const items = itemsOf(store, held.head, (position) => position < positions.documents);
    jsonBytes += stepJsonBytes + payments.length + itemJsonBytes * items.length;
    contentBytes += bytesOfItems(items.flatMap(({ opened }) => (opened ? [opened.salt, opened.content] : [])));
    if (steps.length > 0 && (jsonBytes > headerBytesMax || contentBytes > stepBytesMax)) break;
    steps.push({ before, by, time, root, payments, items });
  }
  return steps;
}
