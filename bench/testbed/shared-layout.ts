/** Chooses a layout of threads on behalf of nodes, where their own choices would distort a benchmark. */
import { chooseLayout } from "../../cluster/node/choose-layout.ts";
import type { Layout } from "../../config/layouts.ts";
import { usableBytes, usableProcessors } from "../../config/processors.ts";

/** The layout of so many nodes that share this machine. */
export function sharedLayout(nodes: number, syncMs = 0, processors: number = usableProcessors()): Layout {
  return chooseLayout({
    processors,
    memoryBytes: usableBytes(),
    nodes,
    syncMs: () => syncMs,
    longCommands: () => false,
  }).layout;
}
