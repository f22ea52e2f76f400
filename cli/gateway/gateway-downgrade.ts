/** `juno gateway downgrade`: prepares a stopped gateway's files for version 0.3. */
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { downgradeGateway } from "../../gateway/downgrade.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import type { ConfigFlags } from "./gateway-callers.ts";

export function gatewayDowngrade(this: Context, flags: ConfigFlags): void {
  const config = readGatewayConfig(flags.config, this.process.env, {});
  const shared = config.ok ? downgradeGateway(config.value.gateway.data) : config;
  if (!config.ok || !shared.ok) {
    fail(this, config.ok ? exitCodes.failed : exitCodes.usage, shared.ok ? "" : shared.reason);
    return;
  }
  const { gateway, caller = [], oidc } = config.value;
  const lines = [
    `Version 0.3 can use ${gateway.data} now.`,
    shared.value > 0 &&
      `Idempotency keys that several callers have used: ${shared.value}. Version 0.3 refuses their repeats; look those commands up in the log.`,
    (caller.length > 0 || oidc !== undefined) &&
      `Version 0.3 has no named callers: replace [[caller]] and [oidc] in ${flags.config} by a tokenFile, whose token allows everything.`,
    (gateway.accessLog ?? gateway.idleSeconds) !== undefined &&
      `Remove accessLog and idleSeconds from ${flags.config}.`,
  ];
  this.process.stderr.write(`${lines.filter(Boolean).join("\n")}\n`);
}
