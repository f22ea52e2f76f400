import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import test, { type ExecutionContext } from "ava";
import { podFiles } from "../../cluster/ops/export/pod-files.ts";
import { initCluster, sharingOf } from "../../cluster/ops/init/init-cluster.ts";
import { newClient } from "../../cluster/ops/init/new-member.ts";
import { junoEntry } from "../../cluster/ops/launch/launcher.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { readMemberFolders } from "../../config/files/member-folders.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import { sharedProcessors } from "../../config/shared-processors.ts";
import { configurationOf } from "../../wire/configuration.ts";
import { accepted } from "./reason-of.ts";
import { temporaryFolder } from "./temporary-folder.ts";

for (const [nodes, processors, scale] of [
  [4, 1, undefined],
  [5, 1, 2],
  [7, 2, undefined],
  [8, 2, 2],
  [32, 2, 8],
  [32, 16, undefined],
  [64, 1, 32],
] as const) {
  test(`${nodes} nodes on ${processors} processors get timeoutScale ${scale ?? 1}`, (t) => {
    t.is(sharedProcessors(nodes, processors)?.timeoutScale, scale);
  });
}

test("nodes on separate machines keep the default, and a given scale of 1 stays", (t) => {
  t.is(sharingOf({ nodes: 64, hosts: Array.from({ length: 64 }, (_, id) => `node${id}.example`) }), undefined);
  t.is(sharingOf({ nodes: 64, timeoutScale: 1 }), undefined);
});

const twoProcessors =
  'data:text/javascript,import os from "node:os"; import { syncBuiltinESMExports as sync } from "node:module"; os.availableParallelism = () => 2; sync();';

/** Creates twelve nodes on two processors. Returns the scales of a node and a client, here and in Kubernetes. */
async function scalesAfterInit(
  t: ExecutionContext,
  ...flags: string[]
): Promise<{ stderr: string; here: number[]; exported: number[] }> {
  const dir = temporaryFolder(t);
  const args = ["--import", twoProcessors, junoEntry(), "init", "-n", "12", "--dir", dir, ...flags];
  const { stderr } = await promisify(execFile)(process.execPath, args);
  const pods = accepted(podFiles(accepted(findCluster(dir))));
  const scaleIn = (config = ""): number => Number(/^timeoutScale = (\d+)/m.exec(config)?.[1]);
  return {
    stderr,
    here: ["node11", "client0"].map((member) => scaleIn(readTextFile(join(dir, member, "config.toml")))),
    exported: [pods.nodes[11]?.files["config.toml"], pods.gateway?.["client.toml"]].map(scaleIn),
  };
}

test("init writes its choice for nodes and clients and says so, and an export to Kubernetes drops it", async (t) => {
  const { stderr, ...scales } = await scalesAfterInit(t);
  t.regex(stderr, /^12 nodes share 2 processors, so they run with timeoutScale 3 and the layout single\.$/m);
  t.deepEqual(scales, { here: [3, 3], exported: [1, 1] });
});

test("a given scale is exported, even if init would have chosen the same", async (t) => {
  const { stderr, ...scales } = await scalesAfterInit(t, "--timeout-scale", "3");
  t.notRegex(stderr, /share/);
  t.deepEqual(scales, { here: [3, 3], exported: [3, 3] });
});

test("a client that is added later gets the cluster's scale", async (t) => {
  const dir = temporaryFolder(t);
  accepted(await initCluster({ dir, nodes: 1, clients: 0, timeoutScale: 8 }));
  const site = { ...accepted(readMemberFolders(dir, {})), tls: undefined };
  const { folder } = accepted(await newClient(site, configurationOf(site.genesis), { id: 0, name: "shop" }));
  t.regex(readTextFile(join(folder, "config.toml")), /^timeoutScale = 8$/m);
});
