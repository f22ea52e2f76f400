import type { AppendEntries, NodeId } from "../../../wire/types.ts";
import type { Envelope, Said, Tricks } from "../../sim/adversary.ts";
import { keyOf } from "../../sim/world.ts";
import { type Behaviour, must, type Stage, tellProven } from "../behaviour.ts";
import { commandOf, endHashOf, entryOf } from "../craft.ts";
import { baseOf, lonelyChange, outdatedCommand } from "../craft-changes.ts";
import { forkedLeader } from "../forked-leader.ts";

export const changing = {
  how: "simulator",
  nodes: [4, 7],
  weather: false,
  options: { changeEveryMs: 120, faultMs: 1_800 },
} as const;

/** Several changes of one configuration are under way. */
const oftenChanging = { ...changing.options, changeEveryMs: 40 };

const asIs = ({ to, frame }: Envelope): Said[] => [{ to, frame }];

/** The leaders' AEs with one more command behind their entries, where `more` returns one. */
function appendMore({ lair }: Stage, more: (value: AppendEntries) => Uint8Array | undefined): Tricks["rewrite"] {
  return (envelope) => {
    const { from, to, body } = envelope;
    if (body.$case !== "appendEntries" || body.value.entries.length === 0) return asIs(envelope);
    const command = more(body.value);
    if (command === undefined) return asIs(envelope);
    const { term, prevIndex, prevHash } = body.value;
    const entries = [...body.value.entries, entryOf(term, command)];
    const endHash = endHashOf(lair, prevIndex, prevHash, entries);
    return [{ to, frame: lair.sign(from, { $case: "appendEntries", value: { ...body.value, entries, endHash } }) }];
  };
}

export function endsInChange({ lair }: Stage, { entries }: AppendEntries): boolean {
  const last = entries.at(-1);
  return last !== undefined && baseOf(lair, last.command) !== undefined;
}

/** The changes that admins and standbys have signed, by the configuration that they change. */
function overheardChanges(stage: Stage): {
  readonly listen: Tricks["listen"];
  readonly of: (base: number) => Uint8Array[];
} {
  const known = new Map<number, Uint8Array[]>();
  const of = (base: number): Uint8Array[] => known.get(base) ?? [];
  return {
    of,
    listen: (_, __, frame) => {
      const base = baseOf(stage.lair, frame);
      if (base !== undefined && !of(base).some((one) => keyOf(one) === keyOf(frame)))
        known.set(base, [...of(base), frame]);
      return true;
    },
  };
}

/** The next flawed change for the configuration in force: one of each kind, in turn. */
function flawedChanges(stage: Stage): {
  readonly listen: Tricks["listen"];
  readonly next: (base: number) => Uint8Array | undefined;
} {
  const overheard = overheardChanges(stage);
  const step = { $case: "remove", value: { role: "client", id: 0 } } as const;
  let request = 0;
  return {
    listen: overheard.listen,
    next: (base) => {
      switch (++request % 3) {
        case 0:
          stage.tell("too few approvals");
          return lonelyChange(stage, request, step, base, false);
        case 1:
          stage.tell("one approval twice");
          return lonelyChange(stage, request, step, base, true);
        default: {
          const old = overheard.of(0).at(-1);
          if (base === 0 || old === undefined) return undefined;
          stage.tell("another base");
          return old;
        }
      }
    },
  };
}

export const changes: readonly Behaviour[] = [
  {
    ...changing,
    id: "B34",
    family: "clients",
    options: oftenChanging,
    name: "commands under a client's old key after its rotation or removal, and under a new key before its index, also in a leader's entries",
    mustObserve: "refused by the keys in force at that index: none is applied (NoForgery), and the leader is replaced",
    somewhere: ["an old key", "a key before its time"],
    lie: (stage) => {
      const { lair, liars } = stage;
      let request = 0;
      const next = (node: NodeId): ReturnType<typeof outdatedCommand> => {
        const core = lair.actors(node)?.consensus.core;
        return core === undefined ? undefined : outdatedCommand(stage, core.configuration, ++request);
      };
      const rewrite = appendMore(stage, (value) =>
        endsInChange(stage, value) ? undefined : next(value.leader)?.command,
      );
      return {
        ...(rewrite === undefined ? {} : { rewrite }),
        tick: (node) => {
          // A future key may be in force by the time that a client's frame arrives: only entries use it.
          const hasOldKey = lair
            .actors(node)
            ?.consensus.core.configuration.retired.some(({ role }) => role === "client");
          const made = node === liars[0] && lair.choose.chance(0.1) && hasOldKey ? next(node) : undefined;
          if (made !== undefined) for (const to of lair.everyone) lair.sendAsClient(made.client, to, made.command);
        },
      };
    },
    observe: () => undefined,
  },
  {
    ...changing,
    id: "A17",
    family: "leaders",
    name: "a leader puts an entry after a change of the members that is not committed",
    mustObserve: "nobody acknowledges it, and honest nodes keep evidence",
    holdsClient: true,
    somewhere: ["an entry after a change", "proven"],
    lie: (stage) => {
      let request = 0;
      const rewrite = appendMore(stage, (value) => {
        if (!endsInChange(stage, value)) return undefined;
        stage.tell("an entry after a change");
        return commandOf(stage.lair, stage.client, ++request, `CreateAccount behind${request}`);
      });
      return rewrite === undefined ? {} : { rewrite };
    },
    observe: tellProven,
  },
  {
    ...changing,
    id: "A19",
    family: "leaders",
    options: oftenChanging,
    name: "a leader sends two valid changes for one index, each to half of the nodes",
    mustObserve: "at most one takes effect (OneSuccessor), and honest nodes keep evidence",
    somewhere: ["two changes", "proven"],
    lie: (stage) => {
      const { lair, honest, tell } = stage;
      const { listen, of } = overheardChanges(stage);
      const fork = forkedLeader(
        stage,
        (to) => honest.indexOf(to) % 2 === 1,
        (entries) => {
          const last = entries.at(-1);
          const base = last === undefined ? undefined : baseOf(lair, last.command);
          const other = of(base ?? -1).find((one) => last !== undefined && keyOf(one) !== keyOf(last.command));
          if (last === undefined || other === undefined) return entries;
          tell("two changes");
          return [...entries.slice(0, -1), entryOf(last.term, other)];
        },
      );
      return { ...(listen === undefined ? {} : { listen }), rewrite: fork.rewrite };
    },
    observe: tellProven,
  },
  {
    ...changing,
    id: "A20",
    options: oftenChanging,
    family: "leaders",
    name: "a leader with an admin's key appends changes with too few approvals, with one approval twice, and for another base",
    mustObserve: "none takes effect, and honest nodes keep evidence",
    holdsAdmin: true,
    somewhere: ["too few approvals", "one approval twice", "another base", "proven"],
    lie: (stage) => {
      const { lair } = stage;
      const { listen, next } = flawedChanges(stage);
      const rewrite = appendMore(stage, (value) =>
        endsInChange(stage, value)
          ? undefined
          : next(lair.actors(value.leader)?.consensus.core.configuration.index ?? 0),
      );
      return { ...(listen === undefined ? {} : { listen }), ...(rewrite === undefined ? {} : { rewrite }) };
    },
    observe: (sight) => {
      const { clients } = sight.world.membership.newest().configuration;
      must(
        clients.some(({ id }) => id === 0),
        "a change with too few approvals took effect",
      );
      tellProven(sight);
    },
  },
];
