/** The `juno` command: its verbs and exit codes. */

import {
  type ApplicationText,
  buildApplication,
  buildCommand,
  buildRouteMap,
  ExitCode,
  run,
  text_en,
  UnsatisfiedFlagError,
  UnsatisfiedPositionalError,
} from "@stricli/core";
import { junoVersion } from "../config/version.ts";
import { bench } from "./bench/bench.ts";
import { booksRoutes } from "./books/books-commands.ts";
import {
  configRoutes,
  downCommand,
  initCommand,
  startCommand,
  statusCommand,
  upCommand,
  versionCommand,
} from "./cluster/cluster-commands.ts";
import { exportRoutes } from "./cluster/export-commands.ts";
import { foundRoutes } from "./cluster/found-commands.ts";
import type { Context } from "./context.ts";
import { newCommand } from "./contract/application-commands.ts";
import { contractRoutes } from "./contract/contract-commands.ts";
import { sendCommand } from "./contract/send-commands.ts";
import { dealRoutes } from "./deal/deal-commands.ts";
import { exitCodes } from "./exit-codes.ts";
import { gatewayRoutes } from "./gateway/gateway-commands.ts";
import { hopperRoutes } from "./hopper/hopper-commands.ts";
import { adminRoutes, changeRoutes, readonlyRoutes, rulesCommand } from "./members/admin-commands.ts";
import { keysRoutes } from "./members/key-commands.ts";
import { clientRoutes, memberRoutes } from "./members/member-commands.ts";
import { demoRoutes, publishersCommand, quotaCommand } from "./members/role-commands.ts";
import { mirrorCommand } from "./mirror/mirror-commands.ts";
import { replCommand } from "./repl/repl-commands.ts";
import { backupCommand, recoverCommand, rejoinCommand, restoreCommand } from "./storage/backup-commands.ts";
import { auditCommand, entriesCommand, receiptCommand, verifyCommand } from "./storage/ledger-commands.ts";

/** Only listed here: `runJuno` passes its arguments on unread, since bench/ has its own verbs. */
const benchCommand = buildCommand<object, [], Context>({
  func: async function (this: Context) {
    await bench(this, []);
  },
  parameters: {},
  docs: { brief: "Measure Juno on this machine, or a running cluster" },
});

const routes = buildRouteMap<
  | "up"
  | "down"
  | "repl"
  | "send"
  | "contract"
  | "books"
  | "deal"
  | "hopper"
  | "new"
  | "mirror"
  | "status"
  | "audit"
  | "entries"
  | "receipt"
  | "verify"
  | "backup"
  | "restore"
  | "recover"
  | "init"
  | "found"
  | "start"
  | "rejoin"
  | "gateway"
  | "member"
  | "client"
  | "admin"
  | "readonly"
  | "rules"
  | "publishers"
  | "quota"
  | "demo"
  | "change"
  | "config"
  | "keys"
  | "export"
  | "bench"
  | "version",
  Context
>({
  routes: {
    up: upCommand,
    down: downCommand,
    repl: replCommand,
    send: sendCommand,
    contract: contractRoutes,
    books: booksRoutes,
    deal: dealRoutes,
    hopper: hopperRoutes,
    new: newCommand,
    mirror: mirrorCommand,
    status: statusCommand,
    audit: auditCommand,
    entries: entriesCommand,
    receipt: receiptCommand,
    verify: verifyCommand,
    backup: backupCommand,
    restore: restoreCommand,
    recover: recoverCommand,
    init: initCommand,
    found: foundRoutes,
    start: startCommand,
    rejoin: rejoinCommand,
    gateway: gatewayRoutes,
    member: memberRoutes,
    client: clientRoutes,
    admin: adminRoutes,
    readonly: readonlyRoutes,
    rules: rulesCommand,
    publishers: publishersCommand,
    quota: quotaCommand,
    demo: demoRoutes,
    change: changeRoutes,
    config: configRoutes,
    keys: keysRoutes,
    export: exportRoutes,
    bench: benchCommand,
    version: versionCommand,
  },
  docs: {
    brief: "A replicated ledger that survives Byzantine faults",
    fullDescription: [
      "Example:  juno up -n 4        four nodes on this machine",
      "          juno repl           in another terminal: the prompt",
      "          juno send 'CreateAccount Acct1'",
      "",
      "Data goes to stdout, everything else to stderr.",
      "Exit codes: 0 ok, 1 failed, 2 usage error, 4 timed out but still pending, 5 verification failed.",
    ].join("\n"),
  },
});

const text: ApplicationText = {
  ...text_en,
  exceptionWhileParsingArguments: (error, ansiColor) => {
    const reason = text_en.exceptionWhileParsingArguments(error, ansiColor);
    const isMissing = error instanceof UnsatisfiedFlagError || error instanceof UnsatisfiedPositionalError;
    return isMissing ? `${reason}; --help shows an example` : reason;
  },
};

/** Runs the command with its arguments; returns the exit code. */
export async function runJuno(context: Context, args: readonly string[]): Promise<number> {
  if (args[0] === "bench") {
    await bench(context, args.slice(1));
    return exitCodeOf(context.process.exitCode);
  }
  const application = buildApplication(routes, {
    name: "juno",
    versionInfo: { currentVersion: junoVersion() },
    scanner: { caseStyle: "allow-kebab-for-camel", allowArgumentEscapeSequence: true },
    documentation: { caseStyle: "convert-camel-to-kebab", onlyRequiredInUsageLine: true },
    localization: { text },
    determineExitCode: () => exitCodes.failed,
  });
  // As in git and npm, `help VERB` means `VERB --help`.
  await run(application, args[0] === "help" ? [...args.slice(1), "--help"] : args, context);
  return exitCodeOf(context.process.exitCode);
}

/** Stricli's own codes are negative, which a shell cannot see. */
function exitCodeOf(code: number | string | null | undefined): number {
  if (code === ExitCode.UnknownCommand || code === ExitCode.InvalidArgument) return exitCodes.usage;
  return typeof code === "number" && code >= 0 ? code : exitCodes.failed;
}
