/** Asks the nodes about versions of their application, before and after a change. Hashes are SHA-256 in hex. */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { showOutcome } from "../../../client/shown-outcome.ts";
import { commandLine } from "../../../config/juno-command.ts";
import {
  randomnessWarning,
  stepsIn,
  stepsWanted,
  type TriedStep,
  trialAnswers,
  versionQuestion,
} from "../../../wire/application-version.ts";
import type { Checked } from "../../../wire/types.ts";
import { type Context, fail } from "../../context.ts";
import { exitCodes } from "../../exit-codes.ts";
import { visible } from "../../print-data.ts";
import type { Opened } from "./open-operator.ts";

type Flags = { readonly timeout: number; readonly force: boolean };

const loadingMs = 100;
const unchecked = "Gateways on other machines need the file too.\n";
const uncompared = "Not all nodes have shown their result for the same state. For a full comparison, pause commands.\n";

type Passed = { readonly name: string; readonly steps: readonly TriedStep[] };

function limitOf(seconds: number): { readonly signal?: AbortSignal } {
  return seconds > 0 ? { signal: AbortSignal.timeout(Math.ceil(seconds * 1000)) } : {};
}

/** As of the entry `atLeast`, or later. */
export async function versionInForce(opened: Opened, atLeast: number, seconds: number): Promise<Checked<string>> {
  await using client = await opened.connectReader();
  const answer = await client.query(versionQuestion, { atLeast, ...limitOf(seconds) }).catch(() => undefined);
  if (answer === undefined)
    return {
      ok: false,
      reason: `the nodes did not name their version within ${seconds} s. Next: ${commandLine("status")}`,
    };
  const { ok, text } = showOutcome(answer.outcome);
  return ok ? { ok, value: text } : { ok, reason: `the nodes did not name their version: ${visible(text)}` };
}

/** Lets one node after the other try the version, so that the others go on meanwhile. If it returns false, it has reported why. */
export async function passesTrial(context: Context, flags: Flags, opened: Opened, hash: string): Promise<boolean> {
  const { validators, standbys, joining } = opened.survey.inForce.configuration;
  let hasRisk = false;
  const passed: Passed[] = [];
  for (const { id, name } of [...standbys, ...validators]) {
    const isUp = opened.survey.nodes.get(id)?.reached === true;
    const answer = isUp ? await askForTrial(opened, id, hash, flags.timeout) : undefined;
    const steps = stepsIn(answer ?? "");
    const failure = isUp ? riskOf(answer, flags.timeout) : "does not answer: start or restart it";
    const risk = steps === undefined ? failure : differenceFrom(passed, steps);
    if (steps !== undefined) passed.push({ name, steps });
    context.process.stderr.write(`${visible(`${name} ${risk ?? "has the file, and can continue with it"}`)}\n`);
    hasRisk ||= risk !== undefined;
    // A `create` that never returns must not hang a second node.
    if (!isUp || answer !== undefined) continue;
    if (joining?.leave.includes(id))
      context.process.stderr.write(
        `It may have left meanwhile. Try again after: ${commandLine("member", "list", "--wait")}\n`,
      );
    break;
  }
  const random = passed.flatMap(({ steps }) => steps).find((step) => step.random)?.random;
  if (!hasRisk && random !== undefined)
    context.process.stderr.write(`warning: the new version ${visible(randomnessWarning(random))}\n`);
  const states = new Set(passed.map(({ steps }) => steps[0]?.from));
  if (!hasRisk && passed.length > 1 && (states.size > 1 || states.has(undefined)))
    context.process.stderr.write(uncompared);
  if (hasRisk && !flags.force)
    fail(context, exitCodes.usage, "Nothing has changed. To make this change anyway, add --force");
  else context.process.stderr.write(unchecked);
  return !hasRisk || flags.force;
}

function differenceFrom(passed: readonly Passed[], own: readonly TriedStep[]): string | undefined {
  const isContradicted = (step: TriedStep): boolean => own.some(({ from, to }) => from === step.from && to !== step.to);
  const other = passed.find(({ steps }) => steps.some(isContradicted));
  return other && `turns the same state into other bytes than ${other.name}: the migration depends on the machine`;
}

async function askForTrial(opened: Opened, node: number, hash: string, seconds: number): Promise<string | undefined> {
  await using client = await opened.connectReader(node);
  const question = `${versionQuestion} ${hash} ${randomUUID()}${stepsWanted}`;
  const limit = limitOf(seconds);
  for (; ; await sleep(loadingMs)) {
    const answer = await client.query(question, limit).catch(() => undefined);
    const text = answer && showOutcome(answer.outcome).text;
    if (text !== trialAnswers.loading) return text;
  }
}

function riskOf(answer: string | undefined, seconds: number): string {
  switch (answer) {
    case undefined:
      return `did not finish its trial within ${seconds} s: raise --timeout, or restart it if create never returns`;
    case trialAnswers.missing:
      return `lacks the file. Next, on its machine: ${commandLine("application", "add", "FILE")}`;
    case trialAnswers.forbidden:
      return "tries no version for a client: run this where the key of an admin or a node is";
    default:
      return `tried the version, which ${answer}`;
  }
}

/** False if the change at `index` has left the old version in force, or the nodes do not say; it has then reported that. */
export async function confirmVersion(
  context: Context,
  opened: Opened,
  { hash, index }: { readonly hash: string; readonly index: number },
  seconds: number,
): Promise<boolean> {
  const present = await versionInForce(opened, index, seconds);
  if (!present.ok) fail(context, exitCodes.pending, `the change is committed, but ${present.reason}`);
  else if (present.value !== hash)
    fail(
      context,
      exitCodes.failed,
      `the new version failed at entry ${index}, and the old one stays in force; see a node's log`,
    );
  return present.ok && present.value === hash;
}
