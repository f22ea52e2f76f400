/**
 * Limits on the memory of a node's threads. V8 lets the young objects of each thread grow to 48 MB by default. With 12 MB, a node takes
 * 100 MB less under a flood of large answers, and needs no more processor time.
 */
export const threadMemory = { maxYoungGenerationSizeMb: 12, stackSizeMb: 16 } as const;

/** Objects on a thread of many nodes live until all of them have had their turn, so they need more room to die young. */
const sharedYoungMbMax = 96;

/** The limits of a thread that runs the actors of so many nodes. */
export function memoryOfThread(nodes: number): Record<keyof typeof threadMemory, number> {
  const maxYoungGenerationSizeMb = Math.min(sharedYoungMbMax, nodes * threadMemory.maxYoungGenerationSizeMb);
  return { ...threadMemory, maxYoungGenerationSizeMb };
}

/**
 * The stack of a first thread that applies entries, in KiB. Rules 1 and 2 accept types that are nested too deeply for Node's 984 KiB
 * (hopper/core/budget.ts). Linux and macOS give a process 8 MiB.
 */
export const firstStackKb = 7600;
