/** Nodes that stay away for good after the faults: the others must still be able to go on. */
import { faultyMax } from "../../wire/quorum.ts";
import type { NodeId } from "../../wire/types.ts";
import type { Membership } from "./membership.ts";
import { type Random, shuffled } from "./random.ts";
import type { SimNode } from "./sim-node.ts";

type Around = {
  readonly membership: Membership;
  readonly honest: readonly SimNode[];
  readonly liars: ReadonlySet<NodeId>;
  readonly choose: Random;
  /** Only removed nodes have the certificate of the newest change. */
  readonly onlyRemovedKnow: () => void;
};

/**
 * Draws up to f validators of the newest configuration, and all former members. The certificate of the newest change must not be
 * lost: if only former members have it, one of them stays.
 */
export function drawExiles(around: Around): ReadonlySet<SimNode> {
  const { membership, honest, liars, choose } = around;
  const { validators, origin } = membership.newest();
  const present = honest.filter(({ id }) => validators.has(id));
  const lying = [...liars].filter((id) => validators.has(id)).length;
  const spare = faultyMax(validators.size) - lying;
  const count = spare > 0 ? choose.between(0, spare) : 0;
  const exiled = new Set(shuffled(choose, present).slice(0, count));
  if (present.length === honest.length) return exiled;
  const knowing = honest.filter((node) => !exiled.has(node) && reached(node) >= origin.index);
  if (knowing.length === 0) return new Set();
  const isKnown = knowing.some((node) => present.includes(node));
  if (!isKnown) around.onlyRemovedKnow();
  const kept = isKnown ? undefined : choose.pick(knowing);
  return new Set([...exiled, ...honest.filter((node) => node !== kept && !present.includes(node))]);
}

/** Where the newest configuration begins whose certificate this node has. */
function reached({ disk, actors }: SimNode): number {
  return actors?.consensus.core.successor?.origin.index ?? disk.durable().origin.index;
}
