/** Decides which scope a route or a command needs, and whether a caller has it. */
import { type GatewayConfig, kindOfScope } from "../../config/gateway-config.ts";
import { decodeContractCommand } from "../../state-machine/contract-command.ts";

/** `call` stands for every `call:MODULE` and `call:MODULE.COMMAND`. */
export type ScopeKind = "read" | "relay" | "publish" | "policy" | "demo" | "call" | (typeof dealScopes)[number];

/** A caller needs a scope of one of these kinds. `open` needs no token: only for probes and for files that hold no secret. */
export type RouteScope = "open" | readonly [ScopeKind, ...ScopeKind[]];

/** `all` is for callers without a name. */
export type Scopes = "all" | readonly string[];

/** Of the routes of private deals. No other scope gives access to them. */
export const dealScopes = ["deal-read", "deal-write", "deal-pay", "deal-disclose", "deal-erase"] as const;

/** Of routes that send commands of several kinds, each of which is checked after decoding. */
export const sendingScopes = ["call", "demo", "relay", "policy"] as const;
export const relayingScopes = ["relay", "publish", "policy"] as const;
/** Of the routes without which a program cannot sign its own commands. They show members and numbers, but no data. */
export const signerScopes: RouteScope = ["read", ...relayingScopes];
/** Of the routes that show results: without `read`, a caller gets only its own. */
export const resultScopes: RouteScope = ["read", ...sendingScopes];

export function hasKind(scopes: Scopes, kinds: readonly ScopeKind[]): boolean {
  return scopes === "all" || kinds.some((kind) => scopes.some((one) => kindOfScope(one) === kind));
}

/** Why these scopes do not allow the command. It is read from the bytes that validators get, so its notation makes no difference. */
export function flawOfScopes(scopes: Scopes, payload: Uint8Array, signer: "gateway" | "sender"): string | undefined {
  if (scopes === "all") return undefined;
  const fitting = scopesFor(payload, signer);
  return fitting.some((one) => scopes.includes(one)) ? undefined : lackOf(fitting);
}

export type RelayLimits = Pick<GatewayConfig["gateway"], "relayCalls" | "relayBytesMax">;

/** Why the gateway does not spend its client's quota on this command of an end user. */
export function flawOfRelaying({ relayCalls, relayBytesMax }: RelayLimits, payload: Uint8Array): string | undefined {
  const command = (relayCalls ?? relayBytesMax) === undefined ? undefined : decodeContractCommand(payload);
  if (command?.kind !== "signed") return undefined;
  if (relayBytesMax !== undefined && payload.length > relayBytesMax)
    return `the command has ${payload.length} bytes, and this gateway relays at most ${relayBytesMax} (relayBytesMax)`;
  const { inner } = command;
  // Anyone could publish a module with the path `policy`.
  const isNamed = (one: string): boolean =>
    inner.kind === "call"
      ? one !== "policy" && [inner.module, `${inner.module}.${inner.command}`].includes(one)
      : one === inner.kind;
  return (relayCalls?.some(isNamed) ?? true) ? undefined : "this gateway does not relay this command (relayCalls)";
}

export function lackOf(fitting: readonly string[]): string {
  return `this needs a token with the scope ${fitting.join(" or ")}`;
}

function scopesFor(payload: Uint8Array, signer: "gateway" | "sender"): readonly string[] {
  const command = decodeContractCommand(payload);
  const { kind } = (command?.kind === "signed" ? command.inner : command) ?? {};
  if (kind === "publish" || kind === "policy") return [kind];
  if (signer === "sender" || command?.kind === "signed") return ["relay"];
  return command?.kind === "call" ? [`call:${command.module}.${command.command}`, `call:${command.module}`] : ["demo"];
}
