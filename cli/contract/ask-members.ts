/** Asks the validators for the members before a verb reads `@name`: a client's files lack the changes since it last connected. */

import { ConflictingChanges } from "../../client/job.ts";
import { openClient } from "../../client/open-client.ts";
import { unlessAborted } from "../../pools/unless-aborted.ts";
import { type ListedMember, namedMembersOf } from "../../sdk/named-members.ts";
import type { Configuration } from "../../wire/types.ts";
import type { Context } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { knownMembers } from "../known-members.ts";
import { type ClientFlags, withinTimeout } from "../with-client.ts";
import { type Unlisted, unanswered } from "./ask-modules.ts";
import type { ForSigning } from "./contract-sign.ts";

type Members = { readonly ok: true; readonly value: readonly ListedMember[] } | Unlisted;

/** A file for signers can be written without a cluster, so its verb waits only this long, at `timeoutScale` 1. */
export const proposalMs = 3000;

/** Unless `hasNames`, the client's files are enough. */
export async function askMembers(
  context: Context,
  flags: ClientFlags & ForSigning,
  hasNames: boolean,
): Promise<Members> {
  const isProposal = (flags.keys ?? []).length > 0;
  const asked = hasNames ? await askConfiguration(context, flags, isProposal) : undefined;
  if (asked?.ok === false) return asked;
  return { ok: true, value: asked?.value === undefined ? knownMembers(context, flags) : namedMembersOf(asked.value) };
}

/** The value is undefined if the verb has to use the client's files. */
export async function askConfiguration(
  context: Context,
  flags: ClientFlags,
  isProposal: boolean,
): Promise<{ readonly ok: true; readonly value: Configuration | undefined } | Unlisted> {
  const opened = await openClient(flags, context.process.env);
  // A verb that needs the client reports the mistake in its files.
  if (!opened.ok) return { ok: true, value: undefined };
  await using client = opened.value.client;
  try {
    const configuration = await withinTimeout(context, flags, client, (signal) => {
      const limit = isProposal
        ? AbortSignal.any([signal, AbortSignal.timeout(proposalMs * client.timeoutScale)])
        : signal;
      return unlessAborted(client.currentConfiguration(), limit);
    });
    return { ok: true, value: configuration };
  } catch (error) {
    if (error instanceof ConflictingChanges) return { ok: false, reason: error.message, code: exitCodes.verification };
    if (!isProposal) return unanswered(client);
    context.process.stderr.write(
      "warning: the validators do not answer, so names stand for the keys that this client saw when it last connected\n",
    );
    return { ok: true, value: undefined };
  }
}
