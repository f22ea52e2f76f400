/** `juno export`: writes files with which other programs run or monitor a cluster. Starts nothing. */
import { constants, existsSync, statSync } from "node:fs";
import { basename, dirname, extname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { composeFile, outermost } from "../../cluster/ops/export/compose.ts";
import { composeServices } from "../../cluster/ops/export/compose-services.ts";
import { dockerfile, dockerIgnore, isLocalImage } from "../../cluster/ops/export/container.ts";
import { type Manifests, manifestFiles, manifests } from "../../cluster/ops/export/kubernetes.ts";
import { kubernetesReadme, kubernetesSteps, mayRunPlain } from "../../cluster/ops/export/kubernetes-steps.ts";
import { type PodFiles, podFiles } from "../../cluster/ops/export/pod-files.ts";
import { presentMembers } from "../../cluster/ops/export/present-members.ts";
import { gatewayUnit, gatewayUnitName, systemdUnit, unitName } from "../../cluster/ops/export/systemd.ts";
import { type ExportedFile, writeFiles } from "../../cluster/ops/export/write-files.ts";
import { foldersOfGateway, foldersOfNode } from "../../cluster/ops/export/written-folders.ts";
import { readClientConfig } from "../../config/client-config.ts";
import { addedVersions } from "../../config/files/application-versions.ts";
import { type ClusterLayout, findCluster } from "../../config/files/cluster-layout.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { shellWord } from "../../config/juno-command.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";

type Folders = { readonly dir: string; readonly out: string };
export type SystemdFlags = Folders & { readonly user: string; readonly gatewayUser: string };
export type ImageFlags = Folders & { readonly image: string };

/** The files of an export, and the steps that come next, for people. */
type Exported = { readonly files: readonly ExportedFile[]; readonly next: readonly string[] };

export async function exportSystemd(this: Context, flags: SystemdFlags): Promise<void> {
  if (process.platform === "win32")
    return fail(
      this,
      exitCodes.usage,
      "the units name this machine's paths; run this on the Linux machine that will use them",
    );
  await write(this, flags, (layout) => systemdFiles(layout, flags));
}

/** The image is the same for every cluster, so no cluster has to exist. */
export async function exportContainer(this: Context, { out, image }: ImageFlags): Promise<void> {
  finish(this, out, { files: imageFiles, next: imageSteps(out, image) }, false);
}

export async function exportCompose(this: Context, flags: ImageFlags): Promise<void> {
  await write(this, flags, (layout) => {
    const services = composeServices(layout);
    if (!services.ok) return services;
    if (process.platform === "win32")
      this.process.stderr.write(
        "WARNING: compose.json uses this machine's paths inside the containers, where Windows paths do not work; export in WSL, from a cluster in its file system\n",
      );
    const file = { name: "compose.json", text: composeFile(services.value, flags.image) };
    const up = `docker compose -f ${shellWord(join(flags.out, file.name))} up --detach`;
    const next = [...imageSteps(flags.out, flags.image), `stop the cluster if juno up runs it, then: ${up}`];
    return { ok: true, value: { files: [...imageFiles, file], next } };
  });
}

export type KubernetesFlags = ImageFlags & { readonly tls?: boolean };

export async function exportKubernetes(this: Context, flags: KubernetesFlags): Promise<void> {
  await write(this, flags, async (layout) => {
    const { dir, out, image, tls } = flags;
    // Its refusals come before any change to the cluster's folder.
    const present = podFiles(layout);
    if (!present.ok) return present;
    if (tls === undefined && mayRunPlain(out, present.value)) return { ok: false, reason: keepOrSwitch };
    const pods = tls === false ? plainPods(present.value) : await encryptedPods(this, layout, present);
    if (!pods.ok) return pods;
    const files = kubernetesFiles(manifests(pods.value, image));
    // An earlier export may have changed the folder without being applied, so only the flag tells of a switch.
    const steps = kubernetesSteps(dir, out, pods.value, tls === true);
    const next = [...imageSteps(out, image), shareStep(image), ...steps];
    return { ok: true, value: { files, next } };
  });
}

const keepOrSwitch =
  "this cluster has run or was exported without TLS; add --no-tls to keep its plain links, or --tls to encrypt them, for which all pods restart at once and every client needs new files";

/** Members in the folder that have TLS could not reach pods without it. */
function plainPods(pods: PodFiles): Checked<PodFiles> {
  const encrypted = pods.members.find(({ tls }) => tls !== undefined);
  if (encrypted === undefined) return { ok: true, value: pods };
  return { ok: false, reason: `${encrypted.config}: has a section [tls], so the pods use TLS too; leave out --no-tls` };
}

/** Reads the folder again only after a change, since that may run each member's `passphraseCommand`. */
async function encryptedPods(
  { process: { stderr } }: Context,
  layout: ClusterLayout,
  before: Checked<PodFiles>,
): Promise<Checked<PodFiles>> {
  const { certifyPods, encryptLinks } = await import("../../cluster/ops/export/pod-tls.ts");
  const encrypted = await encryptLinks(layout.dir);
  if (!encrypted.ok) return encrypted;
  for (const line of encrypted.value) stderr.write(`${line}\n`);
  const pods = encrypted.value.length === 0 ? before : podFiles(layout);
  const certified = pods.ok ? certifyPods(layout.dir, pods.value.members) : pods;
  if (!certified.ok) return certified;
  for (const line of certified.value) stderr.write(`${line}\n`);
  return certified.value.length === 0 ? pods : podFiles(layout);
}

async function write(
  context: Context,
  { dir, out }: Folders,
  make: (layout: ClusterLayout) => Checked<Exported> | Promise<Checked<Exported>>,
): Promise<void> {
  const layout = findCluster(dir);
  const present = layout.ok ? withoutRemoved(layout.value) : layout;
  const exported = present.ok ? await make(present.value) : present;
  if (exported.ok) finish(context, out, exported.value, true);
  else fail(context, exitCodes.usage, exported.reason);
}

function withoutRemoved(layout: ClusterLayout): Checked<ClusterLayout> {
  const present = presentMembers(layout);
  return present.ok ? { ok: true, value: { ...layout, nodes: present.value.nodes } } : present;
}

function finish(context: Context, out: string, { files, next }: Exported, withOps: boolean): void {
  const written = writeFiles(out, files, { withOps });
  if (!written.ok) {
    fail(context, exitCodes.failed, written.reason);
    return;
  }
  context.process.stdout.write(written.value.map((one) => `${relative("", one)}\n`).join(""));
  context.process.stderr.write(`Next:\n${next.map((step) => `  ${step}\n`).join("")}`);
}

function systemdFiles({ dir, nodes, gateway }: ClusterLayout, flags: SystemdFlags): Checked<Exported> {
  const entry = fileURLToPath(new URL(`../juno${extname(import.meta.filename)}`, import.meta.url));
  const program = { dir, node: process.execPath, entry };
  const folders = [dir];
  for (const { config } of nodes) {
    const read = readNodeConfig(config, {}, {});
    if (!read.ok) return read;
    folders.push(...foldersOfNode(read.value));
  }
  const ofNodes = outermost(folders);
  const files: ExportedFile[] = [
    { name: unitName, text: systemdUnit({ ...program, user: flags.user, writable: ofNodes }) },
  ];
  const services = nodes.map((node) => `juno@${basename(node.dir)}`);
  const owners = [ownerStep(flags.user, ofNodes)];
  if (existsSync(gateway)) {
    const read = readGatewayConfig(gateway, {}, {});
    if (!read.ok) return read;
    const clientFile = read.value.gateway.client;
    const client = readClientConfig(clientFile, {}, {});
    if (!client.ok) return client;
    const writable = outermost([dirname(gateway), dirname(clientFile), ...foldersOfGateway(read.value, client.value)]);
    files.push({
      name: gatewayUnitName,
      text: gatewayUnit({ ...program, user: flags.gatewayUser, config: gateway, writable }),
    });
    services.push(gatewayUnitName);
    owners.push(ownerStep(flags.gatewayUser, writable));
    const { application } = read.value.gateway;
    const versions =
      application === undefined ? [] : [application, ...addedVersions(application).map(({ path }) => path)];
    if (flags.gatewayUser !== flags.user) owners.push(...sharingSteps(dir, [client.value.client.genesis, ...versions]));
  }
  const units = files.map(({ name }) => shellWord(join(flags.out, name))).join(" ");
  const next = [
    `as root: install -m 644 ${units} /etc/systemd/system/`,
    ...owners,
    `systemctl enable --now ${services.join(" ")}`,
  ];
  return { ok: true, value: { files, next } };
}

function ownerStep(user: string, folders: readonly string[]): string {
  const words = folders.map(shellWord).join(" ");
  return `${folders.every((folder) => existsSync(folder)) ? "" : `mkdir -p ${words} && `}chown -R ${user} ${words}`;
}

/** The gateway's user reads these files in the nodes' folder. A strict umask has closed both to other users. */
function sharingSteps(dir: string, files: readonly string[]): string[] {
  const step = (right: string, bit: number, paths: readonly string[]): string[] => {
    const closed = paths.filter((path) => existsSync(path) && (statSync(path).mode & bit) === 0);
    return closed.length === 0 ? [] : [`chmod a+${right} ${closed.map(shellWord).join(" ")}`];
  };
  return [...step("x", constants.S_IXOTH, [dir]), ...step("r", constants.S_IROTH, files)];
}

const imageFiles: readonly ExportedFile[] = [
  { name: "Dockerfile", text: dockerfile },
  { name: ".dockerignore", text: dockerIgnore },
];

function imageSteps(out: string, image: string): readonly string[] {
  const isInstalled = extname(import.meta.filename) === ".js";
  const root = fileURLToPath(new URL(isInstalled ? "../../.." : "../..", import.meta.url));
  const pack = `npm pack ${shellWord(root)} --pack-destination ${shellWord(out)}${isInstalled ? " --ignore-scripts" : ""}`;
  return [pack, `docker build --tag ${shellWord(image)} ${shellWord(out)}`];
}

function kubernetesFiles(made: Manifests): readonly ExportedFile[] {
  const json = (content: object): string => `${JSON.stringify(content, null, 2)}\n`;
  return [
    ...imageFiles,
    { name: manifestFiles.cluster, text: json(made.cluster) },
    { name: manifestFiles.secrets, text: json(made.secrets), isSecret: true },
    // Also without permits: the file of an earlier export must not stay.
    { name: manifestFiles.firstStart, text: json(made.firstStart) },
    { name: manifestFiles.kustomization, text: json(made.kustomization) },
    kubernetesReadme(),
  ];
}

function shareStep(image: string): string {
  return isLocalImage(image)
    ? "copy the image to every machine of the cluster, or export with --image REGISTRY/NAME and push it"
    : `docker push ${shellWord(image)}`;
}
