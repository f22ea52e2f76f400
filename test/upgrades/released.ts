/** Earlier versions of the program, from the git history. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import test, { type ExecutionContext } from "ava";

const root = fileURLToPath(new URL("../..", import.meta.url));

/** Unpacks the released program next to today's packages, and returns its entry. */
export function unpackReleased(commit: string, folder: string): string {
  mkdirSync(folder);
  const archive = join(folder, "source.tar");
  execFileSync("git", ["archive", "--output", archive, commit, "--", ".", ":!test", ":!docs"], { cwd: root });
  execFileSync("tar", ["-xf", archive], { cwd: folder });
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
  return join(folder, "cli/juno.ts");
}

/** Skips the test if git is missing, or the history lacks the commit. */
export function testWith(commit: string, title: string, run: (t: ExecutionContext) => Promise<void>): void {
  const { status, error } = spawnSync("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: root });
  if (status === 0) test.serial(title, run);
  else if (error !== undefined) test.skip(`${title} (skipped: git is not installed)`, run);
  else test.skip(`${title} (skipped: the git history lacks commit ${commit}; run git fetch --unshallow)`, run);
}
