/** What the faulty node of faulty-members.ts does, once the file exists that JUNO_FAULT_FILE names. */
import type { Mutant } from "../mutants/mutant.ts";

const isOn = 'process.getBuiltinModule("node:fs").existsSync(process.env.JUNO_FAULT_FILE)';

export const faultyRules: readonly Mutant[] = [
  {
    name: "one-huge-batch",
    breaks: "a leader proposes 8,000 copies of an expensive command in one AE",
    file: "consensus/lead.ts",
    find: "    const entries = gather(rows, config.allocate);",
    replace: `const dear = rows.find((row) => row.work > 40000);
      if (dear !== undefined && ${isOn}) while (rows.length < 8000) rows.push(dear);
      const entries = gather(rows, config.allocate);`,
  },
  {
    name: "old-entries-again",
    breaks: "a leader repeats its last committed entries in each AE",
    file: "consensus/lead.ts",
    find: "  const header: AppendHeader =",
    replace: `if (segment !== undefined && proof === undefined && ${isOn}) {
        ({ from: prevIndex, hash: prevHash } = state.tail.recent);
        const rowsOf = ({ entries }) => Array.from({ length: entries.count }, (_, row) => ({ entries, row }));
        segment = { entries: gather(atHand(state.tail, prevIndex).flatMap(rowsOf), state.config.allocate) };
        hints = undefined;
      }
      const header: AppendHeader =`,
  },
  {
    name: "filler-first",
    breaks: "a leader takes a command of client 0 every 10 s",
    file: "consensus/pacing/command-pool.ts",
    find: "    if (known !== undefined ||",
    replace: `const isLeftOut = id === 0 && tick < (pool.takenTick ?? 0) + 1000 && ${isOn};
      if (id === 0 && !isLeftOut) pool.takenTick = tick;
      if (isLeftOut || known !== undefined ||`,
  },
  {
    name: "forged-relays",
    breaks: "a follower relays wrongly signed commands in a client's name",
    file: "consensus/relay.ts",
    find: "  const { role, pool } = state;",
    replace: `const seen = state.tail.recent.parts[0]?.segment.entries;
      if (seen !== undefined && state.role.leader !== undefined && state.tick % 5 === 0 && ${isOn}) {
        const entries = { ...seen, data: seen.data.slice() };
        entries.data[entries.ends[0] - 10] ^= 1;
        return relayTo(state, state.role.leader, [Array(2000).fill({ entries, row: 0 })]);
      }
      const { role, pool } = state;`,
  },
];
