/** Liars that misuse parts: as followers they withhold, corrupt, replay and flood them, and as leaders they cut batches wrongly. */
import { splitHints, withHints } from "../../wire/hints.ts";
import { holdersIn, partsNeeded, provePieces } from "../../wire/parts.ts";
import type { LogIndex, NodeId, Part, Term } from "../../wire/types.ts";
import type { Envelope, PeerLair, Said } from "./adversary.ts";
import type { Random } from "./random.ts";

export const followerLies = ["none", "withholds", "corrupts", "replays", "floods"] as const;
export const leaderLies = ["none", "misfits", "one victim"] as const;

export type PartAbuse = {
  readonly asFollower: (typeof followerLies)[number];
  readonly asLeader: (typeof leaderLies)[number];
};

export function drawPartAbuse(choose: Random): PartAbuse {
  return { asFollower: choose.pick(followerLies), asLeader: choose.pick(leaderLies) };
}

/** Made-up batches for each true part. */
const floodCount = 8;
const rememberedMax = 16;

/** Returns the function that replaces each part which a liar's honest actors send. */
export function abuseParts(
  lair: PeerLair,
  { asFollower, asLeader }: PartAbuse,
): (sent: Envelope, part: Part) => Said[] {
  const remembered: Uint8Array[] = [];
  return (sent, part) => {
    const { from, to, frame } = sent;
    if (part.leader === from) {
      if (asLeader === "none") return [sent];
      if (asLeader === "misfits") return [{ to, frame: madeUp(lair, part, to) }];
      // Each of them makes the victim send a part to every other follower.
      const victim = holdersOf(lair, part).find((node) => !lair.cast.liars.includes(node));
      return to === victim ? [sent, ...flood(lair, part, to)] : [];
    }
    switch (asFollower) {
      case "none":
        return [sent];
      case "withholds":
        return [];
      case "corrupts":
        // The receiver closes the connection, so it is not the liar's usual one.
        lair.sendAside(from, to, from, lair.sign(from, { $case: "timeout", value: { term: part.term, node: from } }));
        lair.sendAside(from, to, from, corrupted(lair.choose, frame));
        return [];
      case "replays":
        if (remembered.push(frame.slice()) > rememberedMax) remembered.shift();
        return [sent, sent, { to, frame: lair.choose.pick(remembered) }];
      default:
        return [sent, ...flood(lair, { ...part, term: (part.term + 1) as Term, leader: from }, to)];
    }
  };
}

function holdersOf({ members }: PeerLair, part: Part): NodeId[] {
  return holdersIn([...members.validators.keys()], part.holders);
}

function corrupted(choose: Random, frame: Uint8Array): Uint8Array {
  const { envelope, hints = new Uint8Array(3) } = splitHints(frame);
  const changed = hints.slice();
  const at = choose.between(0, changed.length - 1);
  changed[at] = (changed[at] ?? 0) ^ 1;
  return withHints(envelope, changed);
}

function flood(lair: PeerLair, part: Part, to: NodeId): Said[] {
  return Array.from({ length: floodCount }, (_, more) => {
    const lastIndex = (part.lastIndex + 1000 + more) as LogIndex;
    return { to, frame: madeUp(lair, { ...part, lastIndex }, to) };
  });
}

/** A holder's part with a valid signature and path. The pieces of all holders give no frame. */
function madeUp(lair: PeerLair, part: Part, holder: NodeId): Uint8Array {
  const { members } = lair;
  const holders = holdersOf(lair, part);
  const bytes = Math.ceil(part.frameBytes / partsNeeded(members.validators.size));
  const pieces = holders.map((node) => new Uint8Array(bytes).fill(node + part.lastIndex));
  const { root, parts } = provePieces(members.hash, pieces);
  const signed = lair.sign(part.leader, { $case: "part", value: { ...part, root } });
  return withHints(signed, parts[holders.indexOf(holder)] ?? new Uint8Array());
}
