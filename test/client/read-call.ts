/** Reads one written call of a module's source. For many calls, check the module once: contracts/encode-call.ts. */

import { encodeCall } from "../../client/contracts/encode-call.ts";
import { checkSource } from "../../client/contracts/known-modules.ts";
import type { Source } from "../../hopper/tools/load-modules.ts";
import type { CallCommand } from "../../state-machine/typed-call.ts";
import type { Checked } from "../../wire/types.ts";

/** Imports are found among `others`, next to the module, and among the standard modules. A reason says where the mistake is. */
export function readCall(
  source: Source,
  others: readonly Source[],
  command: string,
  gas: number,
): Checked<CallCommand> {
  const module = checkSource(source, others);
  return module.ok ? encodeCall({ module: module.value.path, command, gas }, () => module.value) : module;
}
