/**
 * Gives a result `events` and `rows` that are parsed when a program first reads them. They are own and enumerable, so the result prints,
 * spreads, compares and serialises like a plain object.
 */
import { inspect } from "node:util";
import { headOfWholeCall, type Shown, type TypedOutcome, typedOutcome } from "../state-machine/typed-outcome.ts";

type Parts = Pick<TypedOutcome, "events" | "rows">;
type Source = { readonly shown: Shown; parts: Parts | undefined };

const source: unique symbol = Symbol("source");
type Lazy = { readonly [source]: Source };

function descriptorOf(name: keyof Parts): PropertyDescriptor {
  const plain = { enumerable: true, configurable: true };
  return {
    ...plain,
    get(this: Lazy) {
      const own = this[source];
      own.parts ??= typedOutcome(own.shown);
      return own.parts[name];
    },
    set(this: Lazy, value: unknown) {
      Object.defineProperty(this, name, { ...plain, writable: true, value });
    },
  };
}

const [events, rows] = [descriptorOf("events"), descriptorOf("rows")];
const printer = {
  value(this: Lazy): object {
    return { ...this };
  },
};

/** Adds the members of `typedOutcome` to the result itself. */
export function withTypedOutcome<T extends Required<Shown>>(result: T): T & TypedOutcome {
  const head = headOfWholeCall(result);
  if (head === undefined) return Object.assign(result, typedOutcome(result));
  Object.assign(result, head);
  // Copies, since the program may change its own before it reads the rows.
  const shown = { ok: result.ok, text: result.text, changes: result.changes.map((change) => ({ ...change })) };
  // Writable, so that a proxy around the result may wrap it.
  Object.defineProperty(result, source, { value: { shown, parts: undefined }, writable: true });
  Object.defineProperty(result, inspect.custom, printer);
  Object.defineProperty(result, "events", events);
  return Object.defineProperty(result, "rows", rows);
}
