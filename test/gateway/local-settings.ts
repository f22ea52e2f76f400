import { existsSync } from "node:fs";
import type { GatewayConfig } from "../../config/gateway-config.ts";
import { knowsUsers, writeToken } from "../../config/gateway-token.ts";

type Files = Pick<GatewayConfig["gateway"], "client" | "data">;

/** The settings of a gateway on a free port. As with `juno init`, it has a token only where it needs one. */
export function localSettings(files: Files): GatewayConfig["gateway"] {
  const settings = { listen: "http://127.0.0.1:0", unsigned: true, flood: false, hosts: [], origins: [], ...files };
  if (knowsUsers()) return settings;
  const tokenFile = `${files.client}.token`;
  if (!existsSync(tokenFile)) writeToken(tokenFile);
  return { ...settings, tokenFile };
}
