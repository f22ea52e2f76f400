/** `juno config`: checks or prints a configuration. */

import { expiryOf, expiryWarning } from "../../cluster/tls/expiry.ts";
import { readAdminConfig } from "../../config/admin-config.ts";
import { readClientConfig } from "../../config/client-config.ts";
import { readBoundApplication } from "../../config/files/application-file.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { type Identity, readAdminIdentity, readClientIdentity, readNodeIdentity } from "../../config/identity.ts";
import { explainNodeConfig, readNodeConfig } from "../../config/node-config.ts";
import { readTls, type TlsPaths } from "../../config/settings/tls-setting.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { overridesOf } from "./overrides.ts";

export type ConfigFlags = { readonly set?: readonly string[] };

/** Checks the file, the genesis and key that it names, and that they belong together. */
export async function configCheck(this: Context, flags: ConfigFlags, file: string): Promise<void> {
  const checked = check(file, flags, this.process.env);
  if (!checked.ok) return fail(this, exitCodes.usage, checked.reason);
  if (checked.value !== undefined) this.process.stderr.write(`warning: ${checked.value}\n`);
  this.process.stdout.write(`${file}: ok\n`);
}

/** The value is a warning. */
type Verdict = Checked<string | undefined>;

function check(file: string, flags: ConfigFlags, env: NodeJS.ProcessEnv): Verdict {
  const overrides = overridesOf(flags.set ?? []);
  if (!overrides.ok) return overrides;
  if (hasSection(file, "client")) return checkMember(readClientConfig(file, env, overrides.value), readClientIdentity);
  if (hasSection(file, "admin")) return checkMember(readAdminConfig(file, env, overrides.value), readAdminIdentity);
  if (!hasSection(file, "gateway"))
    return checkMember(readNodeConfig(file, env, overrides.value), (own) =>
      withApplication(readNodeIdentity(own), own.node.application, "node"),
    );
  const config = readGatewayConfig(file, env, overrides.value);
  if (!config.ok) return config;
  const { client, application } = config.value.gateway;
  return checkMember(readClientConfig(client, env, {}), (own) =>
    withApplication(readClientIdentity(own), application, "gateway"),
  );
}

function withApplication(identity: Checked<Identity>, file: string | undefined, section: string): Checked<unknown> {
  return identity.ok ? readBoundApplication(identity.value.genesis, file, `[${section}] application`) : identity;
}

function checkMember<Config extends { readonly tls?: TlsPaths }>(
  config: Checked<Config>,
  identify: (config: Config) => Checked<unknown>,
): Verdict {
  if (!config.ok) return config;
  const identity = identify(config.value);
  if (!identity.ok) return identity;
  if (config.value.tls === undefined) return { ok: true, value: undefined };
  const tls = readTls(config.value.tls);
  const expiry = tls.ok ? expiryOf(tls.value) : tls;
  if (!expiry.ok) return expiry;
  const warning = expiryWarning(expiry.value);
  return expiry.value > Date.now() ? { ok: true, value: warning } : { ok: false, reason: `[tls] cert: ${warning}` };
}

/**
 * Only a client's file has a section [client], and so on. For an unreadable file the reader of node configurations reports the reason.
 */
function hasSection(file: string, name: "client" | "gateway" | "admin"): boolean {
  try {
    return new RegExp(`^\\s*\\[${name}\\]`, "m").test(readTextFile(file));
  } catch {
    return false;
  }
}

/** Prints a node's effective settings, and where each comes from. */
export async function configPrint(this: Context, flags: ConfigFlags, file: string): Promise<void> {
  const overrides = overridesOf(flags.set ?? []);
  const text = overrides.ok ? explainNodeConfig(file, this.process.env, overrides.value) : overrides;
  if (text.ok) this.process.stdout.write(text.value);
  else fail(this, exitCodes.usage, text.reason);
}
