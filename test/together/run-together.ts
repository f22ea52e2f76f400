/** Loads the test files of a group, and gives their tests to ava, to be run one after the other. */

import { registerHooks } from "node:module";
import { setImmediate } from "node:timers/promises";
import test from "ava";
import { type Declared, declared } from "./declared.ts";
import { filesOf, type Group } from "./groups.ts";
import { currentFile, enterFile } from "./progress.ts";
import { selectionOfRun } from "./selection.ts";

export async function runTogether(group: Group): Promise<void> {
  const url = new URL("declared.ts", import.meta.url).href;
  registerHooks({ resolve: (specifier, context, next) => next(specifier === "ava" ? url : specifier, context) });
  const byFile = new Map<string, Declared[]>();
  for (const file of filesOf(group, selectionOfRun ?? { tier: "quick" })) {
    enterFile(file);
    await import(new URL(`../../${file}`, import.meta.url).href);
    if (declared.length === 0) throw new Error(`${file} declares no test`);
    byFile.set(file, declared.splice(0));
  }
  test.beforeEach(async (t) => {
    const file = /(\S+) › /.exec(t.title)?.[1] ?? group;
    // Node announces an unhandled rejection only at the end of a turn of the event loop, and it belongs to the previous file.
    if (file !== currentFile()) await setImmediate();
    enterFile(file);
  });
  for (const [file, tests] of byFile) {
    for (const { chain, args } of tests) {
      const unknown = chain.find((name) => name !== "serial" && name !== "skip");
      if (unknown !== undefined) throw new Error(`${file}: test.${unknown} needs its own process; see groups.ts`);
      const [title, ...rest] = args;
      Reflect.apply(chain.includes("skip") ? test.serial.skip : test.serial, undefined, [
        `${file} › ${title}`,
        ...rest,
      ]);
    }
  }
}
