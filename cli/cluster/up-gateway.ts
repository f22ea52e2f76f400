/** The gateway that `juno up` runs besides the nodes. Whatever is wrong with it is said in one line; the cluster runs anyway. */
import { existsSync } from "node:fs";
import { readTokenFile } from "../../cluster/http/guards.ts";
import { addGateway } from "../../cluster/ops/init/gateway-files.ts";
import { flawOfListening } from "../../cluster/ops/launch/preflight.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { type GatewayConfig, readGatewayConfig } from "../../config/gateway-config.ts";
import { knowsUsers } from "../../config/gateway-token.ts";
import { parseHttpAddress } from "../../config/http-address.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { Context } from "../context.ts";

/** The gateway's config.toml, made if there is none; undefined if it cannot run. */
export async function findGateway(
  { process: { env, stderr } }: Context,
  layout: ClusterLayout,
  nodes: readonly NodeConfig[],
): Promise<string | undefined> {
  const refuse = (reason: string): undefined => {
    stderr.write(`Without the HTTP gateway: ${reason}\n`);
  };
  if (!existsSync(layout.gateway)) {
    const added = await addGateway(layout, nodes);
    if (!added.ok) return refuse(added.reason);
  }
  const config = readGatewayConfig(layout.gateway, env, {});
  if (!config.ok) return refuse(config.reason);
  const { listen, unsigned, tokenFile } = config.value.gateway;
  const address = parseHttpAddress(listen.replace(/^https:/, "http:"));
  const flaw = address.ok ? await flawOfListening(`tcp://${listen.replace(/^.*:\/\/|\/$/g, "")}`) : address.reason;
  if (flaw !== undefined) return refuse(`${flaw.replace("tcp:", "http:")}; or change listen in ${layout.gateway}`);
  // In Windows PowerShell, `curl` names another command.
  const program = process.platform === "win32" ? "curl.exe" : "curl";
  const token = shownToken(tokenFile);
  const curl = token === undefined ? program : `${program} -H "Authorization: Bearer ${token}"`;
  const example =
    unsigned && layout.application === undefined
      ? `${curl} -d ObserveAccounts ${listen}/v1/commands`
      : `${curl} ${listen}/v1/cluster`;
  stderr.write(`${browserLine(config.value)}\nOver HTTP: ${example}\n`);
  return layout.gateway;
}

/** The console's address, for the lines that stay on the screen. Empty without a gateway. */
export function browserLines(gateway: string | undefined, env: NodeJS.ProcessEnv): string[] {
  const config = gateway === undefined ? undefined : readGatewayConfig(gateway, env, {});
  return config?.ok ? [browserLine(config.value)] : [];
}

/** A browser does not send the part after `#` to any server. */
function browserLine({ gateway: { listen, tokenFile } }: GatewayConfig): string {
  const token = shownToken(tokenFile);
  return `In a browser: ${token === undefined ? listen : new URL(`#token=${encodeURIComponent(token)}`, listen)}`;
}

/** Only where the gateway needs it from its own user. Elsewhere the operator has chosen a token, which logs must not get. */
function shownToken(file: string | undefined): string | undefined {
  const token = file === undefined || knowsUsers() ? undefined : readTokenFile(file);
  return token?.ok ? token.value : undefined;
}
