/** Fails when a task page gets commands that no test runs. It only reads the tests' sources, since most of them are in the system tier. */
import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import test from "ava";

const root = join(import.meta.dirname, "../..");
const read = (file: string) => readFileSync(join(root, file), "utf8");

/** A test runs all `console` blocks of these pages. For any other page, it has to name the block's heading. */
const followedWhole = [
  "README.md",
  "docs/getting-started.md",
  "docs/clients/receipts.md",
  "docs/clients/state-machine.md",
];

const exceptions = {
  "README.md: # Juno": "a list of commands that take minutes; test/journeys runs them in small sizes",
  "README.md: Performance": "the same; test/bench/pages.test.ts compares their flags with the pictures' runs",
  "docs/clients/deals.md: Two gateways":
    "the test uses the cluster that the same `juno up` has started for another page",
};

const tests = globSync(["test/**/*.test.ts", "test/upgrades/busy-upgrade.ts"], { cwd: root })
  .map(read)
  .filter((source) => /\bfollow(Section)?\(/.test(source));
const codeBlock = /^```\w*\n[\s\S]*?^```|(?<=\n\n)( {4}.*\n)+/gm;
const command = /(^|\|) *(\$ )?(\w+=\S+ )*(npx |npm run (--silent )?)?(juno|\.\/scripts\/juno\.sh|curl) /m;

function isFollowed(page: string, heading: string): boolean {
  const name = new RegExp(`["/]${basename(page, ".md")}(\\.md)?"`);
  return tests.some((source) => name.test(source) && (followedWhole.includes(page) || source.includes(`"${heading}"`)));
}

function unfollowedSections(page: string): string[] {
  return read(page)
    .split(/^##+ /m)
    .flatMap((section) => {
      const [heading = ""] = section.split("\n");
      const blocks = (section.match(codeBlock) ?? []).filter((block) => command.test(block));
      return blocks.every((block) => block.startsWith("```console\n$ ") && isFollowed(page, heading))
        ? []
        : `${page}: ${heading}`;
    });
}

test("each block with juno or curl on a task page is a console block that a test follows", (t) => {
  const pages = globSync(["README.md", "docs/*.md", "docs/{clients,operating}/*.md"], { cwd: root });
  t.deepEqual(pages.flatMap(unfollowedSections).sort(), Object.keys(exceptions).sort());
});
