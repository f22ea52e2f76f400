/** Translates a test: each of its expressions becomes a function. */
import type { TestStep as CoreStep, CoreTest } from "../core/module.ts";
import type { Term } from "../core/term.ts";
import type { ModuleTest, TestStep } from "../ir/tests.ts";
import { addFunction, type Lowered, lowerBody } from "./lower-term.ts";

type Add = (term: Term, params?: number) => number;

export function lowerTest(lowered: Lowered, { name, from, steps, samples, span }: CoreTest): ModuleTest {
  const add: Add = (term, params = 0) => addFunction(lowered, lowerBody(lowered, name, term, params));
  return {
    name,
    from,
    steps: steps.map((step) => lowerStep(add, step)),
    samples: samples.map(({ term }) => add(term)),
    place: span,
  };
}

function lowerStep(add: Add, step: CoreStep): TestStep {
  const all = (terms: readonly Term[]): readonly number[] => terms.map((term) => add(term));
  const optional = (term: Term | null): number | null => (term === null ? null : add(term));
  const { kind, span: place } = step;
  switch (kind) {
    case "check":
      return { kind, condition: add(step.condition), place };
    case "upgrade":
      return { kind, signers: all(step.signers), fault: step.fault, place };
    case "event":
      return {
        kind,
        event: { module: step.event.hash, index: step.event.index },
        fields: step.fields.map(optional),
        place,
      };
    case "invariant": {
      const { befores, level } = step;
      return { kind, condition: add(step.condition, level + befores.length), befores: all(befores), level, place };
    }
    case "call":
      return {
        kind,
        command: { module: step.command.hash, index: step.command.index },
        args: all(step.args),
        signers: all(step.signers),
        time: optional(step.time),
        expect: step.expect.kind === "fault" ? step.expect : { kind: "ok", value: optional(step.expect.value) },
        place,
      };
  }
}
