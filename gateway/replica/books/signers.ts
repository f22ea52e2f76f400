/** Finds who signed a posting. The command says so, whichever version of `std/books` has run it. */
import { bytesOfText } from "../../../hopper/run/codec/canonical.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { namedMembersOf, principalOfKey } from "../../../sdk/named-members.ts";
import { beginsSigned, decodeContractCommand } from "../../../state-machine/contract-command.ts";
import { type CommandReader, createCommandReader } from "../../../wire/command-reader.ts";
import { configurationOf } from "../../../wire/configuration.ts";
import { clusterIdOf } from "../../../wire/genesis.ts";
import type { Configuration, LogIndex } from "../../../wire/types.ts";
import type { Chunk } from "../chunk.ts";
import type { Replica } from "../replica.ts";

type SignersAt = (chunk: Chunk, entry: number) => string[];

/** Making one hashes the genesis. */
const finders = new WeakMap<Replica["results"], SignersAt>();

/** For the entries of this replica's log. */
export function signersIn({ results, state: { genesis } }: Pick<Replica, "results" | "state">): SignersAt {
  const known = finders.get(results);
  if (known !== undefined) return known;
  const [reader, first] = [createCommandReader(clusterIdOf(sha256, genesis)), configurationOf(genesis)];
  const signersAt: SignersAt = (chunk, entry) => {
    const { configuration = first } = results.configurationAfter((entry - 1) as LogIndex) ?? {};
    return signersOf(reader, chunk.commands[entry - chunk.first] ?? new Uint8Array(0), configuration);
  };
  finders.set(results, signersAt);
  return signersAt;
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
