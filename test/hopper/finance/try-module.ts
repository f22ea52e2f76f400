/** Checks and tests short modules that may use the standard ones. */
import { sourceFinder } from "../../../client/find-source.ts";
import { createLibrary, type Loaded, loadModule } from "../../../hopper/tools/load-modules.ts";
import { showDiagnostics } from "../../../hopper/tools/show-diagnostics.ts";
import { type TestedModule, type TestOptions, testModule } from "../../../hopper/tools/test-module.ts";
import { sha256 } from "../../../pools/sha256.ts";

const library = createLibrary(sourceFinder());

function tryLoading(text: string): Loaded {
  library.known.delete("tried.hop");
  return loadModule(library, { file: "tried.hop", text });
}

/** As an author sees them; "" if there are none. */
export function errorsIn(text: string): string {
  const loaded = tryLoading(text);
  return loaded.ok ? "" : loaded.broken.map((one) => showDiagnostics(one.file, one.text, one.diagnostics)).join("\n");
}

export function load(text: string): Extract<Loaded, { ok: true }> {
  const loaded = tryLoading(text);
  if (!loaded.ok) throw new Error(errorsIn(text));
  return loaded;
}

export function tested(text: string, options: Partial<TestOptions> = {}): TestedModule {
  const { module, imports } = load(text);
  return testModule(module, imports, { sha256, seed: 1, runs: 10, ...options });
}

export function failures({ tests, searches }: TestedModule): readonly string[] {
  return [...tests, ...searches].flatMap(({ name, flaw }) => (flaw === undefined ? [] : [`${name}: ${flaw.message}`]));
}
