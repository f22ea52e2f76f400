/** `juno recover`: founds a successor of a cluster that has lost its quorum. */
import { commandLine } from "../../cluster/juno-command.ts";
import { findOldCluster } from "../../cluster/recover/old-cluster.ts";
import { type Recovered, recoverCluster } from "../../cluster/recover/recover-cluster.ts";
import { loadEngine } from "../../pools/engine.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { createProgress } from "../progress.ts";
import { type FoundingFlags, nodesDefault } from "./init.ts";

export type RecoverFlags = Omit<FoundingFlags, "clients" | "rules"> & {
  readonly hosts?: readonly string[];
  readonly genesis?: string;
};

export async function recover(this: Context, flags: RecoverFlags, ...paths: string[]): Promise<void> {
  const { stdout, stderr, env } = this.process;
  const old = findOldCluster(paths, flags.genesis, env);
  if (!old.ok) return fail(this, exitCodes.usage, old.reason);
  const progress = createProgress(stderr, "entries", env.NO_COLOR);
  const { verify } = await loadEngine("simd");
  const nodes = flags.nodes ?? flags.hosts?.length ?? nodesDefault;
  const { genesis, ...founding } = flags;
  const onWarning = (text: string): void => void stderr.write(`warning: ${text}\n`);
  const made = await recoverCluster({
    ...founding,
    ...old.value,
    nodes,
    verify,
    onProgress: progress.update,
    onWarning,
  });
  progress.finish();
  if (!made.ok) return fail(this, exitCodes.failed, made.reason);
  stdout.write(`${summary(made.value).join("\n")}\n`);
  stderr.write(`Never start the old cluster's nodes again. Next: ${commandLine("up", "--dir", flags.dir)}\n`);
}

function summary({ layout, index, commitIndex, validators, needed }: Recovered): string[] {
  const locked = index - commitIndex;
  const more = locked === 0 ? "" : `; of the last ${locked} nobody here knows whether they were committed`;
  return [
    `${layout.genesis}: continues after index ${index}${more}`,
    validators >= needed
      ? `every command that was answered is in it, if ${needed} of these ${validators} validators were honest`
      : `COMMANDS MAY BE LOST: ${validators} of the ${needed} validators that would show every answered command`,
  ];
}
