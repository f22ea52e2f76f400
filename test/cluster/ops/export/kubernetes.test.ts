import { execFileSync } from "node:child_process";
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { manifestFiles, manifests } from "../../../../cluster/ops/export/kubernetes.ts";
import { type Files, podFiles } from "../../../../cluster/ops/export/pod-files.ts";
import { copyScript } from "../../../../cluster/ops/export/pod-spec.ts";
import { readClientConfig } from "../../../../config/client-config.ts";
import { findCluster } from "../../../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../../../config/files/genesis-file.ts";
import { generateKeyFile } from "../../../../config/files/key-file.ts";
import { configurationIn, writeKnownConfiguration } from "../../../../config/files/known-configuration.ts";
import { readGatewayConfig } from "../../../../config/gateway-config.ts";
import { readNodeIdentity } from "../../../../config/identity.ts";
import { readNodeConfig } from "../../../../config/node-config.ts";
import { flawOfOrigin } from "../../../../gateway/http/guards.ts";
import { inForceAtFirst } from "../../../../wire/configuration.ts";
import type { LogIndex } from "../../../../wire/types.ts";
import { runJunoHere } from "../../../cli/juno-here.ts";
import { makeLaterNode } from "../../../e2e/member-changes.ts";
import { accepted, reasonOf } from "../../reason-of.ts";
import { temporaryFolder } from "../../temporary-folder.ts";
import { applicationOf, isInPath, newCluster, run } from "./exported-cluster.ts";
import { startMockKubernetes } from "./mock-kubernetes.ts";

function write(folder: string, files: Files): void {
  mkdirSync(folder, { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
}

test("no pod gets a key of another member", async (t) => {
  const layout = await newCluster(t);
  const { secrets } = manifests(accepted(podFiles(layout)), "juno");
  const texts = secrets.items.map(({ data }) =>
    Object.values(data)
      .map((content) => Buffer.from(content, "base64"))
      .join(),
  );
  const client = layout.clients.at(-1);
  const members = [...layout.nodes, ...(client === undefined ? [] : [client])];
  const keys = members.map(({ dir }) => /^MC\w.*$/m.exec(readFileSync(join(dir, "key.pem"), "utf8"))?.[0] ?? "?");
  t.deepEqual(
    keys.map((key) => texts.flatMap((text, i) => (text.includes(key) ? [i] : []))),
    [[0], [1], [2], [3], [4]],
  );
});

test("a pod copies its files with their rights, and may start empty once", async (t) => {
  const { nodes, gateway = {} } = accepted(podFiles(await newCluster(t)));
  const [node] = nodes;
  if (node?.permit === undefined) throw new Error("a new node has a permit");
  const pod = temporaryFolder(t);
  const own = join(pod, "files");
  const copy = () => execFileSync("sh", ["-c", copyScript], { cwd: pod });
  write(join(pod, "secret"), node.files);
  write(join(pod, "first-start"), { "key.pem.unused": node.permit });
  mkdirSync(own);
  copy();
  const config = accepted(readNodeConfig(join(own, "config.toml"), {}, {}));
  t.is(config.node.key, join(own, "key.pem"));
  t.is(statSync(config.node.key).mode & 0o777, 0o600);
  t.deepEqual(
    config.peers.map(({ url }) => url),
    [1, 2, 3].map((id) => `tcp://juno-node${id}-0.juno:10000`),
  );
  // The node removes the permit at its first start; it does not come back.
  rmSync(join(own, "key.pem.unused"));
  copy();
  t.false(existsSync(join(own, "key.pem.unused")));

  write(join(pod, "gateway"), gateway);
  const { client, hosts } = accepted(readGatewayConfig(join(pod, "gateway", "config.toml"), {}, {})).gateway;
  const guards = { host: "0.0.0.0", scheme: "http", hosts, origins: [], token: undefined } as const;
  for (const end of ["", ".bank", ".bank.svc", ".bank.svc.cluster.local."])
    t.is(flawOfOrigin(guards, { host: `juno-gateway${end}:10300` }), undefined);
  t.truthy(flawOfOrigin(guards, { host: "juno-gateway.bank.example" }));
  t.is(accepted(readClientConfig(client, {}, {})).nodes[3]?.url, "tcp://juno-node3-0.juno:10100");
});

test("a pod makes its volume private again after Kubernetes has opened it to the group", (t) => {
  const pod = temporaryFolder(t);
  const kept = ["key.pem", "key.next.pem", "data/deals/tls.pem"];
  write(join(pod, "secret"), { "key.pem": "first" });
  mkdirSync(join(pod, "files/data/deals"), { recursive: true });
  write(join(pod, "files"), Object.fromEntries(kept.map((name) => [name, "secret"])));
  execFileSync("chmod", ["-R", "g+rwX", join(pod, "files")]);
  execFileSync("sh", ["-c", copyScript], { cwd: pod });
  const groupRights = (name: string): number => statSync(join(pod, "files", name)).mode & 0o070;
  t.deepEqual([...kept, "."].map(groupRights), [0, 0, 0, 0o070]);
});

test("every container requests processors and memory, as a quota demands", async (t) => {
  const { cluster } = manifests(accepted(podFiles(await newCluster(t))), "juno");
  const pods = cluster.items.map(({ spec }) => spec.template?.spec).filter(Boolean);
  const containers = pods.flatMap((pod) => [...pod.initContainers, ...pod.containers]);
  t.deepEqual(
    containers.map(({ resources }) => Object.keys(resources.requests)),
    Array(10).fill(["cpu", "memory"]),
  );
});

test("Secrets have an application's exact bytes up to 1 MiB in all, and more is refused", async (t) => {
  const exported = async (bytes: number) => {
    const dir = temporaryFolder(t);
    const file = applicationOf(temporaryFolder(t), bytes);
    t.like(await runJunoHere(["init", "--dir", dir, "--base-port", "20000", "--application", file]), { code: 0 });
    return { pods: podFiles(accepted(findCluster(dir))), content: readFileSync(file, "base64") };
  };
  const sizes = ({ items }) =>
    items.map(({ data }) => Object.values(data).reduce((sum, text) => sum + atob(text).length, 0));
  const room = 2 ** 20 - Math.max(...sizes(manifests(accepted((await exported(20_000)).pods), "juno").secrets));
  const { pods, content } = await exported(20_000 + room);
  t.is(manifests(accepted(pods), "juno").secrets.items[0].data["application.mjs"], content);
  t.regex(reasonOf((await exported(20_001 + room)).pods), /have 1,048,577 bytes.* Secret holds at most 1,048,576/);
});

test("a later export warns of first-start markers until the printed command has removed them", async (t) => {
  const { dir } = await newCluster(t);
  const out = temporaryFolder(t);
  const steps = async () => (await runJunoHere(["export", "k8s", "--no-tls", "--dir", dir, "--out", out])).stderr;
  const first = await steps();
  t.notRegex(first, /can still start empty/);
  t.regex(await steps(), /node0, node1, node2, node3 can still start empty/);
  execFileSync("sh", ["-c", /&& (rm .*)/.exec(first)[1]]);
  t.notRegex(await steps(), /first-start|start empty|ran before/);
  t.deepEqual(JSON.parse(readFileSync(join(out, manifestFiles.firstStart), "utf8")).items, []);
});

test("during a replacement, the export names the second export, and corrects addresses of forwarded ports", async (t) => {
  const layout = await newCluster(t);
  const { genesis, clusterId } = accepted(readGenesisFile(layout.genesis));
  const { member } = (await makeLaterNode(layout, 4)).card;
  const { configuration: first, origin } = inForceAtFirst(genesis, clusterId);
  const addresses = ["tcp://juno-node0-0.juno:10000", "tcp://127.0.0.1:10001", "", ""];
  const configuration = {
    ...first,
    index: 9,
    validators: first.validators.map((node) => ({ ...node, peers: addresses[node.id] })),
    standbys: [{ ...member, peers: "tcp://juno-node4-0.juno:10000" }],
    joining: { join: [4], leave: [2], ready: [] },
  };
  writeKnownConfiguration(configurationIn(layout.dir), clusterId, { configuration, origin: { ...origin, index: 9 } });
  const { stderr } = await runJunoHere(["export", "k8s", "--no-tls", "--dir", layout.dir, "--out", temporaryFolder(t)]);
  t.deepEqual(stderr.match(/member update \S+ --peers \S+/g), [
    "member update node1 --peers tcp://juno-node1-0.juno:10000",
  ]);
  t.regex(stderr, /member list --wait.*\n +export and apply again.*kubectl delete statefulset,secret juno-node2\n/);
});

test("a key that was rotated in the volume stays, until a Secret brings a new one", (t) => {
  const pod = temporaryFolder(t);
  const filesOf = (text: string): Files => ({ "key.pem": text, "configuration.json": text, "config.toml": text });
  const startWith = (secret: string): string[] => {
    write(join(pod, "secret"), filesOf(secret));
    execFileSync("sh", ["-c", copyScript], { cwd: pod });
    return Object.keys(filesOf("")).map((name) => readFileSync(join(pod, "files", name), "utf8"));
  };
  write(join(pod, "files"), filesOf("rotated"));
  for (const _ of [1, 2]) t.deepEqual(startWith("first"), ["rotated", "rotated", "first"]);
  t.deepEqual(startWith("third"), ["third", "third", "third"]);
  t.deepEqual(startWith("first"), ["third", "third", "first"]);

  const [clear, encrypted, again] = ["clear", "encrypted", "again"].map((form) => `Public key: fourth\n${form}`) as [
    string,
    string,
    string,
  ];
  for (const form of [clear, encrypted]) t.is(startWith(form)[0], form);
  write(join(pod, "files"), filesOf("Public key: fifth"));
  t.is(startWith(again)[0], "Public key: fifth", "a new file of a former key");
});

test("a gateway with named callers gets no token that allows everything", async (t) => {
  const layout = await newCluster(t);
  // On other systems than Linux, `init` has set a token for everything.
  const text = readFileSync(layout.gateway, "utf8").replace(/^tokenFile = .*/m, "");
  const oidc = '[oidc]\nissuer = "https://a.example"\naudience = "b"\njwksUrl = "https://a.example/keys"';
  for (const more of ["", oidc, '[[caller]]\nname = "shop"\nscopes = ["read"]']) {
    writeFileSync(layout.gateway, `${text}\n${more}\n`);
    const { gateway = {} } = accepted(podFiles(layout));
    const pod = temporaryFolder(t);
    write(pod, gateway);
    const { tokenFile } = accepted(readGatewayConfig(join(pod, "config.toml"), {}, {})).gateway;
    t.deepEqual([tokenFile !== undefined, "token" in gateway], [more === "", more === ""]);
  }
});

test("the pods are those of the present members, and each passes the checks of a start", async (t) => {
  const layout = await newCluster(t);
  const { genesis, clusterId } = accepted(readGenesisFile(layout.genesis));
  const { member } = (await makeLaterNode(layout, 4)).card;
  const { configuration: first, origin } = inForceAtFirst(genesis, clusterId);
  const [removed, rotated, ...others] = first.validators;
  if (removed === undefined || rotated === undefined || member === undefined) throw new Error("no members");
  const { publicKey } = accepted(generateKeyFile(join(layout.dir, "node1/key.next.pem"), "node1"));
  const index = 9 as LogIndex;
  const validators = [{ ...rotated, publicKey }, ...others, member];
  const configuration = { ...first, index, validators, retired: [{ ...removed, role: "node", lastIndex: index }] };
  writeKnownConfiguration(configurationIn(layout.dir), clusterId, { configuration, origin: { ...origin, index } });
  writeFileSync(layout.genesis, `\ufeff${readFileSync(layout.genesis, "utf8")}`);

  const { nodes } = accepted(podFiles(accepted(findCluster(layout.dir))));
  t.deepEqual(
    nodes.map(({ id }) => id),
    [1, 2, 3, 4],
  );
  for (const { id, files } of nodes) {
    const pod = temporaryFolder(t);
    write(pod, files);
    const config = accepted(readNodeConfig(join(pod, "config.toml"), {}, {}));
    chmodSync(config.node.key, 0o600);
    t.deepEqual(accepted(readNodeIdentity(config)).clusterId, clusterId);
    t.is(
      config.peers.some(({ url }) => url === "tcp://juno-node4-0.juno:10000"),
      id !== 4,
    );
  }
});

test("a cluster without the folders of all nodes is refused", async (t) => {
  const layout = await newCluster(t);
  t.regex(reasonOf(podFiles({ ...layout, nodes: layout.nodes.slice(1) })), /the folder of node0 is not here/);
});

const hasKubectl = isInPath("kubectl");
const withKubectl = hasKubectl ? test : test.skip;

withKubectl(`kubectl accepts the manifests${hasKubectl ? "" : " (skipped: there is no kubectl)"}`, async (t) => {
  const made = manifests(accepted(podFiles(await newCluster(t))), "registry.example/juno:1");
  const folder = temporaryFolder(t);
  for (const [part, name] of Object.entries(manifestFiles)) {
    writeFileSync(join(folder, name), JSON.stringify(made[part as keyof typeof made]));
  }
  const kubeconfig = join(folder, "kubeconfig");
  const mock = await startMockKubernetes(kubeconfig);
  t.teardown(mock.stop);
  const env = { PATH: process.env.PATH, HOME: folder, KUBECONFIG: kubeconfig };
  const { stdout: built } = await run("kubectl", ["kustomize", folder], { env });
  writeFileSync(join(folder, "built.yaml"), built);
  const files = ["built.yaml", manifestFiles.firstStart].flatMap((name) => ["-f", join(folder, name)]);
  const create = ["create", "--dry-run=client", "--validate=false", "-o", "name", ...files];
  const { stdout } = await run("kubectl", create, { env });
  t.is(stdout.trim().split("\n").length, 9 + 5 + 4);
});
