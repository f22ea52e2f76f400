/** Checks blocks of statements, of which the last may be the value. */

import { checkerRules } from "../core/checker-rules.ts";
import { mayCopy } from "../core/kind.ts";
import type { Term } from "../core/term.ts";
import { base, kindOf, resolve, showType, type Type, unit } from "../core/type.ts";
import type { Expr, Statement } from "../syntax/tree.ts";
import { type Body, bindLocal, check, closeScope, type Typed } from "./body.ts";
import { observer } from "./observer.ts";
import { takeApart } from "./pattern.ts";
import { checkEmit, checkMoves, checkPut, done } from "./table.ts";
import { readType } from "./types.ts";
import { accepts, unify } from "./unify.ts";
import { assume, evidenceFor, nameable, scopeIn, valueIn } from "./values.ts";

type Wrap = (rest: Term) => Term;
/** Replaces terms that are nested too deeply. That is already reported, and nothing must walk over them. */
const leaveOut: Wrap = (rest) => rest;

export function inferBlock(body: Body, block: Extract<Expr, { kind: "block" }>, want: Type | null): Typed {
  const level = body.locals.length;
  const { depth, facts } = body;
  const wraps = block.statements.map((statement) => {
    body.depth++;
    return body.isTooDeep ? leaveOut : checkStatement(body, statement);
  });
  const found = block.result === null ? done : body.infer(body, block.result, want);
  const result = want === null ? found : { ...found, type: seenHere(body, want, found) };
  body.depth = depth;
  body.facts = facts;
  // Braces alone bind nothing. In a type, names become locals when they are first used, and have to keep their levels.
  if (block.statements.length > 0 || checkerRules() < 3) closeScope(body, level);
  return { term: wraps.reduceRight((rest, wrap) => wrap(rest), result.term), type: result.type };
}

/** The wanted type, if only what the block has checked shows that the value has it. Outside of the block that is forgotten. */
function seenHere(body: Body, want: Type, { term, type }: Typed): Type {
  const { facts } = body;
  if (facts.rules.size === 0) return type;
  const seen = evidenceFor(body, want, term, type);
  if (!accepts(want, seen, { facts, later: null })) return type;
  observer()?.converted(body, term, seen, want);
  return want;
}

function checkStatement(body: Body, statement: Statement): Wrap {
  switch (statement.kind) {
    case "let":
      return checkLet(body, statement);
    case "require": {
      const condition = check(body, statement.condition, base("Bool"));
      assume(body, condition);
      const fail: Term = { kind: "fail", fault: statement.fault.name, span: statement.span };
      return (rest) => ({ kind: "if", condition, yes: rest, no: fail });
    }
    case "put":
      return andThen(body, checkPut(body, statement), statement);
    case "emit":
      return andThen(body, checkEmit(body, statement), statement);
    case "moves":
      return andThen(body, checkMoves(body, statement), statement);
    case "do": {
      const { term, type } = body.infer(body, statement.value, null);
      const found = resolve(type);
      if (!unify(found, unit)) {
        const advice = isNegated(statement.value)
          ? "a new line starts a new statement: to subtract, end the line before with the `-`"
          : "bind it with a let, or leave it out";
        const hint = mayCopy(kindOf(found)) ? advice : "an asset cannot be dropped: bind it with a let";
        body.report.error("unused-value", statement.span, `nothing takes this ${showType(found)}`, {
          expected: "()",
          hint,
        });
      }
      return andThen(body, term, statement);
    }
  }
}

function isNegated(expr: Expr): boolean {
  let first = expr;
  while (first.kind === "binary") first = first.left;
  return first.kind === "unary" && first.operator === "-";
}

/** The result `()` of a statement gets a level too, so that levels and binders stay in step. */
function andThen(body: Body, term: Term, statement: Statement): Wrap {
  const { level } = bindLocal(body, "_", unit, statement.span);
  return (rest) => ({ kind: "let", level, value: term, body: rest });
}

function checkLet(body: Body, statement: Extract<Statement, { kind: "let" }>): Wrap {
  const { pattern } = statement;
  const written = statement.type === null ? null : readType(scopeIn(body), statement.type);
  const found =
    written === null
      ? body.infer(body, statement.value, null)
      : { term: check(body, statement.value, written), type: written };
  const value = found.term;
  const named = valueIn(body, value, found.type);
  if (pattern.kind === "name" && !/^[A-Z]/.test(pattern.name)) {
    const { level } = bindLocal(body, pattern.name, found.type, pattern.span, nameable(named));
    return (rest) => ({ kind: "let", level, value, body: rest });
  }
  return takeApart(body, pattern, found, named, statement.span);
}
