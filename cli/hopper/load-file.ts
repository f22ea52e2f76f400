/** Loads and checks files of modules, and reports their mistakes. */

import { dirname, isAbsolute, join } from "node:path";
import { readSource, sourceFinder } from "../../client/find-source.ts";
import type { Diagnostic } from "../../hopper/check/report.ts";
import {
  type BrokenModule,
  createLibrary,
  type LoadedModule,
  loadModule,
  type Source,
} from "../../hopper/tools/load-modules.ts";
import { showDiagnostics, showWarnings } from "../../hopper/tools/show-diagnostics.ts";
import { type Context, hasColors } from "../context.ts";
import { type ExitCode, exitCodes } from "../exit-codes.ts";

export type LoadedFile = { readonly module: LoadedModule; readonly imports: readonly LoadedModule[] };

/** Called once for each file with mistakes, including used modules that were not given. */
export type ReportBroken = (broken: BrokenModule) => void;

export type LoadOptions = {
  /** By default, mistakes go to stderr. */
  readonly report?: ReportBroken;
  /** Finds further mistakes in a module that has loaded. */
  readonly mistakesOf?: (module: LoadedModule) => readonly Diagnostic[];
};

/** Returns the modules without mistakes, and prints their warnings; reports the others, and sets the exit code. */
export function loadFiles(
  context: Context,
  files: readonly string[],
  { report = showBroken(context), mistakesOf = () => [] }: LoadOptions = {},
): readonly LoadedFile[] {
  const { stderr } = context.process;
  const sources: Source[] = [];
  let worst: ExitCode = exitCodes.ok;
  for (const file of files) {
    const read = readSource(file);
    if (read.ok) sources.push(read.value);
    else {
      stderr.write(`${read.reason}\n`);
      worst = exitCodes.usage;
    }
  }
  const library = createLibrary(sourceFinder(sources));
  const reported = new Set<string>();
  const loaded = sources.flatMap((source): readonly LoadedFile[] => {
    const result = loadModule(library, source);
    if (result.ok) {
      const diagnostics = mistakesOf(result.module);
      if (diagnostics.length > 0) report({ ...source, diagnostics });
      else stderr.write(showWarnings(result.module, hasColors(stderr)));
      return diagnostics.length > 0 ? [] : [result];
    }
    for (const broken of result.broken) {
      if (!reported.has(broken.file)) report(broken);
      reported.add(broken.file);
    }
    if (!result.broken.some(({ file }) => file === source.file)) {
      const others = result.broken.map(({ file }) => file).join(", ");
      stderr.write(`${source.file}: not checked, since modules that it uses have mistakes: ${others}\n`);
    }
    return [];
  });
  if (worst === exitCodes.ok && loaded.length < sources.length) worst = exitCodes.failed;
  if (worst !== exitCodes.ok) context.process.exitCode = worst;
  return loaded;
}

/** Loads the older version that a test of `user` names: its imports, then the module. A text says why it cannot. */
export function loadVersion(user: Source, file: string): readonly LoadedModule[] | string {
  const read = readSource(isAbsolute(file) ? file : join(dirname(user.file), file));
  if (!read.ok) return read.reason;
  const loaded = loadModule(createLibrary(sourceFinder()), read.value, true);
  return loaded.ok ? [...loaded.imports, loaded.module] : `${read.value.file} has mistakes: check it first`;
}

function showBroken(context: Context): ReportBroken {
  const { stderr } = context.process;
  const color = hasColors(stderr);
  return ({ file, text, diagnostics }) => {
    stderr.write(`${showDiagnostics(file, text, diagnostics, { color })}\n\n`);
  };
}
