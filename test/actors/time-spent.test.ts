/** The applier's reports to consensus: only when asked for, with its progress and the time of each client's commands. */
import test from "ava";
import { type Mail, receive, type StateMachine, start } from "../../actors/applier.ts";
import type { Post } from "../../actors/mailbox.ts";
import type { Segment } from "../../wire/entries.ts";
import type { LogIndex } from "../../wire/types.ts";
import { commands } from "../consensus/bench.ts";
import { echoMachine, idleIo } from "./echo-machine.ts";

/** An applier for which each command takes as many milliseconds as its client's id. */
function slowApplier(): (mail: Mail) => readonly Post[] {
  let now = 0;
  const echo = echoMachine();
  const apply: StateMachine["apply"] = (payload, client, index) => {
    now += client;
    return echo.apply(payload, client, index);
  };
  const machine = { ...echo, apply };
  const state = start({ checkpointEvery: 1_000_000 }, { ...idleIo, machine, now: () => now });
  return (mail) => receive(state, mail);
}

const segment = (first: number, client: number, requests: readonly number[]): Segment => ({
  first: first as LogIndex,
  entries: commands(requests, 1, client),
  hashes: new Uint8Array(requests.length * 32),
});

test("a report has the applied index, and the time of each client's commands since the last report", (t) => {
  const applier = slowApplier();
  t.deepEqual(applier({ kind: "apply", segments: [segment(1, 7, [1, 2]), segment(3, 8, [1])] }), []);
  const [report, ...answers] = applier({ kind: "apply", segments: [segment(4, 7, [3])], tell: true });
  const spent = [
    [7, 21_000],
    [8, 8000],
  ];
  t.deepEqual(report, { to: "consensus", mail: { kind: "applied", index: 4, spent } } as never);
  t.deepEqual(
    answers.map(({ mail }) => mail.kind === "results" && mail.clients),
    [[7, 8]],
    "nobody waits for what is applied later",
  );
  const [next] = applier({ kind: "apply", segments: [segment(5, 8, [2])], tell: true });
  t.deepEqual(next, { to: "consensus", mail: { kind: "applied", index: 5, spent: [[8, 8000]] } } as never);
  t.deepEqual(applier({ kind: "drained" }), []);
});

test("the replay at the start counts for no client", (t) => {
  const applier = slowApplier();
  applier({ kind: "replay", segments: [segment(1, 7, [1, 2, 3])] });
  const [report] = applier({ kind: "apply", segments: [segment(4, 8, [1])], tell: true });
  t.deepEqual(report, { to: "consensus", mail: { kind: "applied", index: 4, spent: [[8, 8000]] } } as never);
});
