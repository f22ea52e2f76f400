/** Invariants of changes of the configuration. */
import { encodeConfiguration, type InForce, isConfigurationCommand } from "../../../wire/configuration.ts";
import { followProof } from "../../../wire/configuration-proof.ts";
import { isOfConfiguration } from "../../../wire/domain.ts";
import { digestAt, payloadAt } from "../../../wire/entries.ts";
import { nextConfiguration } from "../../../wire/next-configuration.ts";
import { type ClientId, type LogIndex, sameBytes } from "../../../wire/types.ts";
import type { SimNode } from "../sim-node.ts";
import { broken, hex, type Invariant, keyOf, type World } from "../world.ts";
import { createChainBook } from "./log.ts";

/** An entry follows a change only in the configuration that the change created. */
export function nothingBehindAChange(): Invariant {
  const name = "NothingBehindAChange";
  const book = createChainBook();
  const changes = new Set<string>();
  return {
    name,
    onStep: (_, node, actor) => {
      const core = node.actors?.consensus.core;
      if (actor !== "consensus" || core === undefined) return;
      book.note(core, ({ segment, row, hash, parent }) => {
        if (changes.has(parent) && keyOf(core.origin.hash) !== parent)
          broken(name, `node ${node.id} has entry ${segment.first + row} behind a change that it has not committed`);
        const client = (segment.entries.clients[row] ?? 0) as ClientId;
        if (isConfigurationCommand(core.configuration, client)) changes.add(keyOf(hash));
      });
    },
  };
}

/** Every node that has committed the same change is in the same configuration, which follows from the one before. */
export function oneSuccessor(): Invariant {
  const name = "OneSuccessor";
  const known = new Map<number, string>();
  const seen = new Map<number, number>();

  function check({ membership, members }: World, node: SimNode): void {
    const { configuration, origin } = node.disk.kept();
    if (seen.get(node.id) === origin.index || origin.index === 0) return;
    seen.set(node.id, origin.index);
    const bytes = `${hex(origin.hash)} ${keyOf(encodeConfiguration(configuration))}`;
    const other = known.get(origin.index);
    if (other === bytes) return;
    if (other !== undefined) broken(name, `node ${node.id} has another configuration of entry ${origin.index}`);
    known.set(origin.index, bytes);
    if (origin.index <= node.disk.baseIndex()) return;
    const segment = node.disk.segments().findLast(({ first }) => first <= origin.index);
    const row = origin.index - (segment?.first ?? 0);
    if (segment === undefined || !sameBytes(digestAt(segment.hashes, row), origin.hash))
      broken(name, `node ${node.id} has no entry ${origin.index} for its configuration`);
    const command = {
      client: (segment.entries.clients[row] ?? 0) as ClientId,
      payload: payloadAt(segment.entries, row),
    };
    const before = membership.at(origin.index).configuration;
    const next = nextConfiguration(members.checks, before, command, origin.index as LogIndex);
    if (!next.ok) broken(name, `the change at ${origin.index} is invalid: ${next.reason}`);
    if (keyOf(encodeConfiguration(next.value)) !== keyOf(encodeConfiguration(configuration)))
      broken(name, `node ${node.id} has not computed the configuration of entry ${origin.index} from the one before`);
  }

  return {
    name,
    onStep: (world, node, actor, mail) => {
      if (actor === "log" && mail.kind === "drained") check(world, node);
    },
    onBoot: check,
  };
}

/** Who knows only the genesis can verify the newest configuration of each node by the proofs that this node keeps. */
export function proofsKept(): Invariant {
  const name = "ProofsKept";
  return {
    name,
    atEnd: ({ members, nodes }) => {
      for (const { id, disk } of nodes) {
        let known: InForce = members;
        for (const proof of disk.proofs()) {
          const next = followProof(members.hash, members.checks, known, proof);
          if (!next.ok) broken(name, `a proof of node ${id} does not hold: ${next.reason}`);
          known = next.value;
        }
        if (!sameBytes(known.origin.hash, disk.kept().origin.hash))
          broken(name, `node ${id} cannot prove its configuration`);
      }
    },
  };
}

/** Votes are signed by validators of their configuration, once its beginning is on the disk. */
export function votesAtHome(): Invariant {
  const name = "VotesAtHome, SwitchIsDurable";
  return {
    name,
    onSign: ({ membership }, node, body, id) => {
      if (!isOfConfiguration(body.$case)) return;
      const members = membership.of(id);
      const { origin } = node.disk.kept();
      if (members === undefined || members.origin.index > origin.index)
        broken(name, `node ${node.id} signs a ${body.$case} for a configuration that is not on its disk`);
      if (!members.validators.has(node.id))
        broken(name, `node ${node.id} signs a ${body.$case} for a configuration without it`);
    },
  };
}
