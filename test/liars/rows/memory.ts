/** Nodes that forget, go back, stay behind, hold back or repeat the past: B16, B19, B21, B28-B32, B49, B52, A12. */
import type { LogIndex, NodeId, Term } from "../../../wire/types.ts";
import type { Envelope, Said, Tricks } from "../../sim/adversary.ts";
import { allOfThem, allSizes, aPair, type Behaviour, must, mustTell, type Stage } from "../behaviour.ts";
import { madeUpHash, pingAll, tellAll } from "../craft.ts";
import { ghostLeader } from "../ghost-leader.ts";
import { heldEntries } from "./leaders.ts";

const asIs = ({ to, frame }: Envelope): Said[] => [{ to, frame }];

/** Of a twin's two copies one is heard and hears; `second` tells whether it is copy 1's turn. */
function oneOfTwo(stage: Stage, second: () => boolean, listens: (copy: number) => boolean): Tricks {
  const { liars } = stage;
  const speaks = ({ node, copy }: { node: NodeId; copy: number }): boolean =>
    !liars.includes(node) || (copy === 1) === second();
  return {
    passes: (from, to) => speaks(from) && (!liars.includes(to.node) || listens(to.copy)),
  };
}

const remembering = { how: "simulator", family: "memory", nodes: allSizes } as const;

export const memory: readonly Behaviour[] = [
  {
    ...remembering,
    id: "B16",
    name: "a replaced leader continues to append with its old certificate and votes",
    mustObserve: "ignored: nothing is applied, and no honest node acknowledges it (TermMonotone)",
    holdsClient: true,
    lie: (stage) => {
      const { lair, tell } = stage;
      const forge = heldEntries(stage);
      return ghostLeader(stage, (reins) => {
        let deposedMs: number | undefined;
        const late = (): void => {
          if (lair.now() > 2_400) return;
          if (!reins.rules()) deposedMs ??= lair.now();
          // By then every honest node has heard of the new term.
          if (deposedMs !== undefined && lair.now() > deposedMs + 400) {
            tell("went on as leader");
            const blank = { term: reins.term, command: new Uint8Array(0) };
            reins.append(reins, forge([blank], reins.index, reins.term));
          }
          lair.later(50, late);
        };
        // It orders nothing while it rules, and so is deposed.
        reins.append(reins, []);
        lair.later(200, late);
      });
    },
    observe: (sight) => {
      mustTell(sight, "went on as leader");
      const late = [...sight.story.applied.keys()].filter((text) => text.includes("forged"));
      must(late.length === 0, `${late[0]} of a deposed leader was applied`);
    },
  },
  {
    ...remembering,
    id: "B19",
    name: "acknowledgements and commit votes for everything, without storing it, then crashes",
    mustObserve: "committed entries are on the disks of f+1 honest nodes (CommittedIsDurable)",
    liars: allOfThem,
    options: { crashEveryMs: 500 },
    lie: (stage) => {
      const { lair, liars, tell } = stage;
      return {
        overhear: ({ from, body }) => {
          if (body.$case !== "appendEntries" || body.value.entries.length === 0) return;
          const { term, prevIndex, entries, endHash } = body.value;
          const index = (prevIndex + entries.length) as LogIndex;
          for (const node of liars) {
            if (node === from) continue;
            tellAll(stage, node, { $case: "appendEntriesResponse", value: { term, node, index, hash: endHash } });
            tellAll(stage, node, { $case: "commitVote", value: { term, node, index, hash: endHash } });
          }
          tell("acknowledged at once");
          if (lair.choose.chance(0.1)) {
            const node = lair.choose.pick(liars);
            lair.crash(node);
            lair.later(150, () => lair.restart(node));
          }
        },
      };
    },
    observe: (sight) => mustTell(sight, "acknowledged at once"),
  },
  {
    ...remembering,
    id: "B21",
    name: "liars send no votes, acknowledgements or timeouts",
    mustObserve: "progress with n-f nodes",
    liars: allOfThem,
    lie: ({ tell }) => ({
      rewrite: (envelope) => {
        if (!/Response$|^commitVote$|^timeout$|^nack$/.test(envelope.body.$case)) return asIs(envelope);
        tell("held back a vote");
        return [];
      },
    }),
    observe: (sight) => mustTell(sight, "held back a vote", 10),
  },
  {
    ...remembering,
    id: "B28",
    name: "a liar records and repeats all messages, also of honest nodes and old terms",
    mustObserve: "no state changes, and no election",
    options: { crashEveryMs: 900 },
    lie: (stage) => {
      const { lair, liar, honest, liars, tell } = stage;
      const past: Uint8Array[] = [];
      const again = (): void => {
        for (let count = 0; count < 20 && past.length > 0; count++) {
          const frame = past[lair.choose.between(0, past.length - 1)];
          if (frame !== undefined) for (const to of honest) lair.send(liar, to, frame);
          tell("sent the past again");
        }
        if (lair.now() < 6_000) lair.later(60, again);
      };
      lair.later(400, again);
      return {
        overhear: ({ from, frame }) => {
          if (!liars.includes(from) && past.length < 5_000) past.push(frame);
        },
      };
    },
    observe: (sight) => mustTell(sight, "sent the past again", 100),
  },
  {
    ...remembering,
    id: "B29",
    name: "floods of votes for future terms and indices",
    mustObserve: "buffers stay within their limits (Bounded); the cluster continues to work",
    weather: false,
    liars: aPair,
    lie: (stage) => {
      const { lair, liars, honest, tell } = stage;
      let far = 1;
      const flood = (): void => {
        for (const node of liars) {
          for (let count = 0; count < 6; count++) {
            far++;
            const point = {
              term: (1 + (far % 50)) as Term,
              node,
              index: (100 + far) as LogIndex,
              hash: madeUpHash(lair, far),
            };
            tellAll(stage, node, { $case: "appendEntriesResponse", value: point }, honest);
            tellAll(stage, node, { $case: "commitVote", value: point }, honest);
            tellAll(stage, node, { $case: "timeout", value: { term: (5 + far) as Term, node } }, honest);
            pingAll(stage, node, (5 + far) as Term, honest);
          }
        }
        tell("flooded the future");
        if (lair.now() < 1_500) lair.later(15, flood);
      };
      lair.later(200, flood);
      return {};
    },
    observe: (sight) => {
      mustTell(sight, "flooded the future", 50);
      must(sight.story.highestTerm() <= 8, `terms have run away to ${sight.story.highestTerm()}`);
    },
  },
  {
    ...remembering,
    id: "B30",
    name: "amnesia: nodes continue with their key and an empty disk",
    mustObserve: "safety holds with f of them",
    liars: allOfThem,
    twins: true,
    lie: (stage) => {
      const { lair, tell } = stage;
      const second = (): boolean => lair.now() > 1_000;
      lair.later(1_000, () => tell("forgot everything"));
      return oneOfTwo(stage, second, (copy) => (copy === 1) === second());
    },
    observe: (sight) => mustTell(sight, "forgot everything"),
  },
  {
    ...remembering,
    id: "B31",
    name: "rollback: nodes continue from an old backup of their disk",
    mustObserve:
      "safety holds with f of them, though here they continue; a real node stops when peers show it its own later signatures (and does not start without its store)",
    liars: allOfThem,
    twins: true,
    somewhere: ["would stop"],
    lie: (stage) => {
      const { lair, tell } = stage;
      const second = (): boolean => lair.now() > 1_500;
      lair.later(1_500, () => tell("went back to an old backup"));
      // The copy listens for a while, then stays as it is until its turn comes.
      return {
        ...oneOfTwo(stage, second, (copy) => (copy === 0 ? !second() : second() || lair.now() < 700)),
        forgotten: () => {
          if (second()) tell("would stop");
        },
      };
    },
    observe: (sight) => mustTell(sight, "went back to an old backup"),
  },
  {
    ...remembering,
    id: "B32",
    name: "clocks that jump, stop, drift and run at different rates",
    mustObserve: "safety needs no clocks; the cluster works once they are regular",
    options: { drift: 1, jumpEveryMs: 300, pauseEveryMs: 500, pauseMs: 400 },
    lie: (stage) => ({
      tick: () => stage.tell("ticked"),
    }),
    observe: (sight) => mustTell(sight, "ticked"),
  },
  {
    ...remembering,
    id: "A12",
    name: "leaders that leave half-replicated entries, crashes before a vote is on the disk",
    mustObserve: "no committed entry is lost; one vote in each term, across crashes (OneVotePerTerm)",
    liars: aPair,
    options: {
      crashEveryMs: 250,
      crashAtPoint: 0.8,
      cutEveryMs: 400,
      cuts: ["leader", "halves"],
      allDownEveryMs: 1_500,
    },
    lie: ({ lair, tell }) => ({
      // As leaders they serve some and not others, differently each time.
      rewrite: (envelope) => {
        if (envelope.body.$case !== "appendEntries" || lair.choose.chance(0.5)) return asIs(envelope);
        tell("served some");
        return [];
      },
    }),
    somewhere: ["served some"],
    observe: () => undefined,
  },
];
