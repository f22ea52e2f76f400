/** Finds the places where a module's layout suggests another program. */
import { isAboutLayout } from "../check/reader/indentation.ts";
import { type Parsed, parseModule } from "../check/reader/parse.ts";
import { readTokens } from "../check/reader/tokens.ts";
import type { Diagnostic } from "../check/report.ts";

/** The places that all rules accept. */
export function layoutWarnings(
  source: string,
  { diagnostics, misleading, secondLines }: Parsed,
): readonly Diagnostic[] {
  const refused = new Set([...diagnostics, ...misleading].map(({ span }) => span.start));
  return [...secondLines.filter(({ span }) => !refused.has(span.start)), ...mixedIndentation(source)];
}

/** Formatting must neither remove the only sign of what an author meant, nor add a misleading one. */
export function obstaclesToFormatting(source: string, formatted: string): readonly Diagnostic[] {
  const places = misleadingLayout(source);
  return places.length > 0 ? places : misleadingOnceFormatted(source, formatted);
}

/** All places, whether refused or accepted. */
function misleadingLayout(source: string): readonly Diagnostic[] {
  const parsed = parseModule(source);
  return [...[...parsed.diagnostics, ...parsed.misleading].filter(isAboutLayout), ...layoutWarnings(source, parsed)];
}

/** The places in `source` that mislead only once it is `formatted`. Both texts have the same tokens. */
function misleadingOnceFormatted(source: string, formatted: string): readonly Diagnostic[] {
  const before = readTokens(source).tokens;
  const after = readTokens(formatted).tokens;
  return misleadingLayout(formatted).map((found) => ({
    ...found,
    message: `once formatted, ${found.message}`,
    span: before[after.findIndex(({ span }) => span.start === found.span.start)]?.span ?? found.span,
    hint: "start the statement above on a line of its own, or put braces around its branches",
  }));
}

/** The first such line of each declaration. The checker counts a tab as one column, so it cannot tell how these lines look. */
function mixedIndentation(source: string): readonly Diagnostic[] {
  const found: Diagnostic[] = [];
  const used = new Set<string>();
  for (const { 0: indent, index: start } of source.matchAll(/^[ \t]*(?=\S)(?!--)/gm)) {
    if (indent === "") used.clear();
    if (used.size > 1) continue;
    for (const character of indent) used.add(character);
    if (used.size < 2) continue;
    found.push({
      code: "tabs",
      message: "this declaration is indented with both tabs and spaces, so editors align its lines differently",
      span: { start, end: start + indent.length },
      hint: "replace the tabs with as many spaces as your editor shows",
      related: [],
    });
  }
  return found;
}
