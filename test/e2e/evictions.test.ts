/** The exported probes on real nodes, and the evictions that Kubernetes' rule for disruption budgets then allows. */

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { eventually } from "../eventually.ts";
import { startShared } from "../processes/shared-process.ts";
import { testWith, unpackReleased } from "../upgrades/released.ts";
import { lastRelease } from "../upgrades/releases.ts";
import { clusterOf, makeCluster, oneThread } from "./cluster-processes.ts";

type Budget = { readonly minAvailable?: number; readonly maxUnavailable?: number };

/** As Kubernetes' controller computes it. It finds StatefulSets through their pods, so it expects only the pods that exist. */
function evictionsAllowed({ minAvailable, maxUnavailable = 0 }: Budget, existing: number, ready: number): number {
  return Math.max(0, ready - (minAvailable ?? existing - maxUnavailable));
}

test.serial("a missing pod counts against the budget like one that is not ready", async (t) => {
  for (const [nodes, mayCrash] of [
    [3, 1],
    [4, 1],
    [7, 2],
  ]) {
    const { layout, dispose } = await makeCluster(nodes);
    t.teardown(dispose);
    await runJunoHere(["export", "k8s", "--no-tls", "--dir", layout.dir, "--out", join(layout.dir, "deploy")]);
    const { items } = JSON.parse(readFileSync(join(layout.dir, "deploy/juno.json"), "utf8"));
    const budget = items.find(({ kind }) => kind === "PodDisruptionBudget").spec;
    t.is(evictionsAllowed(budget, nodes, nodes), mayCrash);
    t.is(evictionsAllowed(budget, nodes, nodes - 1), mayCrash - 1);
    t.is(evictionsAllowed(budget, nodes - 1, nodes - 1), mayCrash - 1);
  }
});

test.serial("a standby leaves room for one eviction, and its promotion allows no second one", async (t) => {
  const { dir } = (await makeCluster(4, 1, 1)).layout;
  const juno = async (...args: string[]): Promise<void> => {
    const { code, stderr } = await runJunoHere([...args, "--dir", dir]);
    t.is(code, 0, stderr);
  };
  await juno("member", "card", "--host", "127.0.0.1", "--base-port", "0");
  const cluster = clusterOf(accepted(findCluster(dir)));
  t.teardown(cluster.dispose);
  startShared(cluster, [0, 1, 2, 3]);
  await cluster.leader();
  await juno("member", "add", join(dir, "node4.card"), "--standby");
  cluster.start(4, oneThread);
  await juno("export", "k8s", "--no-tls", "--out", join(dir, "deploy"));
  const { items } = JSON.parse(readFileSync(join(dir, "deploy/juno.json"), "utf8"));
  const budget = items.find(({ kind }) => kind === "PodDisruptionBudget").spec;
  const pods = items.filter(({ kind }) => kind === "StatefulSet").map(({ spec }) => spec.template);
  t.is(pods.length, 5);
  for (const { metadata } of pods) t.like(metadata.labels, budget.selector.matchLabels);
  const passes = async (node: number, path: string): Promise<boolean> => {
    const { listen } = accepted(readNodeConfig(cluster.layout.nodes[node].config, {}, {}));
    return (await fetch(listen.http + path).catch(() => undefined))?.ok === true;
  };
  const unavailable = async (): Promise<number> => {
    const probes = pods.map(({ spec }, node) => passes(node, spec.containers[0].readinessProbe.httpGet.path));
    return (await Promise.all(probes)).filter((isReady) => !isReady).length;
  };
  await eventually("ready pods", async () => (await unavailable()) === 0 || undefined);
  t.is(evictionsAllowed(budget, 5, 5), 1);
  t.false(await passes(4, "/readyz"));

  // Four of five validators must agree now, and nobody has exported again.
  await juno("member", "promote", "node4");
  await eventually(
    "a fifth validator",
    async () => ((await passes(4, "/readyz")) && (await unavailable()) === 0) || undefined,
  );
  await cluster.end(4, "SIGKILL");
  t.is(evictionsAllowed(budget, 5, 5 - (await unavailable())), 0);
  t.is(evictionsAllowed(budget, 4, 4), 0);
});

const { version, commit } = lastRelease;
testWith(
  commit,
  `the manifests differ from those of ${version} only in pod templates and the budget's limit, which Kubernetes lets change`,
  async (t) => {
    const { layout, dispose } = await makeCluster(4);
    t.teardown(dispose);
    const at = (name: string): string => join(layout.dir, name);
    const args = ["export", "k8s", "--no-tls", "--dir", layout.dir, "--out"];
    execFileSync(process.execPath, [unpackReleased(commit, at("released")), ...args, at("old")], { stdio: "pipe" });
    await runJunoHere([...args, at("new")]);
    const fixedParts = (out: string): unknown =>
      JSON.parse(readFileSync(at(`${out}/juno.json`), "utf8"), (key, value) => {
        if (key === "minAvailable" || key === "maxUnavailable") return undefined;
        return key === "template" ? value.metadata : value;
      });
    t.deepEqual(fixedParts("new"), fixedParts("old"));
  },
);
