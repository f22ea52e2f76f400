/** `juno gateway import` and `juno gateway offline`: put the history in ledger files to use. */

import { existsSync, mkdtempDisposableSync, readdirSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { readTokenFile } from "../../cluster/http/guards.ts";
import { listenToStopSignals } from "../../cluster/ops/launch/stop-signals.ts";
import { archivesOfNode } from "../../cluster/ops/recover/old-cluster.ts";
import { archivesIn } from "../../cluster/replica/log-copy.ts";
import { spansText } from "../../cluster/replica/spans.ts";
import { readClientConfig } from "../../config/client-config.ts";
import { loadForReplay } from "../../config/files/application-file.ts";
import { addedVersions } from "../../config/files/application-versions.ts";
import { because } from "../../config/files/because.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { knowsUsers, writeToken } from "../../config/gateway-token.ts";
import { commandLine } from "../../config/juno-command.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import type { SharedToken } from "../../gateway/callers/callers.ts";
import { serveOffline } from "../../gateway/offline-gateway.ts";
import { type Imported, type ImportOptions, importHistory } from "../../gateway/replica/history/import-history.ts";
import { isGatewayData } from "../../gateway/replica/history/other-gateway.ts";
import { readBackup } from "../../ledger/backup/restore.ts";
import { loadEngine } from "../../pools/engine.ts";
import { originIndexOf } from "../../wire/genesis.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { visible } from "../print-data.ts";
import { createProgress, type Progress } from "../progress.ts";
import { Stop } from "../stop.ts";

type Applications = { readonly application?: readonly string[] };
export type ImportFlags = Applications & { readonly config: string; readonly genesis?: readonly string[] };
export type OfflineFlags = Applications & {
  readonly genesis: readonly string[];
  readonly port: number;
  readonly tokenFile?: string;
};

const progressLineMs = 5_000;

export function gatewayImport(this: Context, flags: ImportFlags, ...paths: string[]): Promise<void> {
  return reportingErrors(this, async () => {
    const { env, stdout } = this.process;
    const { gateway } = required(readGatewayConfig(flags.config, env, {}));
    const { genesis } = required(readGenesisFile(required(readClientConfig(gateway.client, env, {})).client.genesis));
    const versions = addedVersions(gateway.application).map(({ path }) => path);
    required(await loadForReplay([gateway.application ?? [], versions, flags.application ?? []].flat()));
    const geneses = (flags.genesis ?? []).map((file) => required(readGenesisFile(file)).genesis);
    const files = ledgerFiles(this, paths);
    const { added, lacked, last, refused } = await runImport(this, { data: gateway.data, genesis, geneses, files });
    stdout.write(`added ${added.length === 0 ? "no entries" : spansText(added)}\n`);
    if (lacked.length > 0)
      throw new Error(`the gateway still lacks ${spansText(lacked)}: add the archives or backups that have them`);
    stdout.write(`the gateway has every entry up to ${last}\n`);
    if (refused > 0) throw new Error(`${refused} of the ${files.length} files could not be used`);
  });
}

export function gatewayOffline(this: Context, flags: OfflineFlags, ...paths: string[]): Promise<void> {
  return reportingErrors(this, async () => {
    const { stdout, stderr } = this.process;
    required(await loadForReplay(flags.application ?? []));
    const geneses = flags.genesis.map((file) => required(readGenesisFile(file)).genesis);
    const genesis = geneses.reduce((newest, one) => (originIndexOf(one) > originIndexOf(newest) ? one : newest));
    const files = ledgerFiles(this, paths);
    using folder = mkdtempDisposableSync(join(tmpdir(), "juno-offline-"));
    using cleaning = new DisposableStack();
    const { stop: signal } = cleaning.adopt(listenToStopSignals(), ({ dispose }) => dispose());
    const data = folder.path;
    const tokenFile = flags.tokenFile ?? (knowsUsers() ? undefined : join(data, "token"));
    const token = tokenFile === undefined ? undefined : tokenIn(tokenFile);
    const { added, lacked, newest } = await runImport(this, { data, genesis, geneses, files, signal });
    if (newest === undefined) throw new Error("these files have no entries of this genesis that can be replayed");
    const warn = (text: string): void => void stderr.write(`warning: ${visible(text)}\n`);
    if (lacked.length > 0) warn(`these files lack ${spansText(lacked)}`);
    const { verify } = await loadEngine("simd");
    await using served = await serveOffline({ genesis, verify, data, newest, port: flags.port, token, warn });
    stdout.write(`${served.url}\n`);
    const example = commandLine(
      "books",
      "list",
      "--gateway",
      served.url,
      ...(tokenFile === undefined ? [] : ["--token-file", tokenFile]),
    );
    stderr.write(
      `Serving the ledger as of entry ${added.at(-1)?.last ?? originIndexOf(genesis)} until Ctrl-C. Next: ${example}\n`,
    );
    if (!signal.aborted) await new Promise((done) => signal.addEventListener("abort", done, { once: true }));
  });
}

function tokenIn(file: string): SharedToken {
  return { token: existsSync(file) ? required(readTokenFile(file)) : writeToken(file), file: resolve(file) };
}

/** Shows its progress and warnings on stderr. */
export async function runImport(
  { process: { stderr } }: Context,
  options: Omit<ImportOptions, "verify" | "onProgress" | "onWarning"> & { readonly signal?: AbortSignal },
): Promise<Imported> {
  const inBackups = options.files
    .filter((file) => !isGatewayData(file))
    .map(readBackup)
    .flatMap((one) => (one.ok ? one.value.genesis : []));
  let shown: { readonly step: string; readonly total: number; readonly bar: Progress } | undefined;
  return await importHistory({
    ...options,
    geneses: [...options.geneses, ...inBackups],
    verify: (await loadEngine("simd")).verify,
    onProgress: (step, done, total) => {
      options.signal?.throwIfAborted();
      if (shown?.step !== step || shown.total !== total) {
        shown?.bar.finish();
        shown = { step, total, bar: createProgress(stderr, `entries ${step}`, progressLineMs) };
      }
      shown.bar.update(done, total);
    },
    onWarning: (text) => {
      shown?.bar.finish();
      stderr.write(`warning: ${visible(text)}\n`);
    },
  }).finally(() => shown?.bar.finish());
}

/** A folder stands for the ledger files in it, a node's folder for its store and its archives, and a gateway's for its data folder. */
function ledgerFiles({ process: { env } }: Context, paths: readonly string[]): string[] {
  const files = paths.flatMap((path) => {
    if (!existsSync(path)) throw new Stop(`${path}: there is no such file or folder`);
    if (!statSync(path).isDirectory()) return path;
    const config = join(path, "config.toml");
    // A copy's configuration may still name the original's data.
    const data = [path, join(path, "data")].find(isGatewayData);
    if (data !== undefined) return data;
    const gateway = readGatewayConfig(config, {}, {});
    if (gateway.ok) {
      if (isGatewayData(gateway.value.gateway.data)) return gateway.value.gateway.data;
      throw new Stop(`the gateway of ${path} has no history in ${gateway.value.gateway.data}: name its data folder`);
    }
    const node = existsSync(config) ? required(readNodeConfig(config, env, {})) : undefined;
    if (node !== undefined) return [join(node.node.data, "ledger.sqlite"), ...archivesOfNode(node)];
    const own = readdirSync(path).flatMap((name) => (name.endsWith(".sqlite") ? join(path, name) : []));
    const all = [...own, ...archivesIn(path)];
    if (all.length === 0)
      throw new Stop(`${path} has no ledger files: name a node's or a gateway's folder, archives or backups`);
    return all;
  });
  return [...new Set(files.map((file) => resolve(file)))];
}

function required<T>(read: Checked<T>): T {
  if (read.ok) return read.value;
  throw new Stop(read.reason);
}

async function reportingErrors(context: Context, run: () => Promise<void>): Promise<void> {
  try {
    await run();
  } catch (error) {
    fail(context, error instanceof Stop ? error.code : exitCodes.failed, visible(because(error)));
  }
}
