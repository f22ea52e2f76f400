/** Copies of this checkout that a test may change. They need git. */
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const root = join(import.meta.dirname, "../..");

export const canCopyCheckout: boolean = spawnSync("git", ["rev-parse", "HEAD"], { cwd: root }).status === 0;

const git = (cwd: string, ...args: string[]) => execFileSync("git", args, { cwd, encoding: "utf8" }).trim();

/** Makes a repository of today's files, with its packages. Returns its one commit, as benchmarks name it. */
export function copyCheckout(folder: string): string {
  const files = git(root, "ls-files", "-z", "-co", "--exclude-standard", "--", ".", ":!docs", ":!test/upgrades");
  for (const file of files.split("\0"))
    if (file !== "" && existsSync(join(root, file))) cpSync(join(root, file), join(folder, file));
  const commit = commitFolder(folder);
  linkPackages(folder);
  return commit;
}

/** Makes the folder a repository with one commit, and returns that commit. */
export function commitFolder(folder: string): string {
  if (existsSync(join(folder, ".git"))) throw new Error(`assert: ${folder} belongs to no repository yet`);
  git(folder, "init", "--quiet");
  git(folder, "add", ".");
  const settings = ["user.name=test", "user.email=test@example.org", "commit.gpgSign=false", "maintenance.auto=false"];
  git(folder, ...settings.flatMap((setting) => ["-c", setting]), "commit", "--quiet", "--no-verify", "-m", "Copy");
  return git(folder, "rev-parse", "--short=10", "HEAD");
}

/** Replaces the download of scripts/install.sh. */
export function linkPackages(folder: string): void {
  const packages = join(folder, "node_modules");
  mkdirSync(packages);
  for (const name of readdirSync(join(root, "node_modules")))
    if (name !== ".juno-installed" && name !== ".cache")
      symlinkSync(join(root, "node_modules", name), join(packages, name));
  cpSync(join(folder, "package-lock.json"), join(packages, ".juno-installed"));
}

export function replaceIn(file: string, before: string, after: string): void {
  const text = readFileSync(file, "utf8");
  if (!text.includes(before)) throw new Error(`${file} lacks ${before}`);
  writeFileSync(
    file,
    text.replace(before, () => after),
  );
}
