/** What all pods have in common: the image, its rights, and a volume into which a member's files are copied at each start. */
import { mebibytesForSpread } from "../../node/choose-layout.ts";
import { containerUser, isLocalImage } from "./container.ts";

export type Pod = {
  readonly image: string;
  /** The `juno` verb that runs the member. */
  readonly verb: "start" | "gateway";
  readonly secretName: string;
  /** The port for HTTP, with the probes. */
  readonly httpPort: number;
  readonly isHttps?: boolean;
  /** The Secret with the permit for the first start, for nodes. */
  readonly firstStart?: string;
  /** The claim of its volume, unless a template of that name makes it. */
  readonly claimName?: string;
};

export const volumeName = "files";
const folder = "/juno";

/**
 * A node refuses a key that others can read, and Kubernetes mounts Secrets readable for the pod's group, so the files are copied with their
 * own rights. The permit counts for an empty volume only. Paths are relative to the working folder.
 *
 * The key may have been rotated in the volume. So it and the known members are replaced only by a key that no Secret had before,
 * or by a new file of the same key. Encrypting a key changes its file, but not the line with its public key.
 *
 * Kubernetes may also open every file of the volume to the group (`fsGroup`). The volume's root keeps those rights, or it would do so at each start.
 */
export const copyScript: string = `set -e
find ${volumeName} -mindepth 1 ! -user "$(id -u)" -prune -o ! -type l -exec chmod go-rwx {} +
if [ ! -e ${volumeName}/key.pem ] && [ -e first-start/key.pem.unused ]; then
  install -m 600 first-start/key.pem.unused ${volumeName}/
fi
seen=${volumeName}/copied-keys
sum=$(sha256sum < secret/key.pem)
public=$(grep '^Public key' secret/key.pem || echo "$sum")
is_new_key=false
if [ -e $seen ] && ! grep -qxF "$sum" $seen; then
  if ! grep -qxF "$public" $seen || grep -qsxF "$public" ${volumeName}/key.pem; then is_new_key=true; fi
fi
for file in secret/*; do
  name=$(basename "$file")
  case $name in key.pem | configuration.json)
    if [ -e "${volumeName}/$name" ] && ! $is_new_key; then continue; fi
  esac
  install -m 600 "$file" ${volumeName}/
done
for line in "$sum" "$public"; do grep -qsxF "$line" $seen || echo "$line" >> $seen; done
`;

export function podSpec({ image, verb, secretName, httpPort, isHttps, firstStart, claimName }: Pod): object {
  const securityContext = {
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    capabilities: { drop: ["ALL"] },
  };
  const resources = { requests: { cpu: "500m", memory: verb === "start" ? `${mebibytesForSpread}Mi` : "512Mi" } };
  const imagePullPolicy = isLocalImage(image) ? "Never" : "IfNotPresent";
  const own = { name: volumeName, mountPath: `${folder}/${volumeName}` };
  const sources = ["secret", ...(firstStart === undefined ? [] : ["first-start"])];
  const mounts = sources.map((name) => ({ name, mountPath: `${folder}/${name}`, readOnly: true }));
  const probe = (path: string) => ({
    httpGet: { path, port: "http", ...(isHttps && { scheme: "HTTPS" }) },
    periodSeconds: 10,
    timeoutSeconds: 5,
  });
  return {
    // Otherwise Kubernetes sets variables such as JUNO_GATEWAY_PORT, which Juno would read as settings.
    enableServiceLinks: false,
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 10,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: containerUser,
      runAsGroup: containerUser,
      fsGroup: containerUser,
      fsGroupChangePolicy: "OnRootMismatch",
      seccompProfile: { type: "RuntimeDefault" },
    },
    initContainers: [
      {
        name: "copy-files",
        image,
        imagePullPolicy,
        command: ["sh", "-c", copyScript],
        workingDir: folder,
        // A quota on requests admits no pod with a container that has none.
        resources,
        securityContext,
        volumeMounts: [own, ...mounts],
      },
    ],
    containers: [
      {
        name: "juno",
        image,
        imagePullPolicy,
        args: [verb, "--config", `${folder}/${volumeName}/config.toml`],
        ports: [{ name: "http", containerPort: httpPort }],
        livenessProbe: { ...probe("/livez"), failureThreshold: 6 },
        // A pod that is not ready uses up the disruption budget. The node knows its present role, which an export cannot.
        readinessProbe: probe(verb === "start" ? "/readyz?standby" : "/readyz"),
        resources,
        securityContext,
        volumeMounts: [own, { name: "tmp", mountPath: "/tmp" }],
      },
    ],
    volumes: [
      { name: "tmp", emptyDir: {} },
      { name: "secret", secret: { secretName } },
      ...(firstStart === undefined
        ? []
        : [{ name: "first-start", secret: { secretName: firstStart, optional: true } }]),
      ...(claimName === undefined ? [] : [{ name: volumeName, persistentVolumeClaim: { claimName } }]),
    ],
  };
}
