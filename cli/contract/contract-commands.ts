/** The verbs of `juno contract`, with their flags and help texts. Each verb's code is loaded when it is called. */

import { buildCommand, buildRouteMap, type RouteMap } from "@stricli/core";
import { applicationFlag } from "../cluster/application-flag.ts";
import type { Context } from "../context.ts";
import {
  clientFlags,
  genesisFlag,
  oneArgument,
  outputFlag,
  pathOf,
  textOf,
  timeoutFlag,
  wholeNumberIn,
} from "../flags.ts";
import { signerFlag } from "../members/change-flags.ts";
import { briefs } from "../verb-list.ts";
import { rowsCommand } from "./application-commands.ts";
import type { CallFlags } from "./contract.ts";
import type { PublishFlags } from "./contract-publish.ts";
import type { QueryFlags } from "./contract-query.ts";
import type { ForSigning, SignFlags, SubmitFlags, WhichKey } from "./contract-sign.ts";
import type { SendFlags } from "./send.ts";

/** Flags for a command that several keys sign: it is written to a file. */
const signingFlags = {
  keys: {
    kind: "parsed",
    parse: textOf,
    brief: "Public keys that must sign together: the command is written to --out and not sent",
    placeholder: "hex,...",
    optional: true,
    variadic: ",",
  },
  until: {
    kind: "parsed",
    parse: wholeNumberIn(1, Number.MAX_SAFE_INTEGER),
    brief: "With --keys: the last log index at which the command may run",
    placeholder: "index",
    optional: true,
  },
  out: { kind: "parsed", parse: pathOf, brief: "With --keys: the file to write", placeholder: "file", optional: true },
} as const;

const receiptFlag = {
  kind: "parsed",
  parse: pathOf,
  brief: "Write a receipt that anyone can check offline with juno verify",
  placeholder: "file",
  optional: true,
} as const;

const keyFlag = {
  kind: "parsed",
  parse: pathOf,
  brief: "Sign with this private key instead of a client's, such as an admin's or an end user's",
  placeholder: "file",
  optional: true,
} as const;

export const contractRoutes: RouteMap<Context> = buildRouteMap<
  "publish" | "call" | "policy" | "sign" | "submit" | "query" | "rows" | "who",
  Context
>({
  routes: {
    publish: buildCommand<PublishFlags, string[], Context>({
      loader: async () => (await import("./contract-publish.ts")).contractPublish,
      parameters: {
        flags: {
          ...clientFlags,
          timeout: timeoutFlag,
          output: outputFlag,
          check: {
            kind: "boolean",
            brief: "Check the modules against the cluster's versions, and send nothing; this runs no migration",
            default: false,
          },
          ...signingFlags,
        },
        aliases: { o: "output" },
        positional: {
          kind: "array",
          minimum: 1,
          parameter: { brief: "Modules, each after the modules that it uses", placeholder: "file", parse: pathOf },
        },
      },
      docs: {
        brief: "Publish Hopper modules, or new versions of them",
        customUsage: [{ input: "std/money std/money/escrow", brief: "two modules, in this order" }],
      },
    }),
    call: buildCommand<CallFlags, [string, string], Context>({
      loader: async () => (await import("./contract.ts")).contractCall,
      parameters: {
        flags: {
          ...clientFlags,
          timeout: timeoutFlag,
          output: outputFlag,
          with: {
            kind: "parsed",
            parse: pathOf,
            brief: "File of a used module that is not found automatically; may be given more than once",
            placeholder: "file",
            optional: true,
            variadic: true,
          },
          receipt: receiptFlag,
          args: {
            kind: "parsed",
            parse: pathOf,
            brief: "The arguments as a JSON object: its file, - for the standard input, or the object itself",
            placeholder: "file",
            optional: true,
          },
          gas: {
            kind: "parsed",
            parse: wholeNumberIn(1, 10_000_000),
            brief: "The most gas that the call may use",
            placeholder: "count",
            default: "100000",
          },
          expect: {
            kind: "parsed",
            parse: textOf,
            brief:
              "A condition that must hold, or the call changes nothing: TABLE[UNIT, ACCOUNT] >= LEAST; may be given more than once",
            placeholder: "row",
            optional: true,
            variadic: true,
          },
          ...signingFlags,
        },
        aliases: { o: "output" },
        positional: {
          kind: "tuple",
          parameters: [
            { brief: "A published module's path, or its file", placeholder: "module", parse: pathOf },
            {
              brief: "A command with its arguments in the language's notation; with --args, its name",
              placeholder: "call",
              parse: textOf,
            },
          ],
        },
      },
      docs: {
        brief: "Call a command of a published module, signed by this client",
        customUsage: [
          { input: `std/money 'issue(Unit(@client0, "USD"), main(@client1), 100)'`, brief: "one call" },
          { input: "std/money transfer --args transfer.json", brief: "with values from a program" },
          {
            input: "std/money transfer --args transfer.json --keys HEX,HEX --until 5000 --out pay.json",
            brief: "for two keys to sign; then: contract sign, contract submit",
          },
        ],
      },
    }),
    policy: buildCommand<SendFlags & ForSigning, [string, string], Context>({
      loader: async () => (await import("./contract.ts")).contractPolicy,
      parameters: {
        flags: { ...clientFlags, timeout: timeoutFlag, output: outputFlag, ...signingFlags },
        aliases: { o: "output" },
        positional: {
          kind: "tuple",
          parameters: [
            { brief: "The key or role that gets a new policy", placeholder: "who", parse: textOf },
            {
              brief: "Who signs for it from now on; name the key itself to end its policy",
              placeholder: "policy",
              parse: textOf,
            },
          ],
        },
      },
      docs: {
        brief: "Change who signs for a key, or grant or revoke a role",
        customUsage: [
          {
            input: "@client0 'atLeast(2, [@client1, @client2])'",
            brief: "from now on two keys must sign for this key",
          },
          {
            input: `'role(@client0, "teller")' @client1`,
            brief: "grants a role, signed by its organisation",
          },
          { input: `'role(@client0, "teller")' 'atLeast(1, [])'`, brief: "revokes the role from everyone" },
        ],
      },
    }),
    sign: buildCommand<SignFlags, [string], Context>({
      loader: async () => (await import("./contract-sign.ts")).contractSign,
      parameters: {
        flags: {
          ...clientFlags,
          key: keyFlag,
          signer: signerFlag,
          yes: {
            kind: "boolean",
            brief: "Sign without asking; this is the default without a terminal",
            default: false,
          },
        },
        positional: oneArgument("A command that was written for several keys to sign", "file"),
      },
      docs: {
        brief: "Show a command for several keys, and sign it with this client's key",
        customUsage: [{ input: "pay.json --client 1", brief: "the signature is added to the file" }],
      },
    }),
    submit: buildCommand<SubmitFlags, [string], Context>({
      loader: async () => (await import("./contract-sign.ts")).contractSubmit,
      parameters: {
        flags: {
          ...clientFlags,
          timeout: timeoutFlag,
          output: outputFlag,
          receipt: receiptFlag,
          yes: { kind: "boolean", brief: "Under rules 1 and 2: submit without asking", default: false },
        },
        aliases: { o: "output" },
        positional: oneArgument("A command that all its keys have signed", "file"),
      },
      docs: {
        brief: "Send a command that several keys have signed; any client may send it",
        customUsage: [{ input: "pay.json", brief: "it runs once" }],
      },
    }),
    query: buildCommand<QueryFlags, [string, string], Context>({
      loader: async () => (await import("./contract-query.ts")).contractQuery,
      parameters: {
        flags: {
          ...clientFlags,
          timeout: timeoutFlag,
          output: outputFlag,
          receipt: receiptFlag,
          atLeast: {
            kind: "parsed",
            parse: wholeNumberIn(0, Number.MAX_SAFE_INTEGER),
            brief: "Answer from the state at this log index or later, such as the index of a command's result",
            placeholder: "index",
            optional: true,
          },
          application: {
            ...applicationFlag,
            variadic: true,
            brief: "With --ledger: the cluster's application; repeat it for each version",
          },
          ledger: {
            kind: "parsed",
            parse: pathOf,
            brief:
              "Ask a node's ledger.sqlite, a copy of it or its data folder instead of the cluster; the file is audited first. Repeat it for archives",
            variadic: true,
            placeholder: "file",
            optional: true,
          },
          at: {
            kind: "parsed",
            parse: wholeNumberIn(0, Number.MAX_SAFE_INTEGER),
            brief: "With --ledger: the log index; default: the last committed one",
            placeholder: "index",
            optional: true,
          },
          genesis: { ...genesisFlag, brief: "With --ledger: the genesis to trust; default: the one in --dir" },
        },
        aliases: { o: "output" },
        positional: {
          kind: "tuple",
          parameters: [
            { brief: "A published module", placeholder: "module", parse: textOf },
            {
              brief: "A Hopper expression, evaluated in the module's scope",
              placeholder: "expression",
              parse: textOf,
            },
          ],
        },
      },
      docs: {
        brief: "Read the state of contracts, without an entry in the log",
        customUsage: [
          {
            input: `std/money 'get purse[Unit(@client0, "USD"), main(@client1)].amount'`,
            brief: "a balance that f+1 validators agree on",
          },
          {
            input: "--ledger copy.sqlite --at 120 std/money 'now'",
            brief: "the time that contracts saw at that index, in milliseconds since 1970",
          },
        ],
      },
    }),
    rows: rowsCommand,
    who: buildCommand<WhichKey, [], Context>({
      loader: async () => (await import("./contract-sign.ts")).contractWho,
      parameters: { flags: { ...clientFlags, key: keyFlag, signer: signerFlag } },
      docs: {
        brief: "Print this client's principal, as contracts name it",
        customUsage: [{ input: "--client 1", brief: "for another client" }],
      },
    }),
  },
  docs: { brief: briefs.contract },
});
