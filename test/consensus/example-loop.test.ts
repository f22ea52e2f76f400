/** The loop that docs/internals/consensus.md points to runs a cluster of one. */
import test from "ava";
import type { Event, Outgoing } from "../../consensus/protocol.ts";
import type { NodeId } from "../../wire/types.ts";
import { commands, config, none, signature, validatorsOf } from "./bench.ts";
import { run } from "./example-loop.ts";

test("the loop lets a cluster of one elect itself, and commit a command", async (t) => {
  const self = 0 as NodeId;
  const queue: Event[] = [{ kind: "commands", entries: commands([1]) }];
  const synced: string[] = [];
  let applied = 0;

  async function* events(): AsyncGenerator<Event> {
    for (let ticks = 0; applied === 0 && ticks < 100; ticks++) {
      yield* queue.splice(0);
      yield { kind: "tick" };
    }
  }

  /** With one validator, each of its votes is a quorum. */
  function send(message: Outgoing): void {
    if (message.kind !== "body" || message.to === "others") return;
    const { $case, value } = message.body;
    const endorsements = [{ node: self, signature }];
    if ($case === "timeout") queue.push({ kind: "timeout", value, signature });
    else if ($case === "requestVoteResponse") queue.push({ kind: "requestVoteResponse", value, signature });
    else if ($case === "appendEntriesResponse")
      queue.push({ kind: "replicated", certificate: { ...value, endorsements } });
    else if ($case === "commitVote") queue.push({ kind: "committed", certificate: { ...value, endorsements } });
  }

  await run(
    config,
    { ...none, ...validatorsOf(self) },
    {
      events: events(),
      send,
      save: async (write) => void synced.push(...Object.keys(write)),
      carryOut: (effect) => {
        if (effect.kind === "apply") applied += effect.segments.reduce((sum, { entries }) => sum + entries.count, 0);
      },
    },
  );
  t.is(applied, 1);
  t.deepEqual([...new Set(synced)], ["term", "termProof", "vote", "append", "acknowledged", "lock", "commit"]);
});
