/** Loads a verb of `juno`, parses its arguments, and runs it. */

import {
  type ApplicationText,
  buildApplication,
  buildCommand,
  buildRouteMap,
  type Command,
  ExitCode,
  type RouteMap,
  run,
  text_en,
  UnsatisfiedFlagError,
  UnsatisfiedPositionalError,
} from "@stricli/core";
import { junoVersion } from "../config/version.ts";
import { bench } from "./bench/bench.ts";
import type { Context } from "./context.ts";
import { exitCodes } from "./exit-codes.ts";
import { about, briefs, type Verb } from "./verb-list.ts";

/** Only listed here: `runVerb` passes its arguments on unread, since bench/ has its own verbs. */
const benchCommand = buildCommand<object, [], Context>({
  func: async function (this: Context) {
    await bench(this, []);
  },
  parameters: {},
  docs: { brief: briefs.bench },
});

type Target = Command<Context> | RouteMap<Context>;

const loaders: Readonly<Record<Verb, () => Promise<Target>>> = {
  up: async () => (await import("./cluster/cluster-commands.ts")).upCommand,
  down: async () => (await import("./cluster/cluster-commands.ts")).downCommand,
  repl: async () => (await import("./repl/repl-commands.ts")).replCommand,
  send: async () => (await import("./contract/send-commands.ts")).sendCommand,
  contract: async () => (await import("./contract/contract-commands.ts")).contractRoutes,
  books: async () => (await import("./books/books-commands.ts")).booksRoutes,
  deal: async () => (await import("./deal/deal-commands.ts")).dealRoutes,
  hopper: async () => (await import("./hopper/hopper-commands.ts")).hopperRoutes,
  new: async () => (await import("./contract/application-commands.ts")).newCommand,
  mirror: async () => (await import("./mirror/mirror-commands.ts")).mirrorCommand,
  status: async () => (await import("./cluster/cluster-commands.ts")).statusCommand,
  audit: async () => (await import("./storage/ledger-commands.ts")).auditCommand,
  entries: async () => (await import("./storage/ledger-commands.ts")).entriesCommand,
  receipt: async () => (await import("./storage/ledger-commands.ts")).receiptCommand,
  verify: async () => (await import("./storage/ledger-commands.ts")).verifyCommand,
  backup: async () => (await import("./storage/backup-commands.ts")).backupCommand,
  restore: async () => (await import("./storage/backup-commands.ts")).restoreCommand,
  recover: async () => (await import("./storage/backup-commands.ts")).recoverCommand,
  init: async () => (await import("./cluster/cluster-commands.ts")).initCommand,
  found: async () => (await import("./cluster/found-commands.ts")).foundRoutes,
  start: async () => (await import("./cluster/cluster-commands.ts")).startCommand,
  rejoin: async () => (await import("./storage/backup-commands.ts")).rejoinCommand,
  gateway: async () => (await import("./gateway/gateway-commands.ts")).gatewayRoutes,
  member: async () => (await import("./members/member-commands.ts")).memberRoutes,
  client: async () => (await import("./members/member-commands.ts")).clientRoutes,
  admin: async () => (await import("./members/admin-commands.ts")).adminRoutes,
  readonly: async () => (await import("./members/admin-commands.ts")).readonlyRoutes,
  application: async () => (await import("./members/version-commands.ts")).applicationRoutes,
  rules: async () => (await import("./members/admin-commands.ts")).rulesCommand,
  publishers: async () => (await import("./members/role-commands.ts")).publishersCommand,
  quota: async () => (await import("./members/role-commands.ts")).quotaCommand,
  demo: async () => (await import("./members/role-commands.ts")).demoRoutes,
  change: async () => (await import("./members/admin-commands.ts")).changeRoutes,
  config: async () => (await import("./cluster/cluster-commands.ts")).configRoutes,
  keys: async () => (await import("./members/key-commands.ts")).keysRoutes,
  export: async () => (await import("./cluster/export-commands.ts")).exportRoutes,
  bench: async () => benchCommand,
  version: async () => (await import("./cluster/cluster-commands.ts")).versionCommand,
};

/** Loads only this verb. Any other word needs all verbs, so that the error can suggest a similar one. */
async function routesFor(word: string | undefined): Promise<RouteMap<Context>> {
  const all = Object.entries(loaders);
  const named = all.filter(([verb]) => verb === word);
  const loaded = (named.length > 0 ? named : all).map(async ([verb, load]) => [verb, await load()] as const);
  return buildRouteMap({ routes: Object.fromEntries(await Promise.all(loaded)), docs: { brief: about } });
}

const text: ApplicationText = {
  ...text_en,
  exceptionWhileParsingArguments: (error, ansiColor) => {
    const reason = text_en.exceptionWhileParsingArguments(error, ansiColor);
    const isMissing = error instanceof UnsatisfiedFlagError || error instanceof UnsatisfiedPositionalError;
    return isMissing ? `${reason}; --help shows an example` : reason;
  },
};

/** Runs the command with its arguments; returns the exit code. */
export async function runVerb(context: Context, args: readonly string[]): Promise<number> {
  if (args[0] === "bench") {
    await bench(context, args.slice(1));
    return exitCodeOf(context.process.exitCode);
  }
  const application = buildApplication(await routesFor(args[0]), {
    name: "juno",
    versionInfo: { currentVersion: junoVersion() },
    scanner: { caseStyle: "allow-kebab-for-camel", allowArgumentEscapeSequence: true },
    documentation: { caseStyle: "convert-camel-to-kebab", onlyRequiredInUsageLine: true },
    localization: { text },
    determineExitCode: () => exitCodes.failed,
  });
  await run(application, args, context);
  return exitCodeOf(context.process.exitCode);
}

/** Stricli's own codes are negative, which a shell cannot see. */
function exitCodeOf(code: number | string | null | undefined): number {
  if (code === ExitCode.UnknownCommand || code === ExitCode.InvalidArgument) return exitCodes.usage;
  return typeof code === "number" && code >= 0 ? code : exitCodes.failed;
}
