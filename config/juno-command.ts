/** How this user starts the `juno` command, so that hints can be copied and run as they are. */

/** `./scripts/juno.sh` or `npm run juno --` in a checkout, `npx juno` for an installed package, `juno` elsewhere. */
export const juno: string = commandOf(process.env);

export function commandOf(env: Readonly<Record<string, string | undefined>>): string {
  if (env.npm_lifecycle_event === "juno") return "npm run juno --";
  if (env.npm_command === "exec" && /^["']?juno\b/.test(env.npm_lifecycle_script ?? "")) return "npx juno";
  return env.juno_script === undefined ? "juno" : shellWord(env.juno_script);
}

/** A command line that can be pasted into a shell: words are quoted where needed. */
export function commandLine(...words: readonly string[]): string {
  return [juno, ...words.map(shellWord)].join(" ");
}

export function shellWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
