/** A session at the prompt: a private machine with one module. Each line can be undone. */

import { parseModule } from "../check/reader/parse.ts";
import type { CoreCommand } from "../core/module.ts";
import { newestRules, rulesOf } from "../ir/rules.ts";
import { lowerModule } from "../lower/lower-module.ts";
import { addVersion, createMachine, link, type Machine } from "../run/machine.ts";
import { install } from "../run/run-tests.ts";
import type { Change } from "../run/tables/journal.ts";
import {
  createLibrary,
  type FindSource,
  type Library,
  type LoadedModule,
  loadModule,
  type Source,
} from "./load-modules.ts";
import { ofPiece } from "./of-piece.ts";
import { showDiagnostics, showWarnings } from "./show-diagnostics.ts";

export type Let = { readonly name: string; readonly text: string };

export type Session = {
  readonly machine: Machine;
  readonly library: Library;
  /** The session's module with all definitions so far. */
  base: LoadedModule;
  /** The hash of the module's first version. Its tables belong to it, whatever is defined later. */
  readonly lineage: string;
  lets: readonly Let[];
  /** Expressions for the signers of lines that name none. */
  signers: readonly string[];
  /** An expression for the time of lines that set none. */
  time: string | undefined;
  /** The states before each line that changed something. */
  readonly past: Past[];
  /** The most gas that a line may use. */
  readonly gasLimit: number;
  /** About the module or the last line, until `takeWarnings` has returned them. */
  warnings: string;
};

export type Past = {
  readonly base: LoadedModule;
  readonly lets: readonly Let[];
  /** The modules that the machine had. */
  readonly modules: ReadonlySet<string>;
  readonly names: ReadonlySet<string>;
  readonly tables: ReadonlySet<string>;
  /** The changes of rows by the line. */
  readonly changes: readonly Change[];
};

/** Has to be called before a line runs. */
export function pastOf({ base, lets, machine }: Session): Past {
  const { modules, names, tables } = machine;
  return {
    base,
    lets,
    modules: new Set(modules.keys()),
    names: new Set(names.keys()),
    tables: new Set(tables.keys()),
    changes: [],
  };
}

/** Nothing has changed. The text is the reason, ready for printing. */
export type Refused = { readonly refused: string };

export type SessionOptions = {
  readonly sha256: Machine["sha256"];
  readonly find: FindSource;
  readonly color?: boolean;
  /** The most gas that a line may use. Default: any. */
  readonly gasLimit?: number;
};

/** The source of a session without a module. */
export const emptySource: Source = { file: "prompt", text: "module prompt\n" };

/** Creates a machine with a module and all its imports. */
export function startSession(
  { sha256, find, color = false, gasLimit = Number.POSITIVE_INFINITY }: SessionOptions,
  source: Source,
): Session | Refused {
  const library = createLibrary(find);
  const loaded = loadModule(library, source);
  if (!loaded.ok) {
    const shown = loaded.broken.map(({ file, text, diagnostics }) =>
      showDiagnostics(file, text, diagnostics, { color }),
    );
    return { refused: shown.join("\n\n") };
  }
  const machine = createMachine({ sha256, rules: rulesOf(newestRules) });
  for (const { module } of [...loaded.imports, loaded.module])
    install(machine, lowerModule(module, machine.rules), module.core.imports);
  const base = loaded.module;
  const { hash: lineage } = base.module;
  return {
    machine,
    library,
    base,
    lineage,
    lets: [],
    signers: [],
    time: undefined,
    past: [],
    gasLimit,
    warnings: showWarnings(base, color),
  };
}

/** The warnings that were not shown yet, ready for printing; "" if there are none. */
export function takeWarnings(session: Session): string {
  const { warnings } = session;
  session.warnings = "";
  return warnings;
}

/** Compiles the module with another text. Reports the errors in `line`, which starts at `offset`. */
export function compileLine(session: Session, text: string, line: string, offset: number): LoadedModule | Refused {
  const { library, base, machine } = session;
  library.known.delete(base.file);
  const loaded = loadModule(library, { file: base.file, text });
  library.known.set(base.file, base);
  if (!loaded.ok) {
    const shown = loaded.broken.map(({ file, text: source, diagnostics }) => {
      if (file !== base.file) return showDiagnostics(file, source, diagnostics);
      return showDiagnostics("line", line, ofPiece(diagnostics, line.length, offset));
    });
    return { refused: shown.join("\n") };
  }
  // The first line of an expression has an indentation that is not the author's.
  const ignored = text[offset - 1] === "\n" ? [] : ["indentation", "tabs"];
  const warnings = loaded.module.warnings.filter(
    ({ code, span }) => !ignored.includes(code) && offset <= span.start && span.start < offset + line.length,
  );
  session.warnings = showWarnings({ file: "line", text: line, warnings: ofPiece(warnings, line.length, offset) });
  for (const { module } of loaded.imports) {
    if (!machine.modules.has(module.hash)) install(machine, lowerModule(module, machine.rules), module.core.imports);
  }
  return loaded.module;
}

/** Replaces the session's module with another version, and keeps the tables. */
export function installVersion(
  { machine, lineage }: Session,
  ir: ReturnType<typeof lowerModule>,
  imports: readonly string[],
): void {
  // The rows already have the form of this version.
  addVersion(machine, link(machine, { ...ir, migrations: [] }, lineage, imports), "");
}

/** Restores the state before the last line that changed something, and returns its changes; undefined if there is none. */
export function undo(session: Session): readonly Change[] | undefined {
  const past = session.past.pop();
  if (past === undefined) return undefined;
  for (const change of past.changes) {
    const { table, key, before: value } = change;
    if (value === undefined) table.remove(change);
    else table.set(key, value);
  }
  session.lets = past.lets;
  const { machine } = session;
  for (const kind of ["modules", "names", "tables"] as const) {
    for (const key of machine[kind].keys()) if (!past[kind].has(key)) machine[kind].delete(key);
  }
  if (past.base !== session.base) {
    session.base = past.base;
    const { module } = past.base;
    installVersion(session, lowerModule(module, machine.rules), module.core.imports);
  }
  return past.changes.map((change) => ({ ...change, before: change.after, after: change.before }));
}

/** Modules by the names that the session's module uses for them. */
export function aliasesOf({ base }: Session): ReadonlyMap<string, LoadedModule> {
  const aliases = new Map<string, LoadedModule>();
  for (const { path, alias } of parseModule(base.text).tree.uses) {
    const module = base.uses.find((one) => one.module.path === path.name);
    if (module !== undefined) aliases.set(alias?.name ?? path.name.split("/").at(-1) ?? path.name, module);
  }
  return aliases;
}

/** Commands by their names at the prompt. */
export function commandsOf(session: Session): ReadonlyMap<string, CoreCommand> {
  const commands = new Map(session.base.module.core.commands.map((one) => [one.name, one]));
  for (const [alias, { module }] of aliasesOf(session)) {
    for (const one of module.core.commands) commands.set(`${alias}.${one.name}`, one);
  }
  return commands;
}
