/** `juno version`: prints the versions of Juno, Node.js and the cost table. */

import { junoVersion } from "../../config/version.ts";
import { costTableHash, defaultRules } from "../../hopper/ir/rules.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { Context } from "../context.ts";
import { type OutputForm, renderItems } from "../print-data.ts";

export type VersionFlags = { readonly output: OutputForm };

export async function version(this: Context, flags: VersionFlags): Promise<void> {
  const about = {
    juno: junoVersion(),
    node: process.version,
    platform: `${process.platform}-${process.arch}`,
    costTable: Buffer.from(costTableHash(sha256, defaultRules)).toString("hex"),
  };
  const text = () => `juno ${about.juno} (Node ${about.node}, ${about.platform})\ncost table ${about.costTable}`;
  this.process.stdout.write(renderItems(flags.output, [about], text));
}
