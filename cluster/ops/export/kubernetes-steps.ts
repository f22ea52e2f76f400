/** The commands that put exported manifests into effect, for people. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { readTextFile } from "../../../config/files/text-file.ts";
import { juno, shellWord } from "../../../config/juno-command.ts";
import { manifestFiles, nameOf } from "./kubernetes.ts";
import { addressesOf, type NodeFiles, type PodFiles } from "./pod-files.ts";
import type { ExportedFile } from "./write-files.ts";

/**
 * Without `--server-side`, kubectl copies each Secret into an annotation, which may have only 256 KiB. `--force-conflicts` takes over
 * what was applied without it.
 */
const apply = "kubectl apply --server-side --force-conflicts";

/** A node with TLS and one without it cannot connect, so a restart of one after the other would only make the pause longer. */
const restartAll = "kubectl delete pod -l app.kubernetes.io/name=juno";

/** The procedures for a running cluster. It is not named README.md, since `--out` may be a folder that has one. */
export function kubernetesReadme(): ExportedFile {
  const name = "juno-README.md";
  return { name, text: readTextFile(fileURLToPath(new URL(name, import.meta.url))) };
}

/** The nodes that an earlier export in `out` has, and whose pods may therefore have run. */
function exportedTo(out: string, nodes: readonly NodeFiles[]): NodeFiles[] {
  const file = join(out, manifestFiles.cluster);
  const earlier = existsSync(file) ? readTextFile(file) : "";
  return nodes.filter(({ id }) => earlier.includes(`"${nameOf(id)}"`));
}

/** True if pods with plain links may be running. To be called before the files are written. */
export function mayRunPlain(out: string, { nodes }: PodFiles): boolean {
  const plain = nodes.filter(({ tls }) => tls === undefined);
  return plain.some(({ permit }) => permit === undefined) || exportedTo(out, plain).length > 0;
}

/** To be called before the files are written. `isSwitch` says that running pods change to TLS. */
export function kubernetesSteps(dir: string, out: string, pods: PodFiles, isSwitch: boolean): string[] {
  const inDir = `--dir ${shellWord(dir)}`;
  const all = [`${apply} -k ${shellWord(out)}`, ...(isSwitch ? [restartAll] : [])];
  const fresh = pods.nodes.filter(({ permit }) => permit !== undefined);
  const exportedBefore = exportedTo(out, fresh);
  const ranHere = pods.nodes.filter(({ permit, hasData }) => permit === undefined && hasData);
  const permits = shellWord(join(out, manifestFiles.firstStart));
  const steps = addressSteps(pods, inDir);
  if (ranHere.length > 0)
    steps.push(
      `${namesOf(ranHere)} ran before and will refuse an empty volume: copy the data folder of each into its volume, or export a new cluster`,
    );
  if (exportedBefore.length > 0)
    steps.push(
      `${namesOf(exportedBefore)} can still start empty, which is safe only if their pods have never run. Otherwise export again after: ${removal(exportedBefore)}`,
    );
  if (fresh.length === 0) steps.push(...all);
  else
    steps.push(
      `${apply} -f ${permits}`,
      ...all,
      `once the new pods are ready: kubectl delete -f ${permits} && ${removal(fresh)}`,
    );
  const leaving = pods.configuration.joining?.leave ?? [];
  if (leaving.length === 0) return steps;
  const names = leaving.map(nameOf).join(" ");
  return [
    ...steps,
    `${juno} member list --wait ${inDir}`,
    `export and apply again, or no pod can be evicted; then: kubectl delete statefulset,secret ${names}`,
  ];
}

/** An admin who reaches the nodes through forwarded ports records those ports as their addresses, unless they have some. */
function addressSteps({ configuration, nodes }: PodFiles, inDir: string): string[] {
  const tls = nodes[0]?.tls;
  const recorded = [...configuration.validators, ...configuration.standbys].filter(({ peers }) => peers !== "");
  return recorded
    .filter(({ id, peers }) => peers !== addressesOf(id, tls).url)
    .map(({ id, name }) => {
      const { url, clients } = addressesOf(id, tls);
      return `once the cluster runs: ${juno} member update ${shellWord(name)} --peers ${url} --clients ${clients} ${inDir}`;
    });
}

function namesOf(nodes: readonly NodeFiles[]): string {
  return nodes.map(({ name }) => name).join(", ");
}

/** The next export has a marker for each node whose folder still has one. */
function removal(nodes: readonly NodeFiles[]): string {
  return `rm ${nodes.map(({ permitPath }) => shellWord(permitPath)).join(" ")}`;
}
