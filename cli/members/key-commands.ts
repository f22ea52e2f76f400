/** The verbs of `juno keys` that encrypt key files and renew the TLS authority. Each verb's code is loaded when it is called. */
import { buildCommand, type Command } from "@stricli/core";
import type { Context } from "../context.ts";
import { changeFlags, optionalText, several } from "./change-flags.ts";
import type { KeysEncryptFlags } from "./keys.ts";
import type { RenewFlags } from "./renew-authority.ts";

export const encryptCommand: Command<Context> = buildCommand<KeysEncryptFlags, string[], Context>({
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

export const renewAuthorityCommand: Command<Context> = buildCommand<RenewFlags, [], Context>({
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
