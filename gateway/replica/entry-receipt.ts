/** Makes the receipt of a past entry from the gateway's own copy of the log. Source: docs/clients/receipts.md, Receipts of past entries. */
import { base64 } from "@scure/base";
import { sha256 } from "../../pools/sha256.ts";
import type { ReportedEntry } from "../../sdk/check-reported-entry.ts";
import { decodeContractCommand } from "../../state-machine/contract-command.ts";
import { createCommandReader } from "../../wire/command-reader.ts";
import { configurationOf } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { type NodeAt, pathAt, rootAt } from "../../wire/outcome-tree.ts";
import { receiptSignersOf } from "../../wire/quorum.ts";
import { type Genesis, type LogIndex, textOfBytes } from "../../wire/types.ts";
import type { Results } from "./results.ts";
import { stampOf } from "./stored-times.ts";

/** The first stamp is enough unless more validators are faulty than the cluster tolerates. */
const stampsMax = 16;

/** Undefined if the entry is under older rules, or too few validators have reported a root over it yet. */
export function reportedEntryOf(results: Results, genesis: Genesis, index: number): ReportedEntry | undefined {
  const [first, entry] = [results.firstTimed, entryAt(results, index)];
  if (first === undefined || index < first || entry === undefined) return undefined;
  const nodeAt = remembering(results.treeNodes(first));
  let row = results.timeRowAt(index);
  for (let left = stampsMax; row !== undefined && left > 0; left--, row = results.timeRowAt(row.last + 1)) {
    const stamp = row.covered >= index ? stampOf(entryAt(results, row.entry)?.outcome) : undefined;
    // A pruned report is older than the entry, and says nothing about it.
    const commands = stamp?.reports.flatMap((at) => entryAt(results, at)?.command ?? []) ?? [];
    const { validators } = results.configurationAfter(row.entry as LogIndex)?.configuration ?? configurationOf(genesis);
    const reports = withPaths(commands, receiptSignersOf(validators.length), { genesis, first, index, nodeAt });
    if (reports !== undefined)
      return { index, signed: base64.encode(entry.command), outcome: base64.encode(entry.outcome), first, reports };
  }
  return undefined;
}

type Leaf = { readonly genesis: Genesis; readonly first: number; readonly index: number; readonly nodeAt: NodeAt };

/** Gives a path to the first `needed` reports whose roots cover the entry and are right; undefined if there are fewer. */
function withPaths(
  commands: readonly Uint8Array[],
  needed: number,
  { genesis, first, index, nodeAt }: Leaf,
): ReportedEntry["reports"] | undefined {
  const reader = createCommandReader(clusterIdOf(sha256, genesis));
  let paths = 0;
  const reports = commands.map((command) => {
    const signed = base64.encode(command);
    if (paths === needed || !reader.read(command, 0, command.length)) return { signed };
    const said = decodeContractCommand(command.subarray(reader.payloadStart, reader.payloadEnd));
    if (said?.kind !== "clock" || said.applied === undefined || said.applied.index < index) return { signed };
    const size = said.applied.index - first + 1;
    if (textOfBytes(rootAt(sha256, size, nodeAt)) !== said.applied.root) return { signed };
    paths++;
    return {
      signed,
      path: pathAt(sha256, index - first, size, nodeAt).map((hash) => Buffer.from(hash).toString("hex")),
    };
  });
  return paths === needed ? reports : undefined;
}

/** The paths to several roots share most of their nodes. */
function remembering(nodeAt: NodeAt): NodeAt {
  const known = new Map<string, Uint8Array>();
  return (place) => {
    const key = `${place.level} ${place.position}`;
    const hash = known.get(key) ?? nodeAt(place);
    known.set(key, hash);
    return hash;
  };
}

function entryAt(results: Results, index: number): { command: Uint8Array; outcome: Uint8Array } | undefined {
  const chunk = results.chunkAt(index as LogIndex);
  const command = chunk?.commands[index - chunk.first];
  return chunk && command && { command, outcome: chunk.outcomes[index - chunk.first] ?? new Uint8Array() };
}
