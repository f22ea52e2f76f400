/** Kubernetes' real API server and controllers on loopback, with etcd and throw-away certificates. No kubelet runs the pods. */
import { spawn } from "node:child_process";
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "../../../../cluster/ops/init/free-ports.ts";
import { eventually } from "../../../eventually.ts";
import { isInPath, run } from "./exported-cluster.ts";

export const missingProgram: string | undefined = ["etcd", "kube-apiserver", "kube-controller-manager", "kubectl"].find(
  (program) => !isInPath(program),
);

export type ApiServer = {
  /** With this environment, kubectl knows only this server. */
  readonly env: NodeJS.ProcessEnv;
  readonly stop: () => Promise<unknown>;
};

/** `onStart` gets the server before it is ready, so that a failed start can be cleaned up. */
export async function startApiServer(folder: string, onStart: (server: ApiServer) => void): Promise<void> {
  const at = (name: string): string => join(folder, name);
  const [api, store, peers] = (await freePorts(3, "127.0.0.1")).map((port) => `127.0.0.1:${port}`);
  const token = randomUUID();
  writeFileSync(at("tokens.csv"), `${token},admin,admin,system:masters\n`);
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  writeFileSync(at("accounts.key"), privateKey.export({ type: "sec1", format: "pem" }));
  const cluster = { server: `https://${api}`, "certificate-authority": at("certificates/apiserver.crt") };
  const kubeconfig = {
    clusters: [{ name: "test", cluster }],
    users: [{ name: "test", user: { token } }],
    contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
    "current-context": "test",
  };
  writeFileSync(at("kubeconfig"), JSON.stringify({ apiVersion: "v1", kind: "Config", ...kubeconfig }));
  const env = { PATH: process.env.PATH, HOME: folder, KUBECONFIG: at("kubeconfig") };
  const stops: (() => Promise<unknown>)[] = [];
  const start = (program: string, flags: Readonly<Record<string, unknown>>): void => {
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    const child = spawn(program, args, { env, cwd: folder, stdio: "ignore" });
    const closed = once(child, "close");
    stops.push(() => {
      child.kill("SIGKILL");
      return closed;
    });
  };
  onStart({ env, stop: () => Promise.all(stops.map((stop) => stop())) });
  start("etcd", {
    "data-dir": at("etcd"),
    "listen-client-urls": `http://${store}`,
    "advertise-client-urls": `http://${store}`,
    "listen-peer-urls": `http://${peers}`,
  });
  start("kube-apiserver", {
    "etcd-servers": `http://${store}`,
    "bind-address": "127.0.0.1",
    "advertise-address": "127.0.0.1",
    "secure-port": api?.split(":")[1],
    "endpoint-reconciler-type": "none",
    "cert-dir": at("certificates"),
    "token-auth-file": at("tokens.csv"),
    "service-account-key-file": at("accounts.key"),
    "service-account-signing-key-file": at("accounts.key"),
    "service-account-issuer": `https://${api}`,
    "service-cluster-ip-range": "10.0.0.0/24",
  });
  const isReady = () => run("kubectl", ["get", "--raw", "/readyz"], { env }).catch(() => undefined);
  await eventually("the API server", isReady);
  start("kube-controller-manager", {
    kubeconfig: at("kubeconfig"),
    controllers: "statefulset,deployment,replicaset,resourcequota,serviceaccount",
    "secure-port": 0,
    "leader-elect": false,
  });
}
