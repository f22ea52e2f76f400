/** Answers an editor's questions about a source: its errors, and the type and the definition of what is at an offset. */
import { builtInSource } from "../check/builtins.ts";
import { observingTypes } from "../check/observer.ts";
import { parseModule } from "../check/reader/parse.ts";
import { readTokens } from "../check/reader/tokens.ts";
import type { Diagnostic } from "../check/report.ts";
import { budgetOf, withinBudget } from "../core/budget.ts";
import type { Term } from "../core/term.ts";
import { authData, showType, type Type } from "../core/type.ts";
import { newestRules } from "../ir/rules.ts";
import type { Declaration, Module, Span, Use } from "../syntax/tree.ts";
import { createLibrary, type FindSource, loadModule, type Source } from "./load-modules.ts";

type Observed = { readonly span: Span; readonly term: Term; readonly type: Type; readonly binder: Span | undefined };

export type Analysis = {
  readonly source: Source;
  readonly find: FindSource;
  readonly tree: Module;
  readonly diagnostics: readonly Diagnostic[];
  /** Misleading spellings in a module that has no other mistakes. */
  readonly warnings: readonly Diagnostic[];
  /** Empty while the source has syntax errors. */
  readonly observed: readonly Observed[];
};

/** `source` is null for a built-in function. `text` is the declaration without its body. */
export type Definition = { readonly source: Source | null; readonly span: Span; readonly text: string };

export function analyse(source: Source, find: FindSource): Analysis {
  const { tree } = parseModule(source.text);
  const library = createLibrary(find);
  // Imports are checked first, so that only this source is observed.
  const ofImports = tree.uses.flatMap(({ path, span }): readonly Diagnostic[] => {
    const found = find(path.name, source);
    const loaded = found && loadModule(library, found, true);
    if (loaded === undefined || loaded.ok) return [];
    const [first] = loaded.broken;
    return [
      { code: "import", message: `${first?.file} has mistakes: ${first?.diagnostics[0]?.message}`, span, related: [] },
    ];
  });
  const observed: Observed[] = [];
  const loaded = observingTypes(
    ({ locals }, span, { term, type }) => {
      const local = term.kind === "local" ? locals[term.level] : undefined;
      // A record update binds the fields that it keeps at the place of `old`, which has its own type.
      if (local?.name.startsWith("..") !== true) observed.push({ span, term, type, binder: local?.span });
    },
    () => loadModule(library, source),
  );
  const own = loaded.ok ? [] : (loaded.broken.find(({ file }) => file === source.file)?.diagnostics ?? []);
  const warnings = loaded.ok ? loaded.module.warnings : [];
  return { source, find, tree, diagnostics: [...ofImports, ...own], warnings, observed };
}

function contains({ start, end }: Span, offset: number): boolean {
  return start <= offset && offset < end;
}

/** The smallest expression around an offset. A module may be checked twice, and then the later result counts. */
function observedAt({ observed }: Analysis, offset: number): Observed | undefined {
  const size = ({ span }: Observed): number => span.end - span.start;
  // The evidence `auth` is bound at the expression after `signed by`, which has its own type.
  const isAuth = ({ span, binder, type }: Observed): boolean =>
    span === binder &&
    type.kind === "data" &&
    type.data === authData &&
    observed.some((one) => one.span === span && one.type !== type);
  const around = observed.filter((one) => contains(one.span, offset) && !isAuth(one));
  return around.sort((a, b) => size(b) - size(a)).at(-1);
}

function shown(type: Type): string {
  return withinBudget(() => showType(type), budgetOf(newestRules, true)) ?? "…";
}

export function hoverAt(analysis: Analysis, offset: number): string | undefined {
  const found = observedAt(analysis, offset);
  return definitionAt(analysis, offset)?.text ?? (found && shown(found.type));
}

export function definitionAt(analysis: Analysis, offset: number): Definition | undefined {
  const { source, tree, find } = analysis;
  const { tokens } = readTokens(source.text);
  const at = tokens.findIndex(({ kind, span }) => kind === "word" && span.start <= offset && offset <= span.end);
  const word = tokens[at];
  if (word === undefined) return undefined;
  const [before = "", after] = [tokens[at - 1]?.text, tokens[at + 1]?.text];
  const found = observedAt(analysis, word.span.start);
  if (found?.binder !== undefined && found.binder.end > 0)
    return { source, span: found.binder, text: `${word.text} : ${shown(found.type)}` };
  if (before === "." && after !== "[" && found?.term.kind === "field") return fieldOf(analysis, found.term, found.type);
  const aliasOf = ({ alias, path }: Use): string | undefined => alias?.name ?? path.name.split("/").at(-1);
  const sourceOf = (fits: (use: Use) => boolean): Source | undefined => {
    const use = tree.uses.find(fits);
    return use && find(use.path.name, source);
  };
  const module = sourceOf((use) => contains(use.path.span, offset) || (after === "." && aliasOf(use) === word.text));
  if (module !== undefined) {
    const { path } = parseModule(module.text).tree;
    return { source: module, span: path.span, text: `module ${path.name}` };
  }
  const keyword = before === "." ? tokens[at - 3]?.text : before;
  const space =
    after === "[" || keyword === "table" || keyword === "scan"
      ? "table"
      : keyword === "emit" || keyword === "event"
        ? "event"
        : null;
  const homes =
    before === "."
      ? [sourceOf((use) => aliasOf(use) === tokens[at - 2]?.text)]
      : [source, sourceOf(({ names }) => names?.some(({ name }) => name === word.text) === true), null];
  return homes.flatMap((home) => (home === undefined ? [] : declaredIn(home, word.text, space)))[0];
}

function fieldOf(
  { source, tree, find }: Analysis,
  { data, index }: Extract<Term, { kind: "field" }>,
  type: Type,
): Definition | undefined {
  const home = data.owner.path === tree.path.name ? source : find(data.owner.path, source);
  const types = parseModule(home?.text ?? "").tree.declarations.filter((node) => node.kind === "data");
  const name = types[data.index]?.constructors[0]?.fields[index]?.name;
  return home && name ? { source: home, span: name.span, text: `${name.name} : ${shown(type)}` } : undefined;
}

/** Tables and events have names of their own: those of the wanted kind come first. */
function declaredIn(source: Source | null, word: string, space: "table" | "event" | null): readonly Definition[] {
  const text = source?.text ?? builtInSource;
  const rank = ({ kind }: Declaration): number =>
    (kind === "table" || kind === "event" ? kind : null) === space ? 0 : 1;
  const nodes = parseModule(text).tree.declarations.filter(({ kind }) => kind !== "test" && kind !== "migrate");
  return nodes
    .sort((a, b) => rank(a) - rank(b))
    .flatMap((node) => {
      const names = [node.name, ...(node.kind === "data" ? node.constructors.map(({ name }) => name) : [])];
      const name = names.find((one) => one.name === word);
      if (name === undefined) return [];
      const end = "body" in node ? text.lastIndexOf("=", node.body.span.start) : node.span.end;
      return [{ source, span: name.span, text: text.slice(node.span.start, end).trimEnd() }];
    });
}
