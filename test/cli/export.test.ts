import { existsSync, mkdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { newCluster } from "../cluster/ops/export/exported-cluster.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { runJunoHere } from "./juno-here.ts";

test("juno export writes files for each program, and says what comes next", async (t) => {
  const { dir, nodes } = await newCluster(t);
  const own = {
    systemd: ["juno@.service", "juno-gateway.service"],
    compose: ["compose.json"],
    k8s: ["kustomization.yaml", "juno-README.md"],
  };
  for (const [kind, names] of Object.entries(own)) {
    const out = join(temporaryFolder(t), "deploy");
    const words = ["export", kind, "--dir", dir, "--out", out];
    const { code, stdout, stderr } = await runJunoHere(words);
    t.is(code, 0, stderr);
    for (const name of [...names, "alerts.yml"]) t.true(stdout.includes(name) && existsSync(join(out, name)), name);
    t.regex(stderr, kind === "k8s" ? /^Turned on TLS.*\nNext:\n/s : /^Next:\n/);
    if (kind !== "k8s") continue;
    const secrets = join(out, "juno-secrets.json");
    t.is(statSync(secrets).mode & 0o777, 0o600);
    t.regex(stderr, /kubectl delete -f .*juno-first-start.json && rm( \S.*?node\d\/key\.pem\.unused\S?){4}\n$/);
    // Once the nodes have run, the permits of the export before are gone.
    for (const { dir: folder } of nodes) {
      rmSync(join(folder, "key.pem.unused"));
      mkdirSync(join(folder, "data"));
    }
    const again = await runJunoHere(words);
    t.regex(again.stderr, /node0, node1, node2, node3 ran before/);
    t.deepEqual(JSON.parse(readFileSync(join(out, "juno-first-start.json"), "utf8")).items, []);
  }
});

test("the image needs no cluster; the others name the folder that has none", async (t) => {
  const folder = temporaryFolder(t);
  const { code } = await runJunoHere(["export", "container", "--out", folder]);
  t.is(code, 0);
  t.regex(readFileSync(join(folder, "Dockerfile"), "utf8"), /^COPY juno-bft-[\d.]+\.tgz /m);
  const refused = await runJunoHere(["export", "k8s", "--dir", folder, "--out", folder]);
  t.is(refused.code, 2);
  t.regex(refused.stderr, /there is no cluster/);
});
