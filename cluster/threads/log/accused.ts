/** The validators against which a node holds evidence. All evidence passes the log, whichever actor has found the lie. */
import type { Store } from "../../../ledger/store/store.ts";
import type { Evidence } from "../../../wire/durable.ts";
import type { Note } from "../boot.ts";

export function storedAccused(store: Pick<Store, "evidence">): Set<number> {
  const stored = store.evidence();
  return new Set(stored.ok ? stored.value.flatMap(({ accused }) => accused) : []);
}

/** Warns only once for each validator, so that a liar cannot flood the text log. */
export function addAccused(known: Set<number>, { kind, accused }: Evidence, onNote: (note: Note) => void): void {
  for (const node of accused) {
    if (known.has(node)) continue;
    known.add(node);
    const text = `node ${node} has lied (${kind}): keep this node's data folder as proof, and replace node ${node}`;
    onNote({ level: "warn", text, facts: { accused: node } });
  }
}
