/** The commands that `juno export k8s` prints, against a real API server. Each test has a namespace of its own. */
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import ava, { type ExecutionContext } from "ava";
import { podFiles } from "../../../../cluster/ops/export/pod-files.ts";
import { findCluster } from "../../../../config/files/cluster-layout.ts";
import { runJunoHere } from "../../../cli/juno-here.ts";
import { eventually } from "../../../eventually.ts";
import { accepted } from "../../reason-of.ts";
import { temporaryFolder } from "../../temporary-folder.ts";
import { type ApiServer, missingProgram, startApiServer } from "./api-server.ts";
import { applicationOf, run } from "./exported-cluster.ts";

let folder = "";
let server: ApiServer | undefined;

ava.before(async () => {
  folder = mkdtempSync(join(tmpdir(), "juno-kubernetes-"));
  await startApiServer(folder, (started) => {
    server = started;
  });
});

ava.after.always(async () => {
  await server?.stop();
  rmSync(folder, { recursive: true, force: true });
});

function test(title: string, body: (t: ExecutionContext) => Promise<void>): void {
  if (missingProgram === undefined) ava.serial(title, body);
  else ava.serial.skip(`${title} (skipped: there is no ${missingProgram})`, body);
}

/** A new cluster's folder, and a namespace with a quota on requests and the restricted level of Pod Security. */
async function siteOf(t: ExecutionContext, namespace: string, applicationBytes?: number) {
  const root = temporaryFolder(t);
  const [dir, out] = [join(root, "cluster"), join(root, "deploy")];
  const shell = (line: string) => run("sh", ["-c", line], { env: server.env, cwd: root, maxBuffer: 2 ** 26 });
  const get = async (kind: string) => JSON.parse((await shell(`kubectl get ${kind} -o json`)).stdout).items;
  const application = applicationBytes === undefined ? [] : ["--application", applicationOf(root, applicationBytes)];
  t.like(await runJunoHere(["init", "--dir", dir, "--base-port", "20000", ...application]), { code: 0 });
  await shell(`kubectl create namespace ${namespace} && kubectl config set-context test --namespace ${namespace}`);
  await shell(`kubectl label namespace ${namespace} pod-security.kubernetes.io/enforce=restricted`);
  await shell("kubectl create quota team --hard=requests.cpu=16,requests.memory=64Gi");
  const exportSteps = async (image = "registry.example/juno:1", ...flags: string[]) => {
    const { code, stderr } = await runJunoHere([
      "export",
      "k8s",
      "--dir",
      dir,
      "--out",
      out,
      "--image",
      image,
      ...flags,
    ]);
    t.is(code, 0, stderr);
    return stderr.match(/(?<=^ +)kubectl (apply|delete pod).*/gm) ?? [];
  };
  const exportAndApply = async (...flags: string[]) => {
    for (const step of await exportSteps(undefined, ...flags))
      t.is((await shell(step.replace("kubectl apply", "$& --validate=strict"))).stderr, "");
  };
  const checkSecrets = async () => {
    const { nodes, gateway } = accepted(podFiles(accepted(findCluster(dir))));
    const secrets = await get("secrets");
    for (const [name, files] of [
      ...nodes.map(({ id, files }) => [`juno-node${id}`, files]),
      ["juno-gateway", gateway],
    ]) {
      const wanted = Object.entries(files).map(([file, content]) => [file, Buffer.from(content).toString("base64")]);
      t.deepEqual(secrets.find(({ metadata }) => metadata.name === name).data, Object.fromEntries(wanted), name);
    }
  };
  const nameCaller = () =>
    appendFileSync(join(dir, "gateway/config.toml"), '\n[[caller]]\nname = "shop"\nscopes = ["read"]\n');
  return { out, shell, get, exportSteps, exportAndApply, checkSecrets, nameCaller };
}

test("all pods are created under a quota and restricted Pod Security, and an upgrade can leave the gateway for last", async (t) => {
  const { out, shell, get, exportSteps, exportAndApply } = await siteOf(t, "pods");
  await exportAndApply();
  await eventually("five pods", async () => (await get("pods")).length === 5 || undefined);

  await exportSteps("registry.example/juno:2");
  const versions = async (kind: string) =>
    (await get(kind)).map(({ spec }) => spec.template.spec.containers[0].image.at(-1));
  const page = readFileSync(join(out, "juno-README.md"), "utf8");
  await shell(/(?<=^\$ )kubectl apply .*!=gateway.*/m.exec(page)[0]);
  t.deepEqual([await versions("statefulsets"), await versions("deployments")], [["2", "2", "2", "2"], ["1"]]);
});

test("Secrets hold exactly the exported files: of nearly 1 MiB, with line separators, and after a second export", async (t) => {
  const { exportAndApply, checkSecrets, nameCaller } = await siteOf(t, "secrets", 1_030_000);
  await exportAndApply();
  await checkSecrets();
  nameCaller();
  await exportAndApply();
  await checkSecrets();
});

test("a cluster that was applied as in version 0.12 moves to the new command, and loses the files that the export has dropped", async (t) => {
  const { out, shell, exportSteps, exportAndApply, checkSecrets, nameCaller } = await siteOf(t, "older", 200_000);
  await exportSteps();
  const file = join(out, "juno-secrets.json");
  const list = JSON.parse(readFileSync(file, "utf8"));
  list.items = list.items.map(({ data, ...secret }) => {
    const texts = Object.entries(data).map(([name, content]) => [name, Buffer.from(content, "base64").toString()]);
    return { ...secret, stringData: Object.fromEntries(texts) };
  });
  writeFileSync(file, JSON.stringify(list));
  await shell("kubectl apply -f deploy/juno-first-start.json && kubectl apply -k deploy");
  nameCaller();
  await exportAndApply();
  await checkSecrets();
});

test("the printed steps of a switch to TLS replace all pods, and a further export changes no object", async (t) => {
  const { get, exportAndApply, checkSecrets } = await siteOf(t, "switch");
  const fivePods = (former: readonly string[]) =>
    eventually("five new pods", async () => {
      const ids = (await get("pods")).map(({ metadata }) => metadata.uid).filter((id) => !former.includes(id));
      return ids.length === 5 && ids;
    });
  await exportAndApply("--no-tls");
  const plain = await fivePods([]);
  await exportAndApply("--tls");
  await fivePods(plain);
  await checkSecrets();
  const versions = async () =>
    (await get("secrets,statefulsets,deployments")).map(
      ({ metadata }) => metadata.generation ?? metadata.resourceVersion,
    );
  const before = await versions();
  await exportAndApply();
  t.deepEqual(await versions(), before);
});
