/** `juno recover`: creates a new cluster from one that has lost its quorum. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { findOldCluster } from "../../cluster/ops/recover/old-cluster.ts";
import { type Recovered, recoverCluster } from "../../cluster/ops/recover/recover-cluster.ts";
import type { MemberChoices } from "../../cluster/ops/recover/successor-members.ts";
import { commandLine } from "../../config/juno-command.ts";
import { carryKeysOver, keysFileIn } from "../../gateway/commands/keys.ts";
import { backUpDeals, dealsFileIn } from "../../gateway/deals/store.ts";
import { loadEngine } from "../../pools/engine.ts";
import { thresholdOf } from "../../wire/configuration.ts";
import type { Member } from "../../wire/types.ts";
import { type FoundingFlags, nodesDefault } from "../cluster/init.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { visible } from "../print-data.ts";
import { createProgress } from "../progress.ts";

export type RecoverFlags = Omit<FoundingFlags, "clients" | "rules"> &
  Omit<MemberChoices, "nodes"> & {
    readonly writable?: boolean;
    readonly tls?: boolean;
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
  const onWarning = (text: string): void => void stderr.write(`warning: ${visible(text)}\n`);
  const made = await recoverCluster({
    ...founding,
    ...old.value,
    nodes,
    verify,
    onProgress: progress.update,
    onWarning,
    copyGatewayKeys: (from, to, index) => {
      if (existsSync(dealsFileIn(from))) backUpDeals(from, dealsFileIn(to));
      if (!existsSync(keysFileIn(from)))
        return onWarning(`${keysFileIn(from)} is missing: a repeated request takes effect again`);
      const lost = carryKeysOver(from, to, index);
      if (lost > 0)
        onWarning(`the log lacks ${lost} of the commands that the gateway answered: callers can repeat them`);
    },
  });
  progress.finish();
  if (!made.ok) return fail(this, exitCodes.failed, made.reason);
  stdout.write(`${[...summary(made.value), ...keysInForce(made.value)].join("\n")}\n`);
  stderr.write(`Never start the old cluster's nodes again. Next: ${commandLine("up", "--dir", flags.dir)}\n`);
}

function summary({ layout, index, commitIndex, validators, needed }: Recovered): string[] {
  const locked = index - commitIndex;
  const more = locked === 0 ? "" : `; it is unknown whether the last ${locked} were committed`;
  return [
    `${layout.genesis}: continues after index ${index}${more}`,
    validators >= needed
      ? `every command that was answered is in it, if ${needed} of these ${validators} validators were honest`
      : `COMMANDS MAY BE LOST: ${validators} of the ${needed} validators that would show every answered command`,
  ];
}

function keysInForce({ layout, configuration }: Recovered): string[] {
  const { admins, clients, readOnly } = configuration;
  const isHere = ({ name }: Member): boolean => existsSync(join(layout.dir, name));
  const line = (role: string, member: Member): string =>
    `  ${Buffer.from(member.publicKey).toString("hex")}  ${role} ${member.name}${isHere(member) ? "" : " (its key is not here)"}`;
  const [here, needed] = [admins.filter(isHere).length, thresholdOf(configuration)];
  const lack = `${here} of the ${needed} admins' keys that a change needs are here; if the others are lost, recover with --admins`;
  return [
    "keys in force; if one was revoked after the log's end, recover with --without NAME:",
    ...admins.map((one) => line("admin", one)),
    ...clients.map((one) => line("client", one)),
    ...(admins.length > 0 && here < needed ? [lack] : []),
    ...(readOnly === "" ? [] : [`READ-ONLY, as the old cluster was; to end it: ${commandLine("readonly", "off")}`]),
  ];
}
