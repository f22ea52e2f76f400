/** Finds the party of a `juno deal` verb: its gateway's files, and the way to that gateway. */

import { existsSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { hasApplication } from "../../client/open-client.ts";
import { type ClientConfig, readClientConfig } from "../../config/client-config.ts";
import { because } from "../../config/files/because.ts";
import { newestKnown } from "../../config/files/known-configuration.ts";
import { writePrivateFile } from "../../config/files/private-file.ts";
import { dealFolderOf, type GatewayConfig, readGatewayConfig } from "../../config/gateway-config.ts";
import { type Identity, readClientIdentity } from "../../config/identity.ts";
import { juno } from "../../config/juno-command.ts";
import { type DealFolder, openDealFolder } from "../../gateway/deals/cards.ts";
import { makeFolder } from "../../ledger/inherit-owner.ts";
import { renameFileSync } from "../../ledger/rename-file.ts";
import { GatewayError, StillPending } from "../../sdk/errors.ts";
import type { Gateway, RequestOptions } from "../../sdk/http.ts";
import { contractsOffText } from "../../state-machine/application.ts";
import { configurationOf } from "../../wire/configuration.ts";
import type { Checked, Configuration } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { visible } from "../print-data.ts";
import { Stop } from "../stop.ts";
import { gatewayOf } from "../with-gateway.ts";

/** `config` is the gateway's config.toml; by default that in `dir`. */
export type PartyFlags = { readonly dir: string; readonly config?: string };
export type RemoteFlags = PartyFlags & { readonly gateway?: string; readonly tokenFile?: string; readonly ca?: string };

export type PartyFiles = { readonly config: GatewayConfig; readonly folder: DealFolder };

export function must<T>(checked: Checked<T>): T {
  if (!checked.ok) throw new Stop(checked.reason);
  return checked.value;
}

export type Verb<Flags, Args extends readonly unknown[]> = (
  this: Context,
  flags: Flags,
  ...args: Args
) => Promise<void>;

/** Makes a verb that reports what it throws as one line, with the right exit code. */
export function verb<Flags, Args extends readonly unknown[]>(
  act: (context: Context, flags: Flags, ...args: Args) => Promise<void>,
): Verb<Flags, Args> {
  return async function (flags, ...args) {
    await act(this, flags, ...args).catch((error: unknown) => {
      const { code, message } = failureOf(error);
      fail(this, code, message);
    });
  };
}

function failureOf(error: unknown): Stop {
  if (error instanceof Stop) return error;
  if (error instanceof StillPending)
    return new Stop(
      `${error.message}. To go on waiting, repeat the command with --key ${error.key}`,
      exitCodes.pending,
    );
  if (error instanceof GatewayError)
    return new Stop(error.message, error.code === "malformed" ? exitCodes.usage : exitCodes.failed);
  const isUnreached = error instanceof TypeError && error.cause !== undefined;
  return new Stop(
    isUnreached ? `the gateway does not answer: ${because(error.cause)}` : because(error),
    exitCodes.failed,
  );
}

export function partyFiles({ process }: Context, { dir, config: named }: PartyFlags): PartyFiles {
  const file = named ?? join(dir, "gateway", "config.toml");
  if (!existsSync(file))
    throw new Stop(`${file} does not exist; name the cluster's folder with --dir, or the gateway's file with --config`);
  const config = must(readGatewayConfig(file, process.env, {}));
  if (hasApplication({ dir, config: config.gateway.client }, process.env)) throw new Stop(contractsOffText);
  const warn = (text: string): void => void process.stderr.write(`warning: ${text}\n`);
  return { config, folder: openDealFolder(dealFolderOf(config.gateway.client), warn) };
}

/** The gateway's client, with the newest members that its files know. */
export function clientOf(
  { process }: Context,
  { config }: PartyFiles,
): { readonly client: ClientConfig["client"]; readonly identity: Identity; readonly members: Configuration } {
  const read = must(readClientConfig(config.gateway.client, process.env, {}));
  const identity = must(readClientIdentity(read));
  const members = newestKnown(read.client, identity.clusterId)?.configuration ?? configurationOf(identity.genesis);
  return { client: read.client, identity, members };
}

/** Replaces the file whole, so that a running gateway never reads half of it. */
export function writeInFolder({ path }: DealFolder, name: string, text: string | Uint8Array): void {
  const file = join(path, name);
  makeFolder(dirname(file), 0o700);
  rmSync(`${file}.new`, { force: true });
  must(writePrivateFile(`${file}.new`, Buffer.from(text).toString()));
  renameFileSync(`${file}.new`, file);
}

/** Without `--gateway`, it uses the party's own gateway, with the token that `juno deal card` has made. */
export function dealGateway(context: Context, flags: RemoteFlags): Gateway {
  const gateway = must(
    gatewayOf(flags.gateway === undefined ? ownGateway(context, flags) : flags, context.process.stderr),
  );
  const shown = new Set<string>();
  const request: Gateway["request"] = async (path, options) => {
    const response = await gateway.request(path, options);
    for (const text of JSON.parse(response.headers.get("Juno-Warnings") ?? "[]"))
      if (!shown.has(text) && shown.add(text)) context.process.stderr.write(`warning: ${visible(text)}\n`);
    return response;
  };
  // The `json` of `gatewayOf` only reads.
  return {
    request,
    json: async <T>(path: string, options?: RequestOptions) => (await (await request(path, options)).json()) as T,
  };
}

function ownGateway(context: Context, flags: RemoteFlags): RemoteFlags {
  const { config, folder } = partyFiles(context, flags);
  if (folder.own().length === 0) throw new Stop(`this gateway has no deals yet; begin with ${juno} deal card`);
  const { tokenFile = join(folder.path, "token") } = flags;
  return { ...flags, tokenFile, gateway: config.gateway.listen };
}
