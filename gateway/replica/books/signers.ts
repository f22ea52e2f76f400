/** Finds who signed a posting. The command says so, whichever version of `std/books` has run it. */
import { bytesOfText } from "../../../hopper/run/codec/canonical.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { namedMembersOf, principalOfKey } from "../../../sdk/named-members.ts";
import { beginsSigned, decodeContractCommand } from "../../../state-machine/contract-command.ts";
import { type CommandReader, createCommandReader } from "../../../wire/command-reader.ts";
import { configurationOf } from "../../../wire/configuration.ts";
import { clusterIdOf } from "../../../wire/genesis.ts";
import type { Configuration, Genesis, LogIndex } from "../../../wire/types.ts";
import { askVolumes, type History } from "../history/history.ts";
import type { Results } from "../results.ts";

/** Making one hashes the genesis. */
const readers = new WeakMap<Genesis, { readonly reader: CommandReader; readonly first: Configuration }>();

/** Undefined if the gateway does not have the entry. */
export function signersAt(history: History, entry: number): string[] | undefined {
  return (
    signersIn(history.live, history.genesis, entry) ??
    askVolumes(history, entry, (one) => signersIn(one.results, one.genesis, entry))
  );
}

function signersIn(results: Results, genesis: Genesis, entry: number): string[] | undefined {
  const chunk = results.chunkAt(entry as LogIndex);
  if (chunk === undefined) return undefined;
  const known = readers.get(genesis) ?? {
    reader: createCommandReader(clusterIdOf(sha256, genesis)),
    first: configurationOf(genesis),
  };
  readers.set(genesis, known);
  const { configuration = known.first } = results.configurationAfter((entry - 1) as LogIndex) ?? {};
  return signersOf(known.reader, chunk.commands[entry - chunk.first] ?? new Uint8Array(0), configuration);
}

/** As `key:HASH`, for a command that has succeeded under this configuration: the keys that it lists, or else that of its client. */
export function signersOf(reader: CommandReader, command: Uint8Array, configuration: Configuration): string[] {
  if (!reader.read(command, 0, command.length)) throw new Error("assert: the log has commands of its cluster");
  const payload = command.subarray(reader.payloadStart, reader.payloadEnd);
  const signed = beginsSigned(payload[0]) ? decodeContractCommand(payload) : undefined;
  if (signed?.kind === "signed") return signed.keys.map((key) => principalOfKey(bytesOfText(key)));
  const client = namedMembersOf(configuration).find(({ role, id }) => role === "client" && id === reader.client);
  return client === undefined ? [] : [client.principal];
}
