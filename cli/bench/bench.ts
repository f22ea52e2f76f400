/** `juno bench`: measurements, which have their own verbs in bench/. */
import { extname } from "node:path";
import type { Context } from "../context.ts";

/** Exported by bench/verbs/run-bench.ts: runs `juno bench` with the arguments after `bench`, and sets the exit code. */
export type RunBench = (context: Context, args: readonly string[]) => Promise<void>;

/** Imported by a computed URL, since bench/ imports cli/. */
const verbs = new URL(`../../bench/verbs/run-bench${extname(import.meta.filename)}`, import.meta.url);

export async function bench(context: Context, args: readonly string[]): Promise<void> {
  const loaded: { readonly runBench: RunBench } = await import(verbs.href);
  await loaded.runBench(context, args);
}
