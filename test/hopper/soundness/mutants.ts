/** Faults of the checker, put in on purpose. The first seven are those of rules 2. */
import type { Mutant } from "../../mutants/mutant.ts";
import type { Family } from "./search.ts";

/** `guarded` is the fault with which guards stop the program that shows it. */
export type CheckerMutant = Mutant & { readonly family: Family; readonly flaw: RegExp; readonly guarded?: string };

export const checkerMutants: readonly CheckerMutant[] = [
  {
    name: "prefix",
    breaks: "the first fields are taken for the whole value",
    file: "hopper/core/normal.ts",
    find: "!hasAllParts(by, args, first)",
    replace: "false",
    family: "equalities",
    flaw: /Unsound/,
    guarded: "WrongUnit",
  },
  {
    name: "regroup",
    breaks: "an upgrade may regroup key columns",
    file: "hopper/check/upgrade.ts",
    find: "isRegrouped(table, now)",
    replace: "false",
    family: "upgrades",
    flaw: /WrongToken/,
    guarded: "WrongUnit",
  },
  {
    name: "bare-constructor",
    breaks: "a pattern without fields drops them",
    file: "hopper/check/pattern.ts",
    find: "patterns.length === 0",
    replace: "false",
    family: "assets",
    flaw: /LostToken/,
    guarded: "AssetDropped",
  },
  {
    name: "later-parameter",
    breaks: "arguments for the parameters of later types are not checked",
    file: "hopper/check/declare.ts",
    find: "readAllParams(quiet);",
    replace: "",
    family: "declarations",
    flaw: /WronglyAccepted/,
  },
  {
    name: "braces",
    breaks: "braces in a type free the levels of names",
    file: "hopper/check/statement.ts",
    find: "block.statements.length > 0",
    replace: "true",
    family: "spellings",
    flaw: /Wrongly/,
  },
  {
    name: "field-of-field",
    breaks: "a field that holds a field is not computed",
    file: "hopper/core/normal.ts",
    find: " && !isChosen",
    replace: "",
    family: "spellings",
    flaw: /WronglyRefused/,
  },
  {
    name: "own-function",
    breaks: "tables cannot call the module's functions",
    file: "hopper/check/declare.ts",
    find: "nameFunctions(quiet);",
    replace: "",
    family: "spellings",
    flaw: /WronglyRefused/,
  },
  {
    name: "leaking-facts",
    breaks: "an equality outlives its branch",
    file: "hopper/check/body.ts",
    find: "body.facts = facts;",
    replace: "",
    family: "equalities",
    flaw: /Unsound/,
    guarded: "WrongUnit",
  },
  {
    name: "stored-debt",
    breaks: "an asset that is `once` can be stored",
    file: "hopper/check/declare.ts",
    find: "isOnce: node.isOnce",
    replace: "isOnce: false",
    family: "debts",
    flaw: /WronglyAccepted/,
  },
  {
    name: "whole-key",
    breaks: "a whole key gives its last part to each column",
    file: "hopper/check/table.ts",
    find: 'partOf(whole, "tuple", i, all.length)',
    replace: 'partOf(whole, "tuple", all.length - 1, all.length)',
    family: "scans",
    flaw: /WrongToken|Unsound/,
    guarded: "WrongUnit",
  },
];

/** Switches off the checker's rules for types' values, uses and privacy. */
export const lenientChecker: Mutant = {
  name: "lenient",
  breaks: "wrong programs are accepted",
  file: "hopper/check/report.ts",
  find: "error: (code, span, message, details = {}) => {",
  replace: `error: (code, span, message, details = {}) => {
    if (/wrong-type|used-|never-used|one-branch|dropped|get-asset|field-held|captured|private/.test(code)) return;`,
};
