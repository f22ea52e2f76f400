/**
 * Spellings that appear to mean something other than they do. Rules 6 refuse them; older rules accept them, and the tools then warn.
 * They never change what a module means, so they are reported apart from its errors.
 */
import type { Span } from "../core/term.ts";
import type { Diagnostic } from "./report.ts";

const codes = ["indentation", "long-default", "field-order"] as const;

export function misleading(code: (typeof codes)[number], span: Span, message: string, hint: string): Diagnostic {
  return { code, message, span, hint, related: [] };
}

export function isMisleading({ code }: Diagnostic): boolean {
  return codes.some((one) => one === code);
}
