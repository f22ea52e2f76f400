/** A new cluster in a folder whose name would break files that do not quote it, and programs that read exported files. */
import { execFile } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import type { ExecutionContext } from "ava";
import { manifestFiles } from "../../../../cluster/ops/export/kubernetes.ts";
import { initCluster } from "../../../../cluster/ops/init/init-cluster.ts";
import type { ClusterLayout } from "../../../../config/files/cluster-layout.ts";
import { accepted } from "../../reason-of.ts";
import { temporaryFolder } from "../../temporary-folder.ts";

export const run: typeof execFile.__promisify__ = promisify(execFile);

/** No program connects to the ports, so they need not be free. */
export async function newCluster(t: ExecutionContext): Promise<ClusterLayout> {
  const dir = join(temporaryFolder(t), 'my $HOME: 100% "ledger"');
  return accepted(await initCluster({ dir, nodes: 4, clients: 1, gateway: true, basePort: 20_000 }));
}

/** Without a call, since a program may connect to a server at any call. */
export function isInPath(program: string): boolean {
  return (process.env.PATH ?? "").split(delimiter).some((folder) => existsSync(join(folder, program)));
}

/** Writes an application of about this size into a folder. Its comment has a character that YAML takes for the end of a line. */
export function applicationOf(folder: string, bytes: number): string {
  const file = join(folder, "store.mjs");
  const source = readFileSync(new URL("../../../../examples/key-value/store.mjs", import.meta.url), "utf8");
  writeFileSync(file, `${source}\n/* a \u2028 b ${"x".repeat(bytes - source.length)} */\n`);
  return file;
}

type Secret = { readonly metadata: { readonly name: string }; readonly data: Readonly<Record<string, string>> };

/** The text of each file, by the name of its Secret. */
export function secretsIn(out: string, file: string = manifestFiles.secrets): Record<string, Record<string, string>> {
  const items: readonly Secret[] = JSON.parse(readFileSync(join(out, file), "utf8")).items;
  const decoded = ({ data }: Secret) =>
    Object.entries(data).map(([name, text]) => [name, Buffer.from(text, "base64").toString()]);
  return Object.fromEntries(items.map((secret) => [secret.metadata.name, Object.fromEntries(decoded(secret))]));
}
