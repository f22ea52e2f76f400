/** The options that all of Juno's threads start with. */
import { threadMemory } from "./thread-memory.ts";

/** A thread inherits the flags of its process, but cannot load a file under `--input-type`, and refuses most flags that it is given. */
export const threadOptions: { readonly resourceLimits: typeof threadMemory; readonly execArgv?: string[] } = {
  resourceLimits: threadMemory,
  ...(process.execArgv.some((flag) => flag.startsWith("--input-type")) && { execArgv: [] }),
};
