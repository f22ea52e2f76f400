/** Contracts see the time that the validators' clocks agree on. Faulty clocks cannot move it beyond the honest ones. */
import test from "ava";
import { rules3, rules4 } from "../../hopper/ir/rules.ts";
import { timeMax } from "../../state-machine/entry-times.ts";
import { clientIdOf } from "../../wire/commanders.ts";
import { faultyMax } from "../../wire/quorum.ts";
import type { NodeId } from "../../wire/types.ts";
import fc from "../properties.ts";
import { withValidators } from "./with-validators.ts";

const source = "module watch\n\ncommand time () = now\n";

const shows = (time: number) => ({ kind: "clock", time }) as const;
const asked = { kind: "call", module: "watch", command: "time", args: [], gasLimit: 1000, expect: [] } as const;

test("now is the time that f+1 clocks have reached; clocks never go back; only validators report clocks, and send no other commands", (t) => {
  const { stateMachine, step, speak } = withValidators(4);
  t.is(stateMachine.clockShown(0), undefined, "nobody asks");
  t.true(step(1, { kind: "publish", path: "watch", source }).ok);
  t.is(stateMachine.clockShown(0), 0);
  const time = () => / for \d+ gas$/[Symbol.replace](step(1, asked).text, "");
  const start = time();
  t.deepEqual(speak(0, shows(1_700_000_000_000)).diff, [{ key: "clock[0]", before: null, after: "1700000000000" }]);
  t.is(stateMachine.clockShown(0), 1_700_000_000_000);
  t.is(time(), start, "one clock alone may be a liar's");
  speak(1, shows(1_600_000_000_000));
  const agreed = time();
  t.not(agreed, start);
  speak(2, shows(1_500_000_000_000));
  t.is(time(), agreed);
  t.is(speak(0, shows(1_650_000_000_000)).text, "Error: this clock has shown as late a time before");
  t.deepEqual(speak(1, shows(1_600_000_000_001)).diff, [
    { key: "clock[1]", before: "1600000000000", after: "1600000000001" },
  ]);
  t.not(time(), agreed);
  t.is(step(1, shows(1)).text, "Error: only validators say what clocks show and what the state is");
  t.regex(step(clientIdOf(0 as NodeId), asked).text, /^Error: a validator's command says what its clock shows or/);
});

test("with at most f faulty clocks, now stays between the honest ones and never goes back", async (t) => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 10 }),
      fc.array(fc.record({ lie: fc.nat(1_000_000), who: fc.nat(100), step: fc.nat(50) }), { maxLength: 60 }),
      (nodes, sayings) => {
        const { step, speak } = withValidators(nodes);
        step(1, {
          kind: "publish",
          path: "watch",
          source: "module watch\n\ncommand time () = now == now\ncommand after (t : Time) = t <= now\n",
        });
        const faulty = faultyMax(nodes);
        const honest = new Map<number, number>();
        let clock = 1_000;
        const notBefore = (time: number): boolean => {
          const args = [String.fromCharCode(0x1a, ...[24, 16, 8, 0].map((bits) => (time >>> bits) & 255))];
          const canonical = time < 65_536 ? [String.fromCharCode(0x19, time >>> 8, time & 255)] : args;
          return step(1, { ...asked, command: "after", args: canonical }).text.startsWith("true");
        };
        let reached = 0;
        for (const { lie, who, step: by } of sayings) {
          clock += by;
          const node = who % nodes;
          if (node < faulty) speak(node, shows(lie + 256));
          else if (speak(node, shows(clock)).ok) honest.set(node, clock);
          if (honest.size <= faulty) continue;
          const times = [...honest.values()].sort((a, b) => a - b);
          const latest = times.at(-1) ?? 0;
          t.false(notBefore(latest + 1), "ahead of every honest clock");
          if (honest.size === nodes - faulty) t.true(notBefore(times[0] ?? 0), "behind all honest clocks");
          t.true(reached === 0 || notBefore(reached), "it went back");
          if (notBefore(times[0] ?? 0)) reached = Math.max(reached, times[0] ?? 0);
        }
      },
    ),
    { numRuns: 60 },
  );
});

test("rules before 4 know no roots, and from rules 4 on `now` faults instead of showing 1970", (t) => {
  const { stateMachine, step, speak } = withValidators(4);
  const report = (time: number, index: number) => ({ ...shows(time), applied: { index, root: "r".repeat(32) } });
  stateMachine.changeRules(rules3);
  step(1, { kind: "publish", path: "watch", source });
  t.is(speak(0, report(5, 1)).text, "Error: not a command for contracts in its canonical form");
  t.true(step(1, asked).ok);
  stateMachine.changeRules(rules4);
  t.regex(step(1, asked).text, /^Fault TimeUnknown/);
  t.is(speak(0, report(5, 5)).text, "Error: entry 5 is still to come");
  t.regex(speak(0, report(timeMax + 1, 4)).text, /after the year 9999/);
  t.deepEqual([speak(0, report(timeMax, 4)).text, speak(1, report(7_000, 6)).text], ["Clock read", "Clock read"]);
  t.is(speak(2, report(6_000, 7)).text, "Clock read; entries up to 4 were committed by 7000, as entries 7, 8, 9 show");
  t.true(step(1, asked).ok);
});
