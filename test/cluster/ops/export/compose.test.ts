import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { composeFile } from "../../../../cluster/ops/export/compose.ts";
import { composeServices } from "../../../../cluster/ops/export/compose-services.ts";
import { manifests } from "../../../../cluster/ops/export/kubernetes.ts";
import { podFiles } from "../../../../cluster/ops/export/pod-files.ts";
import { initCluster } from "../../../../cluster/ops/init/init-cluster.ts";
import { junoEntry } from "../../../e2e/cluster-processes.ts";
import { accepted, reasonOf } from "../../reason-of.ts";
import { temporaryFolder } from "../../temporary-folder.ts";
import { isInPath, newCluster, run } from "./exported-cluster.ts";

test("each container sees its member's files alone", async (t) => {
  const layout = await newCluster(t);
  const services = accepted(composeServices(layout));
  const { services: written } = JSON.parse(composeFile(services, "juno").replaceAll("$$", "$"));
  t.deepEqual(Object.keys(written), ["node0", "node1", "node2", "node3", "gateway"]);
  const mountsOf = (name: string) =>
    written[name].volumes.map((one: { source: string; read_only: boolean }) => [one.source, one.read_only]);
  t.deepEqual(mountsOf("node1"), [
    [join(layout.dir, "node1"), false],
    [layout.genesis, true],
  ]);
  t.deepEqual(mountsOf("gateway"), [
    [join(layout.dir, "gateway"), false],
    [join(layout.dir, "client1"), false],
    [layout.genesis, true],
  ]);
});

test("an image without a registry is never pulled, since a stranger's may have its name", async (t) => {
  const layout = await newCluster(t);
  const services = accepted(composeServices(layout));
  const pods = accepted(podFiles(layout));
  for (const [image, compose, kubernetes] of [
    ["juno", "never", "Never"],
    ["registry.example/juno:1", "missing", "IfNotPresent"],
  ] as const) {
    t.is(JSON.parse(composeFile(services, image)).services.node0.pull_policy, compose);
    const policies = JSON.stringify(manifests(pods, image).cluster).match(/(?<="imagePullPolicy":")\w+/g);
    t.deepEqual(policies, new Array(10).fill(kubernetes));
  }
});

test("nodes that connect by files are refused", async (t) => {
  const layout = accepted(
    await initCluster({ dir: join(temporaryFolder(t), "c"), nodes: 1, clients: 0, transport: "ipc" }),
  );
  t.regex(reasonOf(composeServices(layout)), /containers need a cluster with tcp$/);
});

const hasCompose = isInPath("docker-compose");
const withCompose = hasCompose ? test : test.skip;

withCompose(
  `Compose reads the file as meant${hasCompose ? "" : " (skipped: there is no docker-compose)"}`,
  async (t) => {
    const layout = await newCluster(t);
    const folder = temporaryFolder(t);
    const file = join(folder, "compose.json");
    writeFileSync(file, composeFile(accepted(composeServices(layout)), "registry.example/juno:1"));
    // An engine is not needed, and none outside this test is asked.
    const env = { PATH: process.env.PATH, HOME: folder, DOCKER_HOST: `unix://${join(folder, "no-engine.sock")}` };
    const { stdout } = await run("docker-compose", ["-f", file, "config", "--format", "json"], { env });
    const { node0 } = JSON.parse(stdout.replaceAll("$$", "$")).services;
    t.deepEqual(node0.command, ["start", "--config", join(layout.dir, "node0", "config.toml")]);
    t.is(node0.volumes[0].source, join(layout.dir, "node0"));
  },
);

test("on Windows, the export warns that its paths will not work", async (t) => {
  const { dir } = await newCluster(t);
  const args = [junoEntry, "export", "compose", "--dir", dir, "--out", temporaryFolder(t)];
  const traits = join(import.meta.dirname, "../../../loading/windows-traits.cjs");
  t.regex((await run(process.execPath, ["--require", traits, ...args])).stderr, /WARNING: .*Windows paths do not work/);
  t.notRegex((await run(process.execPath, args)).stderr, /WARNING/);
});
