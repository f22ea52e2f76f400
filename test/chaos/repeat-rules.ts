/** Broken rules about repeated commands. */
import type { Mutant } from "../mutants/mutant.ts";

export const repeatRules: readonly Mutant[] = [
  {
    name: "repeats-taken",
    breaks: "leaders take a command again that is committed",
    file: "consensus/pacing/command-pool.ts",
    find: 'if (standingOf(client.committed, request) !== "fresh" || !mayEnter(id)) {',
    replace: "if (request < 0) {",
  },
  {
    name: "repeats-applied",
    breaks: "a command that is in the log twice takes effect twice",
    file: "actors/applier/apply-segment.ts",
    find: '      case "repeat":\n        tally(state.counters, "repeats");\n        queueResultAgain(client.results, request, digestAt(entries.leaves, row), unaskedBytesMax);\n        break;',
    replace:
      '      case "repeat":\n        state.io.machine.apply(payloadAt(entries, row), id, index);\n        queueResultAgain(client.results, request, digestAt(entries.leaves, row));\n        break;',
  },
];
