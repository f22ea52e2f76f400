/** The exported probes on real nodes, and the evictions that Kubernetes' rule for disruption budgets then allows. */

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { startShared } from "../processes/shared-process.ts";
import { testWith, unpackReleased } from "../upgrades/released.ts";
import { clusterOf, eventually, makeCluster, oneThread } from "./cluster-processes.ts";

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
  await juno("export", "k8s", "--out", join(dir, "deploy"));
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
  t.is(budget.maxUnavailable, 1);
  t.false(await passes(4, "/readyz"));

  // Four of five validators must agree now, and nobody has exported again.
  await juno("member", "promote", "node4");
  await eventually(
    "a fifth validator",
    async () => ((await passes(4, "/readyz")) && (await unavailable()) === 0) || undefined,
  );
  await cluster.end(4, "SIGKILL");
  t.true((await unavailable()) >= budget.maxUnavailable);
});

testWith(
  "ce58d4c8",
  "the manifests differ from those of 0.9 only in pod templates, which Kubernetes lets change",
  async (t) => {
    const { layout, dispose } = await makeCluster(4);
    t.teardown(dispose);
    const at = (name: string): string => join(layout.dir, name);
    const args = ["export", "k8s", "--dir", layout.dir, "--out"];
    execFileSync(process.execPath, [unpackReleased("ce58d4c8", at("released")), ...args, at("old")], { stdio: "pipe" });
    await runJunoHere([...args, at("new")]);
    const fixedParts = (out: string): unknown =>
      JSON.parse(readFileSync(at(`${out}/juno.json`), "utf8"), (key, value) =>
        key === "template" ? value.metadata : value,
      );
    t.deepEqual(fixedParts("new"), fixedParts("old"));
  },
);
