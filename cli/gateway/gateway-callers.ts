/** `juno gateway token`, `revoke` and `callers`: the named callers in a gateway's configuration. */
import { randomBytes } from "node:crypto";
import { rateDefault, readGatewayConfig, tokenHash } from "../../config/gateway-config.ts";
import { editCaller } from "../../gateway/callers/edit-callers.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { type OutputForm, renderItems } from "../print-data.ts";

export type ConfigFlags = { readonly config: string };
export type TokenFlags = ConfigFlags & {
  readonly scope: readonly (readonly string[])[];
  readonly rate?: number;
  readonly replace: boolean;
};
export type CallersFlags = ConfigFlags & { readonly output: OutputForm };

export function gatewayToken(this: Context, { config, scope, rate, replace }: TokenFlags, name: string): void {
  const { env, stdout, stderr } = this.process;
  const token = `juno_${randomBytes(32).toString("hex")}`;
  const edited = editCaller(config, env, name, (old) => {
    if (old?.hash !== undefined && !replace)
      return { ok: false, reason: `${name} has a token already; add --replace to revoke that one` };
    const own = { name, scopes: [...new Set(scope.flat())], hash: tokenHash(token) };
    return { ok: true, value: { ...old, ...own, ...(rate !== undefined && { rate }) } };
  });
  if (!edited.ok) {
    fail(this, exitCodes.usage, edited.reason);
    return;
  }
  stdout.write(`${token}\n`);
  stderr.write(`This token of ${name} is shown only once. Every request to the gateway needs a token now.\n`);
}

/** The caller stays in the file: a gateway without any would be open to its whole machine again. */
export function gatewayRevoke(this: Context, { config }: ConfigFlags, name: string): void {
  const edited = editCaller(config, this.process.env, name, (old) => {
    if (old === undefined) return { ok: false, reason: `${config} has no caller ${JSON.stringify(name)}` };
    const { hash: _, ...value } = old;
    return { ok: true, value };
  });
  if (edited.ok) this.process.stderr.write(`The token of ${name} is revoked.\n`);
  else fail(this, exitCodes.usage, edited.reason);
}

export function gatewayCallers(this: Context, { config, output }: CallersFlags): void {
  const read = readGatewayConfig(config, this.process.env, {});
  if (!read.ok) {
    fail(this, exitCodes.usage, read.reason);
    return;
  }
  const { caller = [] } = read.value;
  const items = caller.map(({ name, scopes, rate = rateDefault, hash }) => ({ name, scopes, rate, revoked: !hash }));
  const width = Math.max(...items.map(({ name }) => name.length));
  const lines = items.map(
    ({ name, scopes, rate, revoked }) =>
      `${name.padEnd(width)}  ${revoked ? "revoked" : `${rate}/s  ${scopes.join(" ")}`}`,
  );
  this.process.stdout.write(renderItems(output, items, () => lines.join("\n")));
}
