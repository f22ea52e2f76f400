/** Finds out whether a change is in force that has retired the key with which the command asked the nodes. */
import { setTimeout as pause } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { readKeyFile } from "../../../config/files/key-file.ts";
import { checksFor } from "../../../pools/change-checks.ts";
import type { Change } from "../../../wire/change.ts";
import type { InForce } from "../../../wire/configuration.ts";
import { type Configuration, textOfBytes } from "../../../wire/types.ts";
import type { Context } from "../../context.ts";
import { keysIn, type Opened, timeoutScaleOf, withOperator } from "./open-operator.ts";
import { checkSteps } from "./steps.ts";

const retryMs = 250;
/** Longer than a node takes to start again with a small ledger. */
const restartMsMax = 30_000;

/** Asks with the other keys in the folder; undefined if the change leaves none. Rejects with one line if it cannot tell before `signal`. */
export async function confirmChange(
  context: Context,
  { folders, survey }: Opened,
  change: Change,
  signal: AbortSignal,
): Promise<InForce | undefined> {
  const steps = change.steps.flatMap(({ step }) => step ?? []);
  const expected = checkSteps(checksFor(folders.clusterId), survey.inForce.configuration, steps);
  if (!expected.ok) throw new Error(expected.reason);
  const keys = keysOf(expected.value);
  const isLeft =
    (folders.outside !== undefined && keys.has(textOfBytes(folders.outside.publicKey))) ||
    keysIn(folders).some(({ key, passphraseCommand }) => {
      const pair = readKeyFile(key, passphraseCommand);
      return pair.ok && keys.has(textOfBytes(pair.value.publicKey));
    });
  if (!isLeft) return undefined;
  const ask = () => withOperator(context, folders, async (opened) => opened.survey.inForce);
  let found = await ask();
  // The only node may be starting again with its new key.
  const end = performance.now() + restartMsMax * timeoutScaleOf(folders);
  while (!found.ok && !signal.aborted && performance.now() < end) found = await pause(retryMs).then(ask);
  if (!found.ok) throw new Error(found.reason);
  if (!isDeepStrictEqual(keysOf(found.value.configuration), keys))
    throw new Error("the keys in force are not the expected ones");
  return found.value;
}

function keysOf({ validators, standbys, clients, admins }: Configuration): ReadonlySet<string> {
  return new Set([...validators, ...standbys, ...clients, ...admins].map(({ publicKey }) => textOfBytes(publicKey)));
}
