/**
 * Tests an application's module before a cluster runs it.
 *
 *     const checked = await checkApplication("store.mjs", ["set a 1", "delete a"], ["get a"]);
 *     if (!checked.ok) throw new Error(checked.reason);
 */

import { isDeepStrictEqual } from "node:util";
import { loadApplication } from "../config/files/application-file.ts";
import { type ApplicationResult, type CreateApplication, startApplication } from "../state-machine/application.ts";
import { randomnessWarning } from "../wire/application-version.ts";
import type { Checked } from "../wire/types.ts";
import { type Call, flawInOtherSurroundings } from "./check-surroundings.ts";
import { watchClockAndRandomness, watchLocale } from "./replica/watch-globals.ts";

type Payload = string | Uint8Array;
type Run = {
  place: string;
  impure?: string;
  random?: { readonly place: string; readonly name: string };
  readonly calls: Call[];
  readonly snapshot: Uint8Array | undefined;
};

const firstTime = Date.UTC(2030, 0, 1);

/**
 * Runs the commands twice: straight through, and with a restart from a snapshot after each. Both runs answer all `questions` after each
 * command. Returns the commands' results, or names the first difference. Commands are from client 0, one second apart, from index 1 on.
 * Further runs, in processes of their own, have other time zones and locales. With `snapshot`, such as an earlier version's, all runs begin
 * with that state. Random numbers from `crypto` only add to `warnings`, if all runs agree.
 */
export async function checkApplication(
  file: string,
  commands: readonly Payload[],
  questions: readonly Payload[] = [],
  { snapshot }: { readonly snapshot?: Uint8Array } = {},
): Promise<Checked<readonly ApplicationResult[]> & { readonly warnings?: readonly string[] }> {
  const payloads = structuredClone([commands, questions] as const);
  const run: Run = { place: "create", calls: [], snapshot: snapshot && new Uint8Array(snapshot) };
  // Two copies of the module, as on two nodes: they share no variables, and each runs its own top level.
  const [one, other] = [await loadApplication(file), await loadApplication(file)];
  if (!one.ok) return one;
  if (!other.ok) return other;
  try {
    const value = runTwice(run, [one.value.create, other.value.create], ...payloads);
    const reason = run.impure ?? flawInOtherSurroundings(one.value.bytes, run.snapshot, run.calls);
    if (reason !== undefined) return { ok: false, reason };
    if (run.random === undefined) return { ok: true, value };
    const warning = `${run.random.place}: ${randomnessWarning(run.random.name)}`;
    return { ok: true, value, warnings: [warning] };
  } catch (error) {
    const suspect = run.random ? `${run.random.place}: calls ${run.random.name}, which may be the cause of this: ` : "";
    return {
      ok: false,
      reason: run.impure ?? `${suspect}${run.place}: ${error instanceof Error ? error.message : error}`,
    };
  }
}

function runTwice(
  run: Run,
  [create, createOther]: readonly [CreateApplication, CreateApplication],
  commands: readonly Payload[],
  questions: readonly Payload[],
): ApplicationResult[] {
  using _clock = watchClockAndRandomness((name) => {
    if (name.startsWith("crypto.")) run.random ??= { place: run.place, name };
    else run.impure ??= `${run.place}: calls ${name}, which differs between nodes; use the command's time or index`;
  });
  using _locale = watchLocale((name) => {
    run.impure ??= `${run.place}: calls ${name}, which depends on the locale; compare with < instead`;
  });
  const straight = startApplication(create, run.snapshot);
  let restarted = startApplication(createOther, run.snapshot);
  const first = straight.snapshot();
  requireSame(first, restarted.snapshot(), "the first snapshots of two runs differ");
  return commands.map((command, i) => {
    const place = named("command", command, i);
    run.place = place;
    const context = { client: 0, index: i + 1, time: firstTime + 1000 * i };
    run.calls.push({ place, bytes: bytesOf(command), context });
    const before = straight.snapshot();
    const result = straight.apply(bytesOf(command), context);
    requireSameResult(result, restarted.apply(bytesOf(command), context));
    // A rollback applies commands again, which shows any state outside of `create`.
    requireSameResult(result, startApplication(createOther, before).apply(bytesOf(command), context));
    const after = straight.snapshot();
    if (!result.ok) requireSame(before, after, "it is refused, but changes the state");
    requireSame(after, restarted.snapshot(), `the snapshots of two runs differ; ${advice}`);
    requireSame(
      first,
      startApplication(createOther, run.snapshot).snapshot(),
      "it changes a variable outside of create",
    );
    requireSame(after, restarted.snapshot(), "its state is in a variable outside of create");
    restarted = startApplication(createOther, after);
    requireSame(after, restarted.snapshot(), "create does not restore the snapshot after it");
    for (const [j, question] of questions.entries()) {
      run.place = `${named("question", question, j)} after ${place}`;
      run.calls.push({ place: run.place, bytes: bytesOf(question) });
      requireSameResult(straight.query(bytesOf(question)), restarted.query(bytesOf(question)));
      requireSame(after, straight.snapshot(), "it changes the state");
    }
    return result;
  });
}

const advice = "the snapshot must hold the whole state, and nothing may depend on the machine";

function requireSameResult(straight: ApplicationResult, restarted: ApplicationResult): void {
  const [one, other] = [straight, restarted].map((result) => JSON.stringify(result));
  requireSame(one, other, `gives ${one}, but ${other} after a restart; ${advice}`);
}

function requireSame<T>(one: T, other: T, flaw: string): void {
  if (!isDeepStrictEqual(one, other)) throw new Error(flaw);
}

function bytesOf(payload: Payload): Uint8Array {
  return typeof payload === "string" ? new TextEncoder().encode(payload) : payload;
}

function named(kind: string, payload: Payload, position: number): string {
  return `${kind} ${position + 1}${typeof payload === "string" ? ` (${JSON.stringify(payload.slice(0, 60))})` : ""}`;
}
