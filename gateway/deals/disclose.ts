/** Makes a disclosure, which sdk/check-disclosure.ts checks. */
import { type Item, positions } from "../../deals/items.ts";
import { stepsMax } from "../../deals/limits.ts";
import { type Decided, refusal } from "../../deals/protocol.ts";
import { rowQuestion } from "../../deals/public-step.ts";
import { memberOf } from "../../hopper/json/interface.ts";
import type { Disclosure } from "../../sdk/check-disclosure.ts";
import type { DealChoice } from "../../sdk/types.ts";
import { typedAnswer } from "../../state-machine/typed-outcome.ts";
import { flawOfStanding, followDeal, type Host } from "./host.ts";
import { disclosureBytesMax } from "./limits.ts";
import { documentsOf, itemsOf, type StoredStep, stepsFrom } from "./store.ts";

export async function disclose(host: Host, id: string, choice: DealChoice): Promise<Decided<Disclosure>> {
  const { store, ledger } = host;
  const { all = false, step: first = 0, seals = [], call = false } = choice;
  const before = await followDeal(host, id);
  if (!before.ok) return before;
  const flaw = flawOfStanding(host, id, before.value);
  if (flaw !== undefined) return flaw;
  const { module, expression } = rowQuestion(id);
  const proven = await ledger.prove(`${module}\n${expression}`, before.value.index);
  if (!proven.ok) return refusal("behind", `the validators have not signed the deal's row: ${proven.reason}`);
  // The validators may have answered after a further step.
  const after = await followDeal(host, id, { atLeast: proven.value.index });
  if (!after.ok) return after;
  const row = memberOf(typedAnswer({ ok: true, text: proven.value.text }).value, "1");
  const last = Number(memberOf(row, "steps"));
  if (first > last) return refusal("not-found", `the deal's last step is ${last}`);
  const steps = stepsFrom(store, id, "done", first, stepsMax + 1).filter(({ number }) => number <= last);
  const [shown] = steps;
  if (shown === undefined || steps.at(-1)?.number !== last)
    return refusal("behind", "this gateway lacks the last steps");
  const stored = documentsOf(store, shown.head);
  const lacking = seals.find((seal) => !stored.some((one) => one.seal === seal && one.label !== undefined));
  if (lacking !== undefined)
    return refusal("not-found", `step ${first} has no stored document with the seal ${lacking}`);
  // The hash of an idempotency key is never shown.
  const isShown = (position: number, seal: string): boolean =>
    position >= positions.documents ? all || seals.includes(seal) : position !== positions.key && (all || call);
  const listed: Disclosure["steps"][number][] = [];
  let bytes = 0;
  for (const step of steps) {
    const items = all || step === shown ? itemsOf(store, step.head, isShown) : undefined;
    for (const { opened } of items ?? []) bytes += opened?.content.length ?? 0;
    if (bytes > disclosureBytesMax)
      return refusal("too-large", `a disclosure has at most ${disclosureBytesMax} bytes; disclose single steps`);
    listed.push(entryOf(step, items));
  }
  return {
    ok: true,
    value: { disclosure: 1, deal: id, receipt: proven.value.receipt, before: shown.before ?? null, steps: listed },
  };
}

function entryOf(
  { by, time, root, payments }: StoredStep,
  items: readonly Item[] | undefined,
): Disclosure["steps"][number] {
  const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
  const shown = items?.map(({ seal, opened }) => ({
    seal,
    ...(opened && { salt: base64(opened.salt), content: base64(opened.content) }),
  }));
  return { by, time, root, payments, ...(shown && { items: shown }) };
}
