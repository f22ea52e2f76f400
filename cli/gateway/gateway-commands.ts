/** `juno gateway` and the verbs below it. Each verb's code is loaded when it is called. */
import { buildCommand, buildRouteMap, type RouteMap } from "@stricli/core";
import { flawOfScope, rateDefault, rateMax } from "../../config/gateway-config.ts";
import type { Context } from "../context.ts";
import { outputFlag, pathOf, setFlag, textOf, wholeNumberIn } from "../flags.ts";
import { briefs } from "../verb-list.ts";
import type { GatewayFlags } from "./gateway.ts";
import type { CallersFlags, ConfigFlags, TokenFlags } from "./gateway-callers.ts";
import type { ImportFlags, OfflineFlags } from "./gateway-history.ts";

const config = { kind: "parsed", parse: pathOf, brief: "The gateway's config.toml", placeholder: "file" } as const;
const name = {
  kind: "tuple",
  parameters: [{ brief: "The caller's name", placeholder: "name", parse: textOf }],
} as const;
const sample = "--config juno-data/gateway/config.toml";

function scopesOf(text: string): readonly string[] {
  const scopes = text.split(",");
  const flaw = scopes.map(flawOfScope).find((one) => one !== undefined);
  if (flaw !== undefined) throw new RangeError(flaw);
  return scopes;
}

const run = buildCommand<GatewayFlags, [], Context>({
  loader: async () => (await import("./gateway.ts")).gateway,
  parameters: {
    flags: { config, set: { ...setFlag, brief: "A setting that overrides the file, as in gateway.flood=false" } },
  },
  docs: {
    brief: "Run the gateway; the word run may be left out",
    customUsage: [{ input: sample, brief: "until SIGTERM or Ctrl-C; juno up runs it too" }],
    fullDescription: "Answers HTTP for programs and browsers. Its log goes to stderr.",
  },
});

const token = buildCommand<TokenFlags, [string], Context>({
  loader: async () => (await import("./gateway-callers.ts")).gatewayToken,
  parameters: {
    flags: {
      config,
      scope: {
        kind: "parsed",
        parse: scopesOf,
        brief:
          "read, relay, publish, policy, demo, call:MODULE, call:MODULE.COMMAND, or deal-read, -write, -pay, -disclose, -erase; may be repeated",
        placeholder: "scope",
        variadic: true,
      },
      rate: {
        kind: "parsed",
        parse: wholeNumberIn(1, rateMax),
        brief: `Requests a second; each command of a batch or flood counts as one (${rateDefault})`,
        placeholder: "count",
        optional: true,
      },
      replace: { kind: "boolean", brief: "Revoke the token that this caller has", default: false, withNegated: false },
    },
    positional: name,
  },
  docs: {
    brief: "Add a named caller, and print its new token",
    customUsage: [{ input: `shop --scope read --scope call:std/money.transfer ${sample}`, brief: "needs no restart" }],
    fullDescription: "Stores the token's hash in the file. From then on, requests need a token on this machine too.",
  },
});

const revoke = buildCommand<ConfigFlags, [string], Context>({
  loader: async () => (await import("./gateway-callers.ts")).gatewayRevoke,
  parameters: { flags: { config }, positional: name },
  docs: {
    brief: "Revoke a caller's token, and end its streams",
    customUsage: [{ input: `shop ${sample}`, brief: "needs no restart" }],
  },
});

const callers = buildCommand<CallersFlags, [], Context>({
  loader: async () => (await import("./gateway-callers.ts")).gatewayCallers,
  parameters: { flags: { config, output: outputFlag }, aliases: { o: "output" } },
  docs: { brief: "List the named callers", customUsage: [{ input: sample, brief: "with their rates and scopes" }] },
});

const genesis = { kind: "parsed", parse: pathOf, placeholder: "file", variadic: true } as const;
const application = {
  ...genesis,
  brief: "The module of a cluster that runs an application; may be repeated",
  optional: true,
} as const;
const ledgers = {
  kind: "array",
  minimum: 1,
  parameter: {
    brief: "Archives, backups or ledgers, their folders, or folders of nodes or gateways",
    placeholder: "path",
    parse: pathOf,
  },
} as const;

const importCommand = buildCommand<ImportFlags, string[], Context>({
  loader: async () => (await import("./gateway-history.ts")).gatewayImport,
  parameters: {
    flags: {
      config,
      application,
      genesis: {
        ...genesis,
        brief: "The genesis of a cluster from before a recovery; may be repeated",
        optional: true,
      },
    },
    positional: ledgers,
  },
  docs: {
    brief: "Fill the gaps in a gateway's history from archives and backups",
    customUsage: [{ input: `juno-data/node0 monday.sqlite ${sample}`, brief: "needs no restart" }],
    fullDescription:
      "Checks the entries against the validators' certificates, and replays those that the gateway lacks. Exits with 1 if a gap remains.",
  },
});

const offline = buildCommand<OfflineFlags, string[], Context>({
  loader: async () => (await import("./gateway-history.ts")).gatewayOffline,
  parameters: {
    flags: {
      genesis: { ...genesis, brief: "Your copy of the genesis; repeat it for clusters from before a recovery" },
      application,
      tokenFile: {
        kind: "parsed",
        parse: pathOf,
        brief: "The file with the token that callers need; it is created if it is missing",
        placeholder: "file",
        optional: true,
      },
      port: {
        kind: "parsed",
        parse: wholeNumberIn(0, 65_535),
        brief: "The port on 127.0.0.1; 0 uses a free one",
        placeholder: "port",
        default: "0",
      },
    },
    positional: ledgers,
  },
  docs: {
    brief: "Serve statements and receipts from archives and backups, without nodes",
    customUsage: [{ input: "archives monday.sqlite --genesis genesis.json", brief: "until Ctrl-C" }],
    fullDescription:
      "Checks and replays the files, and prints an address for the --gateway of juno books and juno receipt. It needs no key.",
  },
});

export const gatewayRoutes: RouteMap<Context> = buildRouteMap({
  routes: { run, token, revoke, callers, import: importCommand, offline },
  defaultCommand: "run",
  docs: {
    brief: briefs.gateway,
    fullDescription: `Runs the HTTP gateway, and manages its callers. To run it: juno gateway ${sample} [--set section.key=value]`,
  },
});
