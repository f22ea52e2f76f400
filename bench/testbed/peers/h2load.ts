/** Drives etcd by h2load of nghttp2, which takes less of the shared processors than a client in Node. */
import { execFile, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { encodePut, frameOf, type Put, putPath, readRevision } from "./etcd-calls.ts";
import type { EtcdCluster } from "./etcd-cluster.ts";

export function hasH2load(): boolean {
  return spawnSync("h2load", ["--version"], { stdio: "ignore" }).status === 0;
}

/** Stores the same key for `seconds`, with `open` puts under way over all connections; returns the puts a second. */
export async function putByH2load(
  etcd: EtcdCluster,
  put: Put,
  { connections, open, seconds }: { readonly connections: number; readonly open: number; readonly seconds: number },
): Promise<number> {
  using cleaning = new DisposableStack();
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-h2load-"));
  cleaning.defer(() => rmSync(folder, { recursive: true, force: true }));
  const body = join(folder, "put");
  writeFileSync(body, frameOf(encodePut(put)));
  // h2load does not wait for its last answers, so a shorter run on a busy machine might count none.
  const sizes = ["-D", Math.max(2, seconds), "-c", connections, "-m", Math.ceil(open / connections)].map(String);
  const headers = ["-H", "content-type: application/grpc", "-H", "te: trailers"];
  const args = [...sizes, ...headers, "-d", body, `${await etcd.leaderUrl()}${putPath}`];
  const before = await readRevision(await etcd.leader());
  const { stdout } = await promisify(execFile)("h2load", args, { signal: etcd.signal });
  // h2load does not read gRPC's status, so a refused put would count.
  const stored = (await readRevision(await etcd.leader())) - before;
  const rate = Number(/^finished in \S+ ([\d.]+) req\/s/m.exec(stdout)?.[1]);
  const count = Number(/ (\d+) succeeded/.exec(stdout)?.[1]);
  if (!(stored >= count) || !(rate > 0)) throw new Error(`etcd stored ${stored} of ${count} puts of h2load`);
  return rate;
}
