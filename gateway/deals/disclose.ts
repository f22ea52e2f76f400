/** Makes a disclosure, which sdk/check-disclosure.ts checks. */
import { type Item, positions } from "../../deals/items.ts";
import { disclosureFileBytesMax } from "../../deals/limits.ts";
import { decodeContract, withoutComments } from "../../deals/private-machine.ts";
import { refusal } from "../../deals/protocol.ts";
import type { Disclosure } from "../../sdk/check-disclosure.ts";
import type { DealChoice } from "../../sdk/types.ts";
import { type Host, proveDeal } from "./host.ts";
import { disclosureBytesMax } from "./limits.ts";
import { type Read, readCopy } from "./operations.ts";
import { contentOf, documentsOf, itemsOf, receiptOf, type StoredStep, sourcesOf, stepsFrom } from "./store.ts";

const tooLarge = refusal(
  "too-large",
  `a disclosure has at most ${disclosureBytesMax} bytes of items, in a file of ${disclosureFileBytesMax} bytes; disclose single steps`,
);

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");

export async function disclose(host: Host, id: string, choice: DealChoice): Promise<Read<Disclosure>> {
  const { store } = host;
  const { all = false, step: first = 0, seals = [], call = false } = choice;
  const copy = await readCopy(host, id);
  if (!copy.ok) return copy;
  const isNew = (await proveDeal(host, id)) && copy.warning === undefined;
  const [proven, last = 0] = [receiptOf(store, id), store.deal(id)?.steps];
  if (first > last) return refusal("not-found", `the deal's last step here is ${last}`);
  const steps = stepsFrom(store, id, "done", first, Math.max((proven?.step ?? -1) + 1 - first, 0));
  const [shown] = steps;
  if (proven === undefined || shown === undefined)
    return refusal("behind", `no receipt for step ${first} is stored; getting one needs the cluster, and all steps`);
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
    if (bytes > disclosureBytesMax) return tooLarge;
    listed.push(entryOf(step, items));
  }
  // Nobody has checked the sources in a partner's opening, so the reader gets the party's own if they differ.
  const copies =
    first === 0 && (all || call) ? [sourcesOf(store, id), decodeContract(contentOf(store, id, positions.action))] : [];
  const [own, sent] = copies.map((one) => one && base64(withoutComments(one)));
  const proof = { disclosure: 1, deal: id, receipt: JSON.parse(proven.json), before: shown.before ?? null } as const;
  const value = { ...proof, steps: listed, ...(own && own !== sent && { sources: own }) };
  if (JSON.stringify(value).length >= disclosureFileBytesMax) return tooLarge;
  const warning = `this uses a stored receipt${proven.isFormer ? " of the cluster before its recovery" : ""}, which proves the deal up to step ${proven.step}; it may have later steps`;
  return { ok: true, value, ...(!isNew && { warning }) };
}

function entryOf(
  { by, time, root, payments }: StoredStep,
  items: readonly Item[] | undefined,
): Disclosure["steps"][number] {
  const shown = items?.map(({ seal, opened }) => ({
    seal,
    ...(opened && { salt: base64(opened.salt), content: base64(opened.content) }),
  }));
  return { by, time, root, payments, ...(shown && { items: shown }) };
}
