/** The members that the files on this machine name, for reading `@name` and for showing keys by name. No node is asked. */
import { readConfiguration, type WhichClient } from "../client/open-client.ts";
import { type ListedMember, membersAfter, namedMembersOf } from "../sdk/named-members.ts";
import type { Context } from "./context.ts";
import { readTrusted } from "./contract/read-trusted.ts";

/** Those of the client's files. An admin's machine may have no client, but it has the genesis. */
export function knownMembers(context: Context, which: WhichClient): readonly ListedMember[] {
  const configuration = readConfiguration(which, context.process.env);
  if (configuration !== undefined) return namedMembersOf(configuration);
  const trusted = which.config === undefined ? readTrusted({ dir: which.dir }) : undefined;
  return trusted?.ok ? membersAfter(trusted.value.genesis, []) : [];
}
