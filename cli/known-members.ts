/** The members that the files on this machine name, for reading `@name` and for showing keys by name. No node is asked. */
import { readConfiguration, type WhichClient } from "../client/open-client.ts";
import type { GenesisFile } from "../sdk/genesis.ts";
import { membersOf } from "../sdk/members.ts";
import { type ListedMember, namedMembersOf } from "../sdk/named-members.ts";
import type { Context } from "./context.ts";
import { readTrusted } from "./contract/read-trusted.ts";

/** Those of the client's files. An admin's machine may have no client, but it has the genesis. */
export function knownMembers(context: Context, which: WhichClient): readonly ListedMember[] {
  const configuration = readConfiguration(which, context.process.env);
  if (configuration !== undefined) return namedMembersOf(configuration);
  const trusted = which.config === undefined ? readTrusted({ dir: which.dir }) : undefined;
  return trusted?.ok ? membersAfter(trusted.value.genesis, []) : [];
}

/** Those of the newest configuration that the genesis and these proofs of changes show. */
export function membersAfter(genesis: GenesisFile, changes: readonly string[]): readonly ListedMember[] {
  const members = membersOf(genesis, changes);
  const newest = members.ok ? members.value.configurations.at(-1) : undefined;
  return newest === undefined ? [] : namedMembersOf(newest.configuration);
}
