/** Infers which tables a body may use, directly or through calls. */
import { countLetters, extraStep } from "../core/budget.ts";
import { walk } from "../core/children.ts";
import type { Effects } from "../core/module.ts";
import type { Ref, Term } from "../core/term.ts";

export const noEffects: Effects = { reads: [], writes: [] };

/** Steps for each table that a body or its callee may use. */
const tableSteps = 8;
/** About what a table takes in the encoding of a function's effects. */
const tableLetters = 5;

/** Tables by their `refKey`. */
type Used = { readonly reads: Map<string, Ref>; readonly writes: Map<string, Ref> };

/** The effects of every body of a module, by index. `imported` returns those of functions of other modules. */
export function inferEffects(bodies: readonly Term[], imported: (ref: Ref) => Effects): readonly Effects[] {
  const calls = bodies.map(mentions);
  const used: (Used | undefined)[] = bodies.map(() => undefined);
  const effects = bodies.map(() => noEffects);
  for (const group of groupsOf(calls)) {
    const together: Used = { reads: new Map(), writes: new Map() };
    for (const i of group) {
      const body = bodies[i];
      if (body !== undefined) addDirectEffects(together, body, imported);
      for (const callee of calls[i] ?? []) addUsed(together, used[callee]);
    }
    for (const key of together.writes.keys()) together.reads.delete(key);
    const ofGroup = { reads: sorted(together.reads), writes: sorted(together.writes) };
    countLetters(tableLetters * group.length * (together.reads.size + together.writes.size));
    for (const i of group) {
      used[i] = together;
      effects[i] = ofGroup;
    }
  }
  return effects;
}

function addUsed({ reads, writes }: Used, more: Used | undefined): void {
  if (more === undefined) return;
  extraStep(tableSteps * (more.reads.size + more.writes.size));
  for (const [key, ref] of more.reads) reads.set(key, ref);
  for (const [key, ref] of more.writes) writes.set(key, ref);
}

function addDirectEffects({ reads, writes }: Used, body: Term, imported: (ref: Ref) => Effects): void {
  const called = new Set<string>();
  walk(body, (term) => {
    if (term.kind === "get" || term.kind === "find" || term.kind === "scan")
      addTables(reads, [{ hash: term.module ?? null, index: term.table }]);
    if (term.kind === "take" || term.kind === "put") addTables(writes, [{ hash: null, index: term.table }]);
    if (term.kind !== "call" || term.ref.hash === null || called.has(refKey(term.ref))) return;
    called.add(refKey(term.ref));
    const effects = imported(term.ref);
    addTables(reads, effects.reads);
    addTables(writes, effects.writes);
  });
}

function addTables(tables: Map<string, Ref>, more: readonly Ref[]): void {
  extraStep(2 * tableSteps * more.length);
  for (const ref of more) tables.set(refKey(ref), ref);
}

export function refKey(ref: Ref): string {
  return `${ref.hash ?? ""}/${ref.index}`;
}

function sorted(refs: ReadonlyMap<string, Ref>): readonly Ref[] {
  return [...refs.entries()].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, ref]) => ref);
}

/**
 * Finds groups of functions that call each other in a cycle: for each function in a cycle, all members of its group. `calls` lists the
 * functions of the same module that each body refers to.
 */
export function cycles(calls: readonly ReadonlySet<number>[]): readonly ReadonlySet<number>[] {
  const found: ReadonlySet<number>[] = calls.map(() => new Set());
  for (const group of groupsOf(calls)) {
    const members = new Set(group);
    for (const i of group) if (group.length > 1 || calls[i]?.has(i) === true) found[i] = members;
  }
  return found;
}

/** Strongly connected components, callees first (Tarjan, 1972). The number of declarations bounds the recursion. */
export function groupsOf(calls: readonly ReadonlySet<number>[]): readonly (readonly number[])[] {
  const groups: number[][] = [];
  const open: number[] = [];
  /** The position of each visited function in `open`; infinite once its group is complete. */
  const positions = new Map<number, number>();
  const visit = (i: number): number => {
    const position = open.push(i) - 1;
    positions.set(i, position);
    let lowest = position;
    for (const callee of calls[i] ?? []) lowest = Math.min(lowest, positions.get(callee) ?? visit(callee));
    if (lowest < position) return lowest;
    const group = open.splice(position);
    for (const member of group) positions.set(member, Number.POSITIVE_INFINITY);
    groups.push(group);
    return lowest;
  };
  for (const i of calls.keys()) if (!positions.has(i)) visit(i);
  return groups;
}

/** The functions of the same module that a body refers to. */
export function mentions(body: Term): ReadonlySet<number> {
  const found = new Set<number>();
  walk(body, (term) => {
    if ((term.kind === "call" || term.kind === "function") && term.ref.hash === null) found.add(term.ref.index);
  });
  return found;
}
