/**
 * Manifests that run a cluster on Kubernetes. Each node has a StatefulSet with one pod, since its key and its ledger are its own: a Secret
 * for all would show every pod all keys.
 */
import { quorumOf } from "../../../wire/quorum.ts";
import { type Files, gatewayHost, type NodeFiles, type PodFiles, permitFile, ports } from "./pod-files.ts";
import { podSpec, volumeName } from "./pod-spec.ts";

type Resource = { readonly apiVersion: string; readonly kind: string; readonly metadata: object };

export type Manifests = {
  /** Services, pods and volumes. */
  readonly cluster: object;
  /** Private keys, configurations and tokens. */
  readonly secrets: object;
  /** Permits for the first start, which must be deleted after it; none for nodes that have run before. */
  readonly firstStart: object;
  readonly kustomization: object;
};

export const manifestFiles = {
  cluster: "juno.json",
  secrets: "juno-secrets.json",
  firstStart: "juno-first-start.json",
  /** The name that kustomize looks for. JSON is YAML, too. */
  kustomization: "kustomization.yaml",
} as const;

/** The gateway keeps the log like a node, and also all results and its idempotency keys. */
const volumeSizes = { node: "10Gi", gateway: "30Gi" } as const;

const app = { "app.kubernetes.io/name": "juno" } as const;

export function manifests({ configuration, nodes, gateway, isHttps }: PodFiles, image: string): Manifests {
  const cluster = [
    headlessService(),
    ...disruptionBudget(configuration.validators.length, nodes.length),
    ...nodes.map((node) => nodeSet(node, image)),
    ...(gateway === undefined ? [] : gatewayResources(image, isHttps)),
  ];
  const secrets = nodes.map(({ id, files }) => secret(nameOf(id), files));
  if (gateway !== undefined) secrets.push(secret(gatewayHost, gateway));
  const permits = nodes.flatMap(({ id, permit }) =>
    permit === undefined ? [] : secret(firstStartOf(id), { [permitFile]: permit }),
  );
  return {
    cluster: listOf(cluster),
    secrets: listOf(secrets),
    firstStart: listOf(permits),
    kustomization: {
      apiVersion: "kustomize.config.k8s.io/v1beta1",
      kind: "Kustomization",
      resources: [manifestFiles.cluster, manifestFiles.secrets],
    },
  };
}

function listOf(items: readonly Resource[]): object {
  return { apiVersion: "v1", kind: "List", items };
}

/** Names of objects follow from ids: names in the genesis may have characters that Kubernetes refuses. */
export function nameOf(id: number): string {
  return `juno-node${id}`;
}

function firstStartOf(id: number): string {
  return `${nameOf(id)}-first-start`;
}

function labelsOf(component: string): Readonly<Record<string, string>> {
  return { ...app, "app.kubernetes.io/component": component };
}

const validator = { "juno-bft/role": "validator" } as const;

/** Not `stringData`: kustomize reads text as YAML, which changes some characters, and `kubectl apply` never removes a file from it. */
function secret(name: string, files: Files): Resource {
  const data = Object.entries(files).map(([file, content]) => [file, Buffer.from(content).toString("base64")]);
  return resource("v1", "Secret", name, { data: Object.fromEntries(data) });
}

/** The gateway's resources have a label of their own, so that an upgrade can apply them last. */
function resource(apiVersion: string, kind: string, name: string, content: object): Resource {
  const labels = name === gatewayHost ? labelsOf("gateway") : app;
  return { apiVersion, kind, metadata: { name, labels }, ...content };
}

/** Gives each pod its host name, also before the pod is ready: nodes get ready only once they have found each other. */
function headlessService(): Resource {
  const spec = {
    clusterIP: "None",
    publishNotReadyAddresses: true,
    selector: validator,
    ports: [
      { name: "peers", port: ports.peers },
      { name: "clients", port: ports.clients },
      { name: "http", port: ports.http },
    ],
  };
  return resource("v1", "Service", "juno", { spec });
}

/**
 * Lets Kubernetes evict only as many nodes at a time as validators may crash. It covers standbys too, since they may have been promoted
 * after the export. A cluster that tolerates no crash could never be moved, so it gets no budget.
 */
function disruptionBudget(validators: number, nodes: number): Resource[] {
  const mayCrash = validators - quorumOf(validators);
  if (mayCrash === 0) return [];
  // With `maxUnavailable`, Kubernetes would not count a StatefulSet whose pod is missing.
  const spec = { minAvailable: nodes - mayCrash, selector: { matchLabels: validator } };
  return [resource("policy/v1", "PodDisruptionBudget", "juno", { spec })];
}

function nodeSet({ id, name }: NodeFiles, image: string): Resource {
  const matchLabels = labelsOf(`node${id}`);
  const affinity = {
    podAntiAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: [
        {
          weight: 100,
          podAffinityTerm: { labelSelector: { matchLabels: validator }, topologyKey: "kubernetes.io/hostname" },
        },
      ],
    },
  };
  const pod = {
    image,
    verb: "start",
    secretName: nameOf(id),
    firstStart: firstStartOf(id),
    httpPort: ports.http,
  } as const;
  const spec = {
    serviceName: "juno",
    replicas: 1,
    // A person restarts one node after the other: together they would stop the cluster.
    updateStrategy: { type: "OnDelete" },
    selector: { matchLabels },
    template: {
      metadata: { labels: { ...matchLabels, ...validator }, annotations: { "juno-bft/name": name } },
      spec: { affinity, ...podSpec(pod) },
    },
    volumeClaimTemplates: [{ metadata: { name: volumeName }, spec: claimOf(volumeSizes.node) }],
  };
  return resource("apps/v1", "StatefulSet", nameOf(id), { spec });
}

function claimOf(storage: string): object {
  return { accessModes: ["ReadWriteOnce"], resources: { requests: { storage } } };
}

function gatewayResources(image: string, isHttps: boolean): Resource[] {
  const matchLabels = labelsOf("gateway");
  const pod = {
    image,
    verb: "gateway",
    secretName: gatewayHost,
    claimName: gatewayHost,
    httpPort: ports.gateway,
    isHttps,
  } as const;
  const deployment = {
    replicas: 1,
    // Two programs must not sign with one client's key, so the old pod ends first.
    strategy: { type: "Recreate" },
    selector: { matchLabels },
    template: { metadata: { labels: matchLabels }, spec: podSpec(pod) },
  };
  return [
    resource("v1", "Service", gatewayHost, {
      spec: { selector: matchLabels, ports: [{ name: "http", port: ports.gateway }] },
    }),
    resource("v1", "PersistentVolumeClaim", gatewayHost, { spec: claimOf(volumeSizes.gateway) }),
    resource("apps/v1", "Deployment", gatewayHost, { spec: deployment }),
  ];
}
