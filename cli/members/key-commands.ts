/** The verbs of `juno keys`. Each verb's code is loaded when it is called. */
import { buildCommand, buildRouteMap, type Command, type RouteMap } from "@stricli/core";
import type { Context } from "../context.ts";
import { oneArgument, textOf } from "../flags.ts";
import { briefs } from "../verb-list.ts";
import { certifyCommand, rotateCommand } from "./admin-commands.ts";
import { changeFlags, optionalText, several } from "./change-flags.ts";
import type { KeysEncryptFlags, KeysNewFlags } from "./keys.ts";
import type { RenewFlags } from "./renew-authority.ts";
import { reclaimCommand, revokeCommand } from "./role-commands.ts";

const encryptCommand: Command<Context> = buildCommand<KeysEncryptFlags, string[], Context>({
  loader: async () => (await import("./keys.ts")).keysEncrypt,
  parameters: {
    flags: {
      passphraseCommand: optionalText("A command that prints the passphrase; default: the member's setting", "command"),
    },
    positional: several("Private key files, which are replaced", "file"),
  },
  docs: {
    brief: "Encrypt private key files, or change their passphrase",
    customUsage: [{ input: "juno-data/node0/key.pem", brief: "with passphraseCommand of node0/config.toml" }],
  },
});

const renewAuthorityCommand: Command<Context> = buildCommand<RenewFlags, [], Context>({
  loader: async () => (await import("./renew-authority.ts")).keysRenewAuthority,
  parameters: {
    flags: {
      dir: changeFlags.dir,
      newKey: { kind: "boolean", brief: "Add an authority with a new key, for example after a theft", default: false },
      dropOld: { kind: "boolean", brief: "Stop trusting the authority that --new-key replaced", default: false },
    },
  },
  docs: {
    brief: "Renew the TLS authority while the cluster runs",
    customUsage: [{ input: "", brief: "with the same key, so that all certificates stay valid" }],
  },
});

export const keysRoutes: RouteMap<Context> = buildRouteMap<
  "new" | "show" | "rotate" | "reclaim" | "revoke" | "certify" | "encrypt" | "renew-authority",
  Context
>({
  routes: {
    new: buildCommand<KeysNewFlags, [string], Context>({
      loader: async () => (await import("./keys.ts")).keysNew,
      parameters: {
        flags: {
          owner: {
            kind: "parsed",
            parse: textOf,
            brief: "Owner of the key, named in the file's comment",
            placeholder: "name",
            default: "nobody yet",
          },
        },
        positional: oneArgument("The file to write; it must not exist yet", "file"),
      },
      docs: {
        brief: "Make a private key file, and print its public key",
        customUsage: [{ input: "--owner ann ann.pem", brief: "an Ed25519 key, mode 600" }],
      },
    }),
    show: buildCommand<object, [string], Context>({
      loader: async () => (await import("./keys.ts")).keysShow,
      parameters: { positional: oneArgument("A private key file", "file") },
      docs: {
        brief: "Print the public key of a private key file",
        customUsage: [{ input: "juno-data/node0/key.pem", brief: "in hex, as in the genesis" }],
      },
    }),
    rotate: rotateCommand,
    reclaim: reclaimCommand,
    revoke: revokeCommand,
    encrypt: encryptCommand,
    certify: certifyCommand,
    "renew-authority": renewAuthorityCommand,
  },
  docs: { brief: briefs.keys },
});
