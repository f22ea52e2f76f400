/** Liars that abuse pings: A29. The simulator's random schedules have the same liars, next to broken links. */
import { drawPlot, startTwoFaced } from "../../sim/two-faced.ts";
import { allOfThem, allSizes, type Behaviour } from "../behaviour.ts";
import { mustRefuse } from "../refusals.ts";

export const twoFacedRows: readonly Behaviour[] = [
  {
    how: "simulator",
    id: "A29",
    family: "forgers",
    name: "two-faced liars that flood and replay pings, and forge them: false proofs, another receiver, another sender",
    mustObserve: "each forgery is refused, and no term begins by one (BackedByVotes); commands commit",
    nodes: allSizes,
    liars: allOfThem,
    options: { faultMs: 5_000 },
    lie: ({ lair }) =>
      startTwoFaced(lair, { ...drawPlot(lair), abuse: { forges: true, floods: true, replays: "any" } }),
    observe: (sight) => {
      mustRefuse(sight, "a ping to another node");
      mustRefuse(sight, "signer is not the sender named in the body");
      mustRefuse(sight, "proof of another term");
      mustRefuse(sight, "certificate without a quorum");
      mustRefuse(sight, "invalid signature");
    },
  },
];
