/** Finds the places where a module's layout suggests another program. */
import { isAboutLayout } from "../check/reader/indentation.ts";
import { type Parsed, parseModule } from "../check/reader/parse.ts";
import { readTokens } from "../check/reader/tokens.ts";
import type { Diagnostic } from "../check/report.ts";
import { linesOf, positionAt } from "./places.ts";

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
  return [...reportedLayout(parsed), ...layoutWarnings(source, parsed)];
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

/** Editors offer tabs of up to this many columns. */
const tabWidthMax = 16;

/** The first such line of each declaration that misleads at some width of a tab. The checker counts a tab as one column. */
function mixedIndentation(source: string): readonly Diagnostic[] {
  const found: Diagnostic[] = [];
  let misleadingLines: ReadonlySet<number> | undefined;
  for (const indents of indentsByDeclaration(source)) {
    const used = new Set<string>();
    const mixed = indents.find(({ text }) => {
      for (const character of text) used.add(character);
      return used.size > 1;
    });
    if (mixed === undefined) continue;
    misleadingLines ??= linesMisleadingWithTabs(source);
    if (!indents.some(({ line }) => misleadingLines?.has(line))) continue;
    found.push({
      code: "tabs",
      message: "this declaration is indented with both tabs and spaces, so editors align its lines differently",
      span: { start: mixed.start, end: mixed.start + mixed.text.length },
      hint: "replace the tabs with as many spaces as your editor shows",
      related: [],
    });
  }
  return found;
}

type Indent = { readonly text: string; readonly start: number; readonly line: number };

/** Of the lines with code. */
function indentsByDeclaration(source: string): readonly (readonly Indent[])[] {
  const lines = linesOf(source);
  const declarations: Indent[][] = [[]];
  for (const { 0: text, index: start } of source.matchAll(/^[ \t]*(?=\S)(?!--)/gm)) {
    if (text === "") declarations.push([]);
    declarations.at(-1)?.push({ text, start, line: positionAt(lines, start).line });
  }
  return declarations;
}

function linesMisleadingWithTabs(source: string): ReadonlySet<number> {
  const found = new Set<number>();
  for (let width = 1; width <= tabWidthMax; width++) {
    // Each match starts at a line's start or at a tab stop.
    const shown = source.replaceAll(/(?<=^|\t)([^\t\n]*)\t/gm, (_, before: string) =>
      before.padEnd(before.length + width - (before.length % width)),
    );
    const lines = linesOf(shown);
    const parsed = parseModule(shown);
    for (const { span } of [...reportedLayout(parsed), ...parsed.secondLines])
      found.add(positionAt(lines, span.start).line);
  }
  return found;
}

function reportedLayout({ diagnostics, misleading }: Parsed): readonly Diagnostic[] {
  return [...diagnostics, ...misleading].filter(isAboutLayout);
}
