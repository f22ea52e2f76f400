/** Finds the commit of a checkout. The package's build runs this too, on whichever Node.js npm has. */
import { execFileSync } from "node:child_process";
import { basename } from "node:path";
import type { Revision } from "../data/setup.ts";

/** The file in the package's dist/ that records what the package was built from. */
export const revisionFile = "revision.json";
const commitDigits = 10;

/** Of any checkout; the commit is `unknown` without git. */
export function revisionOf(folder: string): Revision {
  // The package, or a copy of the sources, may be inside the repository of another project.
  if (!git(folder, "ls-files", "client/client.ts")) return { commit: "unknown", dirty: false };
  // Benchmarks write into the pages, which does not change what they measure.
  const changes = git(folder, "status", "--porcelain", "--untracked-files=no", "--", ".", ":!docs", ":!README.md");
  return { commit: git(folder, "rev-parse", `--short=${commitDigits}`, "HEAD") ?? "unknown", dirty: Boolean(changes) };
}

/** Of the sources that npm builds in `folder`, with these variables in the environment. */
export function builtRevisionOf(folder: string, env: NodeJS.ProcessEnv): Revision {
  // For a git URL, npm may unpack an archive without .git, and may rewrite the lockfile. This variable ends with the URL and its commit.
  const commit = /#([0-9a-f]{40,})$/.exec(env._PACOTE_NO_PREPARE_ ?? "")?.[1];
  if (commit === undefined || !basename(folder).startsWith("git-clone")) return revisionOf(folder);
  return { commit: commit.slice(0, commitDigits), dirty: false };
}

function git(folder: string, ...args: readonly string[]): string | undefined {
  try {
    const stdio: ["ignore", "pipe", "ignore"] = ["ignore", "pipe", "ignore"];
    return execFileSync("git", args, { cwd: folder, encoding: "utf8", stdio }).trim();
  } catch {
    return undefined;
  }
}
