/** Overlapping exports that a release has imported rightly still import, unless the same files can also mean another balance. */
import { writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { runJuno } from "../../cli/application.ts";
import { bank, bookOpener, textOf } from "../books/bank-book.ts";
import { bankHistory } from "../books/bank-histories.ts";
import { mayStop, namesAmount } from "../books/judge-history.ts";
import { startBooks } from "../books/running-books.ts";
import { verbsOf } from "../books/verbs-of.ts";
import { runHere } from "../cli/juno-here.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";
import { testWith, unpackReleased } from "./released.ts";

const releases = {
  "0.6": "f0ddd487",
  "0.7": "413c29b2",
  "0.8": "13ec86c5",
  "0.9": "ce58d4c8",
  "0.10": "b42896e6",
  "0.11": "1e6131c9",
  "0.12": "7e60e4af",
};
const flags = [...bank, "--allow-repeats"];

testWith(releases["0.6"], "generated exports that a release since 0.6 imports rightly still import", async (t) => {
  t.timeout(900_000);
  const running = await startBooks(t.teardown);
  const openBook = bookOpener(running);
  const programs = new Map([["today", runJuno]]);
  for (const [version, commit] of Object.entries(releases)) {
    const entry = pathToFileURL(unpackReleased(commit, running.at(commit)));
    programs.set(version, (await import(new URL("application.ts", entry).href)).runJuno);
  }
  const counts = new Map([...programs.keys()].map((version) => [version, { right: 0, stopped: 0, wrong: 0 }]));
  const holds = fc.asyncProperty(bankHistory, async (history) => {
    const [first, second] = history.files.map(history.textOf);
    const book = await openBook();
    t.like(await book.load(first, ...flags), { code: 0 });
    const before = await book.balance();
    writeFileSync(running.at("second.csv"), textOf(second));
    // With --check, all versions can compare the file with the same book.
    const words = verbsOf(running).wordsOf(["import", book.name, running.at("second.csv"), ...flags, "--check"]);
    const [today, ...earlier] = await Promise.all(
      [...programs].map(async ([version, run]) => {
        const { code, stdout, stderr } = await runHere((context) => run(context, words));
        const cents = Math.round(100 * Number(/^Bank .* (\S+)$/m.exec(stdout)?.[1] ?? before));
        const result = code !== 0 ? "stopped" : cents === history.cents ? "right" : "wrong";
        counts.get(version)[result]++;
        return { version, result, stderr };
      }),
    );
    const { form, change, pending } = history;
    for (const { version, result } of earlier) {
      if (result !== "right" || today.result === "right") continue;
      // Stops for files without identifiers began with 0.7, and the last ones for files with them with 0.8.
      const isNewerStop = version === "0.6" || (version === "0.7" && form === "identifiers");
      // 0.6 took most equal rows of one day for the same payment, and so lost fares.
      const isLuck = version === "0.6" && change === "identifier";
      const isAllowed =
        today.result === "stopped"
          ? isNewerStop && mayStop(history)
          : isLuck && namesAmount(history, today.stderr, pending.cents);
      t.true(isAllowed, [`right in ${version}, ${today.result} today`, first, second, today.stderr].join("\n"));
    }
  });
  await fc.assert(holds, { ...seededRuns(100), endOnFailure: true });
  for (const [version, count] of counts) {
    t.log(version, JSON.stringify(count));
    t.true(count.right > count.wrong, version);
  }
});
