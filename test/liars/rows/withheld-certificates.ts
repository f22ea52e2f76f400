/** Leaders that abuse votes through the leader: A26-A28. */
import { passedCertificateIn } from "../../../wire/certificate.ts";
import type { NodeId } from "../../../wire/types.ts";
import type { Tricks } from "../../sim/adversary.ts";
import { allSizes, type Behaviour, mustTell, type Stage } from "../behaviour.ts";
import { timeoutMs, waitsAtMost } from "./leaders.ts";

const throughLeader = {
  how: "simulator",
  family: "leaders",
  nodes: allSizes,
  weather: false,
  options: { throughLeader: "all" },
} as const;

function withholdFrom({ tell }: Stage, victims: readonly NodeId[]): Tricks {
  return {
    rewrite: ({ to, frame, body }) => {
      if (body.$case !== "syncResponse" || !victims.includes(to)) return [{ to, frame }];
      tell("withheld");
      return [];
    },
  };
}

export const withheldCertificates: readonly Behaviour[] = [
  {
    ...throughLeader,
    id: "A26",
    name: "a leader collects the votes, and withholds the certificates from f followers",
    mustObserve: "commands commit without delay, and those followers get the certificates from other nodes",
    lie: (stage) => withholdFrom(stage, stage.honest.slice(0, stage.lair.faulty)),
    observe: (sight) => {
      mustTell(sight, "withheld");
      waitsAtMost(sight, timeoutMs);
    },
  },
  {
    ...throughLeader,
    id: "A27",
    name: "a leader collects the votes, and withholds the certificates from all followers",
    mustObserve: "followers repeat their votes to all or replace the leader, so commands commit within two timeouts",
    lie: (stage) => withholdFrom(stage, stage.honest),
    observe: (sight) => {
      mustTell(sight, "withheld");
      waitsAtMost(sight, 2 * timeoutMs);
    },
  },
  {
    ...throughLeader,
    id: "A28",
    name: "a leader passes each replication certificate on as a commit certificate",
    mustObserve: "refused by the signature check: nothing commits without Q commit votes",
    lie: ({ lair, tell }) => ({
      rewrite: ({ from, to, frame, body }) => {
        const passed = passedCertificateIn(body);
        if (body.$case !== "syncResponse" || passed?.$case !== "replication") return [{ to, frame }];
        tell("renamed");
        const value = { ...body.value, end: { $case: "commit", value: passed.value } } as const;
        return [{ to, frame: lair.sign(from, { ...body, value }) }];
      },
    }),
    observe: (sight) => mustTell(sight, "renamed"),
  },
];
