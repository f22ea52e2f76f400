/** The gateway that `juno up` runs besides the nodes. Whatever is wrong with it is said in one line; the cluster runs anyway. */
import { existsSync } from "node:fs";
import { readTokenFile } from "../../cluster/http/guards.ts";
import { addGateway } from "../../cluster/ops/init/gateway-files.ts";
import { flawOfListening } from "../../cluster/ops/launch/preflight.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { type GatewayConfig, hasTokens, readGatewayConfig } from "../../config/gateway-config.ts";
import { isGenerated, knowsUsers } from "../../config/gateway-token.ts";
import { parseHttpAddress } from "../../config/http-address.ts";
import { shellWord } from "../../config/juno-command.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { addMissingToken } from "../../gateway/callers/edit-callers.ts";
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
  const found = readGatewayConfig(layout.gateway, env, {});
  const tokenNote = found.ok ? addMissingToken(layout.gateway, found.value) : undefined;
  if (tokenNote !== undefined) stderr.write(`${tokenNote}\n`);
  const config = tokenNote === undefined ? found : readGatewayConfig(layout.gateway, env, {});
  if (!config.ok) return refuse(config.reason);
  const { listen, tokenFile } = config.value.gateway;
  const token = tokenFile === undefined ? undefined : readTokenFile(tokenFile);
  if (token?.ok === false) return refuse(token.reason);
  const address = parseHttpAddress(listen.replace(/^https:/, "http:"));
  const flaw = address.ok ? await flawOfListening(`tcp://${listen.replace(/^.*:\/\/|\/$/g, "")}`) : address.reason;
  if (flaw !== undefined) return refuse(`${flaw.replace("tcp:", "http:")}; or change listen in ${layout.gateway}`);
  stderr.write(`${browserLine(config.value)}\nOver HTTP: ${curlLine(config.value, layout, token?.value)}\n`);
  return layout.gateway;
}

/** A command that works when it is pasted. `token` is that of `tokenFile`. */
function curlLine(config: GatewayConfig, { application }: ClusterLayout, token: string | undefined): string {
  const { listen, unsigned, tokenFile } = config.gateway;
  const isWindows = process.platform === "win32";
  // In Windows PowerShell, `curl` names another command.
  const program = isWindows ? "curl.exe" : "curl";
  const urlOf = (path: string): string => shellWord(new URL(path, listen).href);
  const request =
    unsigned && application === undefined ? `-d ObserveAccounts ${urlOf("v1/commands")}` : urlOf("v1/cluster");
  // Only the named callers know their tokens.
  if (tokenFile === undefined) return `${program} ${hasTokens(config) || !knowsUsers() ? urlOf("readyz") : request}`;
  // The shells of Windows have no common way to read a file into an argument.
  const bearer = isWindows ? token : `$(cat ${shellWord(tokenFile)})`;
  return `${program} -H "Authorization: Bearer ${bearer}" ${request}`;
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

/** Only a token that Juno has written, where the gateway needs it from its own user. Logs must not get an operator's token. */
function shownToken(file: string | undefined): string | undefined {
  const token = file === undefined || knowsUsers() ? undefined : readTokenFile(file);
  return token?.ok && isGenerated(token.value) ? token.value : undefined;
}
