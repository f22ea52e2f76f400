/** Runs an application in other time zones and locales. Each needs a process of its own, since Node.js reads them at its start. */
import { spawnSync } from "node:child_process";
import { serialize } from "node:v8";
import type { ApplicationContext } from "../state-machine/application.ts";

/** A command, or without `context` a question. */
export type Call = { readonly place: string; readonly bytes: Uint8Array; readonly context?: ApplicationContext };

const usual = { TZ: "UTC", LC_ALL: "en_US.UTF-8" } as const;
/** Zones on both sides of UTC with odd minutes; Turkish has its own case rules, and Danish its own order of ASCII. */
const others = [
  ["time zone", "TZ", "America/St_Johns"],
  ["time zone", "TZ", "Pacific/Chatham"],
  ["locale", "LC_ALL", "tr_TR.UTF-8"],
  ["locale", "LC_ALL", "da_DK.UTF-8"],
] as const;

/** Writes a hash of the result and the state after `create` and each call. It uses descriptor 3, since the module may print. */
const program = `
  import { createHash } from "node:crypto";
  import { writeSync } from "node:fs";
  import { buffer } from "node:stream/consumers";
  import { deserialize } from "node:v8";
  const { source, snapshot, calls } = deserialize(await buffer(process.stdin));
  const application = (await import("data:text/javascript;base64," + Buffer.from(source).toString("base64"))).create(snapshot && new Uint8Array(snapshot));
  writeSync(3, createHash("sha256").update(application.snapshot()).digest("hex") + "\\n");
  for (const { bytes, context } of calls) {
    const { ok, text } = application[context ? "apply" : "query"](new Uint8Array(bytes), context);
    writeSync(3, createHash("sha256").update(ok + text).update(application.snapshot()).digest("hex") + "\\n");
  }
  process.exit();`;

/** Names the first call whose result or state depends on them; undefined if none does. */
export function flawInOtherSurroundings(
  source: Uint8Array,
  snapshot: Uint8Array | undefined,
  calls: readonly Call[],
): string | undefined {
  const input = serialize({ source, snapshot, calls });
  const steps = [{ place: "create" }, ...calls];
  const expected = hashesWith(usual, input);
  const failed = steps[expected.length];
  if (failed !== undefined) return `${failed.place}: fails in a process with TZ=${usual.TZ} and LC_ALL=${usual.LC_ALL}`;
  for (const [what, name, value] of others) {
    const hashes = hashesWith({ ...usual, [name]: value }, input);
    const call = steps.find((_, i) => hashes[i] !== expected[i]);
    if (call !== undefined)
      return `${call.place}: depends on the ${what}, since its result or state differs with ${name}=${value}`;
  }
  return undefined;
}

function hashesWith(variables: Readonly<Record<string, string>>, input: Uint8Array): string[] {
  const { error, output } = spawnSync(process.execPath, ["--input-type=module", "--eval", program], {
    input,
    env: { ...process.env, ...variables },
    stdio: ["pipe", "ignore", "ignore", "pipe"],
    maxBuffer: Number.POSITIVE_INFINITY,
  });
  if (error !== undefined) throw error;
  return String(output[3]).split("\n").slice(0, -1);
}
