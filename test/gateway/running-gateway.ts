/** A gateway in the test's process, in front of validators whose manners the test chooses. */
import { request } from "node:http";
import { dirname, join } from "node:path";
import test, { type ExecutionContext } from "ava";
import type { GatewayConfig } from "../../config/gateway-config.ts";
import { knowsUsers, writeToken } from "../../config/gateway-token.ts";
import type { Environment } from "../../config/settings/layers.ts";
import { timeoutScaleMax } from "../../config/settings/setting.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { temporaryFolder, writeClientFiles } from "../cli/juno-process.ts";
import { type Manner, startTestCluster, type TestCluster } from "../client/test-cluster.ts";

export type Answer = {
  readonly status: number;
  readonly headers: NodeJS.Dict<string | string[]>;
  readonly text: string;
};

export type TestGateway = {
  readonly url: () => string;
  /** As with `juno init`, it has one only where it needs one. `ask` sends it, until the test sets another `tokenFile`. */
  readonly token: string | undefined;
  readonly cluster: TestCluster;
  /** Its folder, for further files. */
  readonly folder: string;
  readonly data: string;
  /** Sends any request, also with a foreign Host. */
  readonly ask: (
    method: string,
    path: string,
    more?: { readonly body?: string | Uint8Array; readonly headers?: Readonly<Record<string, string>> },
  ) => Promise<Answer>;
  readonly post: (path: string, body: string, headers?: Readonly<Record<string, string>>) => Promise<Answer>;
  /** Stops it and starts another one with the same files; commands under way are as after a crash. */
  readonly restart: (changes?: Partial<GatewayConfig["gateway"]>) => Promise<void>;
};

/** Declares a test of a gateway without a token. It is serial, so that no other test holds up the gateway's thread. */
export function testWithoutToken(title: string, run: (t: ExecutionContext) => Promise<void>): void {
  if (knowsUsers()) test.serial(title, run);
  else test.skip(`${title} (skipped: only on Linux does a gateway answer without a token)`, run);
}

/** With it, a gateway refuses no command because the machine is slow. Its reads of the missing log wait as much longer. */
export const patientEnv: Environment = { JUNO_CLIENT_TIMEOUT_SCALE: `${timeoutScaleMax}` };

export async function gatewayTo(
  t: ExecutionContext,
  manners: readonly Manner[],
  changes: Partial<GatewayConfig["gateway"]> = {},
  env: Environment = {},
): Promise<TestGateway> {
  const cluster = await startTestCluster(manners);
  t.teardown(cluster.close);
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const client = writeClientFiles(folder.path, cluster);
  const data = join(dirname(client), "gateway");
  const tokenFile = join(folder.path, "own-token");
  const token = knowsUsers() ? undefined : writeToken(tokenFile);
  let authorization = {};
  const start = async (given: Partial<GatewayConfig["gateway"]>) => {
    const usesOwnToken = token !== undefined && !("tokenFile" in given);
    const more = usesOwnToken ? { ...given, tokenFile } : given;
    authorization = usesOwnToken ? { Authorization: `Bearer ${token}` } : {};
    const own = { listen: "http://127.0.0.1:0", client, unsigned: true, data, flood: true, hosts: [], origins: [] };
    const started = await startGateway({ gateway: { ...own, ...more }, node: [] }, { env, onNote: t.log });
    if (!started.ok) throw new Error(started.reason);
    return started.value;
  };
  let running = await start(changes);
  t.teardown(() => running.stop());
  const ask: TestGateway["ask"] = (method, path, { body = "", headers = {} } = {}) =>
    new Promise((resolve, reject) => {
      const asking = request(running.url, { path, method, headers: { ...authorization, ...headers } }, (response) => {
        let text = "";
        response.setEncoding("utf8").on("data", (part: string) => {
          text += part;
        });
        response.on("end", () => resolve({ status: response.statusCode ?? 0, headers: response.headers, text }));
      });
      asking.on("error", reject).end(body);
    });
  return {
    url: () => running.url,
    token,
    cluster,
    folder: folder.path,
    data,
    ask,
    post: (path, body, headers = {}) => ask("POST", path, { body, headers }),
    restart: async (more = {}) => {
      await running.stop();
      running = await start({ ...changes, ...more });
    },
  };
}

/** The JSON document in an answer. */
export function jsonIn({ text }: Answer): Record<string, unknown> {
  return JSON.parse(text) as Record<string, unknown>;
}
