/** A server that knows some kinds of objects and keeps none: kubectl asks one before it reads files, wherever its settings point. */
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

const kindsOf = (groupVersion: string, kinds: readonly string[]) => ({
  kind: "APIResourceList",
  apiVersion: "v1",
  groupVersion,
  resources: kinds.map((kind) => ({
    name: `${kind.toLowerCase()}s`,
    singularName: "",
    namespaced: true,
    kind,
    verbs: ["create"],
  })),
});

function groupOf(name: string) {
  const version = { groupVersion: `${name}/v1`, version: "v1" };
  return { name, versions: [version], preferredVersion: version };
}

const answers: Readonly<Record<string, object>> = {
  "/version": { major: "1", minor: "32", gitVersion: "v1.32.0" },
  "/api": { kind: "APIVersions", versions: ["v1"] },
  "/apis": { kind: "APIGroupList", apiVersion: "v1", groups: [groupOf("apps"), groupOf("policy")] },
  "/api/v1": kindsOf("v1", ["Service", "Secret", "PersistentVolumeClaim"]),
  "/apis/apps/v1": kindsOf("apps/v1", ["StatefulSet", "Deployment"]),
  "/apis/policy/v1": kindsOf("policy/v1", ["PodDisruptionBudget"]),
};

/** Starts the server and writes a configuration that makes kubectl use it. */
export async function startMockKubernetes(configFile: string): Promise<{ readonly stop: () => void }> {
  const server = createServer(({ url = "" }, response) => {
    const answer = answers[url.replace(/\?.*/, "")];
    response.writeHead(answer === undefined ? 404 : 200, { "content-type": "application/json" });
    response.end(JSON.stringify(answer ?? {}));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const config = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "mock", cluster: { server: `http://127.0.0.1:${port}` } }],
    contexts: [{ name: "mock", context: { cluster: "mock", user: "" } }],
    "current-context": "mock",
  };
  writeFileSync(configFile, JSON.stringify(config));
  return {
    stop: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}
