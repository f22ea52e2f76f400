/**
 * Checks results and the effects of errors. Equal payments cannot be told apart in the log, so they are counted: the log has at least
 * those that were reported as done, and at most those that were not reported as never.
 */
import type { Payment } from "../bank.ts";
import type { Effect, Of } from "../observations.ts";
import type { Checking } from "./check.ts";
import { type Flaw, outcomeDiffers } from "./compare.ts";

/** One payment that a user wants, with all its repeats. */
export type Order = {
  readonly name: string;
  effect: Effect;
  index?: number;
  /** The payment is not among the entries up to this one. */
  after: number;
  /** The highest index that anyone knew when the latest request began. */
  knownAtSend: number;
  /** An earlier request has no certain answer. It may still arrive, so "never" holds only for the past. */
  isInDoubt: boolean;
};

function nameOf(client: number, { memo, from, to, amount }: Payment): string {
  return `client ${client}'s payment "${memo}" of ${amount} from ${from} to ${to}`;
}

export function checkSend({ orders, known }: Checking, { id, client, payment }: Of<"send">): Flaw {
  const order = orders.get(id);
  if (order === undefined) {
    const name = nameOf(client, payment);
    orders.set(id, { name, effect: "unknown", after: known, knownAtSend: known, isInDoubt: false });
    return undefined;
  }
  order.knownAtSend = known;
  order.isInDoubt ||= order.effect === "unknown";
  if (order.effect === "never") order.effect = "unknown";
  return undefined;
}

export function checkResult({ truth, orders, owners }: Checking, { id, outcome }: Of<"result">): Flaw {
  const [order, { index }] = [orders.get(id), outcome];
  if (order === undefined) return `${id} was not sent`;
  const entry = truth.log[index - 1];
  const found = entry?.kind === "pay" ? nameOf(entry.client, entry.payment) : (entry?.kind ?? "missing");
  if (found !== order.name) return `${order.name} is reported at ${index}, but that entry is ${found}`;
  const [first, owner] = [order.index ?? index, owners.get(index) ?? id];
  Object.assign(order, { effect: "done", index });
  owners.set(index, id);
  if (first !== index) return `${order.name} is reported at ${first}, and its repeat at ${index}`;
  if (owner !== id) return `${owner} and ${id} both got the result at ${index}`;
  if (index <= order.after) return `${order.name} is reported at ${index}, but was not in the log up to ${order.after}`;
  return outcomeDiffers(truth, outcome);
}

export function checkError({ orders }: Checking, { id, effect, text }: Of<"error">): Flaw {
  const order = orders.get(id);
  if (order === undefined) return `${id} was not sent`;
  if (order.effect === "done")
    return effect === "never" ? `${order.name} was done, and then never: ${text}` : undefined;
  if (effect === "never") order.after = order.knownAtSend;
  order.effect = effect === "never" && order.isInDoubt ? "unknown" : effect;
  return undefined;
}

export function flawsOfCounts({ truth, orders }: Checking): string[] {
  const sent = Map.groupBy(orders.values(), ({ name }) => name);
  const payments = truth.log.filter((entry) => entry.kind === "pay");
  const logged = Map.groupBy(payments, ({ client, payment }) => nameOf(client, payment));
  return [...new Set([...sent.keys(), ...logged.keys()])].flatMap((name) => {
    const count = (effect: Effect): number => sent.get(name)?.filter((one) => one.effect === effect).length ?? 0;
    const indexes = logged.get(name)?.map(({ index }) => index) ?? [];
    if (indexes.length >= count("done") && indexes.length <= count("done") + count("unknown")) return [];
    const told = `${count("done")} done, ${count("never")} never, ${count("unknown")} unknown`;
    return [`${name} took effect ${indexes.length} times, at [${indexes}], but users were told: ${told}`];
  });
}
