/**
 * Fields of records and events are computed in the order of their declaration. This finds those that are written in another order where
 * that can change the outcome. Writing them in the declared order keeps a module's hash.
 */
import { extraStep } from "../core/budget.ts";
import { childrenOf } from "../core/children.ts";
import type { Effects } from "../core/module.ts";
import type { Ref, Term } from "../core/term.ts";
import { groupsOf, mentions, refKey } from "./effects.ts";
import { misleading } from "./misleading.ts";
import type { Diagnostic, WrittenField } from "./report.ts";

/** What code may do besides using tables. Faults of limits, such as OutOfGas, do not count. */
export type Signals = {
  emits: boolean;
  /** The name of its only fault, or `severalFaults`; null if it has none. */
  fault: string | null;
};

/** No fault has this name. */
const severalFaults = "";

export type Callees = { readonly effects: (ref: Ref) => Effects; readonly signals: (ref: Ref) => Signals | undefined };

/** The signals of a module's functions, by index. `imported` returns those of other modules' functions. */
export function inferSignals(bodies: readonly Term[], imported: Callees["signals"]): readonly Signals[] {
  const all: Signals[] = [];
  const ofCallee = (ref: Ref): Signals | undefined => (ref.hash === null ? all[ref.index] : imported(ref));
  for (const group of groupsOf(bodies.map(mentions))) {
    const together: Signals = { emits: false, fault: null };
    for (const i of group) {
      all[i] = together;
      const body = bodies[i];
      if (body !== undefined) walkRunning(body, (term) => addSignals(together, term, ofCallee));
    }
  }
  return all;
}

/** Leaves out the bodies of function values, which run only when they are applied. */
function walkRunning(term: Term, visit: (term: Term) => void): void {
  visit(term);
  if (term.kind !== "lambda") for (const child of childrenOf(term)) walkRunning(child, visit);
}

function addSignals(signals: Signals, term: Term, ofCallee: Callees["signals"]): void {
  const called = term.kind === "call" ? ofCallee(term.ref) : undefined;
  signals.emits ||= term.kind === "emit" || called?.emits === true;
  const fault = called === undefined ? faultOf(term) : called.fault;
  if (fault !== null) signals.fault = signals.fault === null || signals.fault === fault ? fault : severalFaults;
}

const negatives: ReadonlySet<string> = new Set(["natSub", "roundDown", "roundUp"]);
const divisions: ReadonlySet<string> = new Set("intDiv intMod intQuot intRem divUp ratDiv ratRoundHalfEven".split(" "));

function faultOf(term: Term): string | null {
  if (term.kind === "fail" || term.kind === "put") return term.fault;
  if (term.kind === "apply") return severalFaults;
  if (term.kind !== "primitive") return null;
  if (negatives.has(term.name)) return "Negative";
  return divisions.has(term.name) && mayBeZero(term.args[1]) ? "DivByZero" : null;
}

function mayBeZero(term: Term | undefined): boolean {
  if (term?.kind !== "literal") return true;
  const { literal } = term;
  return (literal.type === "Rat" ? literal.numerator : literal.value) === 0n;
}

/** Tables are named by their `refKey`. */
type Computed = WrittenField & Signals & { readonly uses: Set<string>; readonly writes: Set<string> };

/** At most one diagnostic for each record or event. */
export function misorderedFields(reordered: readonly (readonly WrittenField[])[], callees: Callees): Diagnostic[] {
  return reordered.flatMap((fields) => firstMisordered(fields.map((field) => computed(field, callees))) ?? []);
}

function computed(field: WrittenField, callees: Callees): Computed {
  const found: Computed = { ...field, emits: false, fault: null, uses: new Set(), writes: new Set() };
  walkRunning(field.term, (term) => {
    const { reads, writes } = tablesOf(term, callees);
    extraStep(1 + reads.length + writes.length);
    for (const table of [...reads, ...writes]) found.uses.add(refKey(table));
    for (const table of writes) found.writes.add(refKey(table));
    addSignals(found, term, callees.signals);
  });
  return found;
}

function tablesOf(term: Term, { effects }: Callees): Effects {
  if (term.kind === "call") return effects(term.ref);
  if (term.kind === "put" || term.kind === "take") return { reads: [], writes: [{ hash: null, index: term.table }] };
  const isRead = term.kind === "get" || term.kind === "find" || term.kind === "scan";
  return { reads: isRead ? [{ hash: term.module ?? null, index: term.table }] : [], writes: [] };
}

function firstMisordered(fields: readonly Computed[]): Diagnostic | undefined {
  const acting = fields.filter(({ uses, emits, fault }) => uses.size > 0 || emits || fault !== null);
  for (const [i, first] of acting.entries()) {
    for (const second of acting.slice(i + 1)) {
      extraStep(1 + first.writes.size + second.writes.size);
      const reason = first.span.start > second.span.start ? whyOrderMatters(first, second) : undefined;
      if (reason === undefined) continue;
      const message = `\`${first.name}\` is computed before \`${second.name}\`, as they are declared, and ${reason}`;
      const hint = "write the fields in the order of their declaration, or compute them first with `let`";
      return misleading("field-order", first.span, message, hint);
    }
  }
  return undefined;
}

function whyOrderMatters(a: Computed, b: Computed): string | undefined {
  const changes = (writer: Computed, user: Computed): boolean => [...writer.writes].some((key) => user.uses.has(key));
  if (changes(a, b) || changes(b, a)) return "one changes a table that the other uses";
  if (a.emits && b.emits) return "both emit events";
  if (a.fault === null || b.fault === null) return undefined;
  return a.fault !== b.fault || a.fault === severalFaults ? "they can fail with different faults" : undefined;
}
