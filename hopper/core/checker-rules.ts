/**
 * The number of the rules (ir/rules.ts) under which the checker runs. Like the budget, it is set for the time of one check, since the
 * parser and every comparison of types depend on it. Outside of a check it is that of the newest rules, which tools use.
 */
import { newestRules } from "../ir/rules.ts";

let current: number = newestRules;

export function checkerRules(): number {
  return current;
}

export function underRules<T>(rules: number, run: () => T): T {
  const before = current;
  current = rules;
  try {
    return run();
  } finally {
    current = before;
  }
}
