/** `juno rules`: shows the rules that decide what commands lead to, or puts newer ones into force. */

import { publishedModules } from "../../client/contracts/published-modules.ts";
import type { Survey } from "../../client/operator.ts";
import { newestRules, rulesOf } from "../../hopper/ir/rules.ts";
import { isFaulty, isStandard } from "../../hopper/ir/standard-versions.ts";
import { listOf } from "../../sdk/list-of.ts";
import { type Recheck, startRecheck } from "../../state-machine/recheck.ts";
import type { Step } from "../../wire/change.ts";
import type { Checked } from "../../wire/types.ts";
import type { Context } from "../context.ts";
import { faultyText } from "../contract/faulty-modules.ts";
import type { Opened } from "./change/open-operator.ts";
import { type ChangeFlags, runChange } from "./change/run-change.ts";

export type RulesFlags = ChangeFlags & { readonly check: boolean };

const adminsNotice =
  'From rules 3 on the admins sign for key("consortium"): they can upgrade std/coin, std/money, and stopped modules or their importers without `upgrade by`.';

export async function rules(this: Context, flags: RulesFlags, wanted?: number): Promise<void> {
  const { stdout, stderr } = this.process;
  await runChange(this, flags, async (opened) => {
    const present = opened.survey.inForce.configuration.rules;
    if (wanted === undefined) stdout.write(`rules ${present} are in force\n`);
    // Scripts put rules into force that a new cluster has by now.
    else if (wanted <= present) stdout.write(`rules ${present} are in force already\n`);
    const next = Math.max(present, wanted ?? present);
    const steps = next === present ? noSteps : stepsToRaise(opened.survey, next, flags.force);
    if (!steps.ok || next < 3 || next > newestRules) return steps;
    const rechecked = await recheckUnder(opened, next, flags.timeout);
    const stopped = rechecked && describeStopped(rechecked);
    if (stopped === undefined && next > present && !flags.force)
      return refuse("the nodes did not list their modules in time: try again, or add --force");
    const lines = stopped?.length === 0 && next > present ? [`all modules check under rules ${next}`] : stopped;
    for (const line of lines ?? []) (flags.output === "table" ? stdout : stderr).write(`${line}\n`);
    if (present < 3) stderr.write(`${adminsNotice}\n`);
    if (present < 7 && next >= 7 && rechecked !== undefined) stderr.write(noticeOfRules7(rechecked));
    if (next > present)
      stderr.write(`Upgrade every gateway first: one that does not know rules ${next} stops reading the ledger.\n`);
    return flags.check ? noSteps : steps;
  });
}

const noSteps: Checked<readonly Step[]> = { ok: true, value: [] };

/** Undefined if the nodes do not answer in time. */
async function recheckUnder(opened: Opened, number: number, seconds: number): Promise<Recheck | undefined> {
  await using client = await opened.connectReader();
  const options = seconds > 0 ? { signal: AbortSignal.timeout(Math.ceil(seconds * 1000)) } : {};
  const published = client.hasApplication
    ? { modules: [] }
    : await publishedModules(client, options).catch(() => undefined);
  return published && startRecheck(rulesOf(number), published.modules);
}

/** The ledger records a module's publishers only from rules 7 on. */
function noticeOfRules7({ versions, checked }: Recheck): string {
  const upgradable = [...versions].filter(([path, all]) => {
    const hasAuthority = checked.get(all.at(-1)?.hash ?? "")?.core.authority !== null;
    return hasAuthority && !isStandard({ path, hash: all[0]?.hash ?? "" });
  });
  const gas = "Calls with large arguments, rows or outcomes cost more gas under rules 7, so check their limits.\n";
  const pins = upgradable.map(([path, all]) => `  module ${path} #"${all.at(-1)?.hash}"\n`);
  return pins.length === 0
    ? gas
    : `${gas}The next version of each of these modules has to pin the present one:\n${pins.join("")}`;
}

/** A line for each path whose newest version is stopped, outdated or faulty, or imports stopped code. */
function describeStopped({ sources, versions, checked, stopped, outdated, rules }: Recheck): readonly string[] {
  const { number } = rules;
  /** By hash: the path of a stopped module that it is, or imports at any depth. */
  const causes = new Map<string, string | undefined>();
  return sources.flatMap(({ hash, path }) => {
    const [imported] = checked.get(hash)?.core.imports.flatMap((one) => causes.get(one) ?? []) ?? [];
    const reason = stopped.get(hash);
    causes.set(hash, reason === undefined ? imported : path);
    if (versions.get(path)?.at(-1)?.hash !== hash) return [];
    if (reason !== undefined)
      return `${path} does not check under rules ${number}, and stops until it is upgraded; its rows stay. ${reason}`;
    if (imported !== undefined) return `${path} imports a stopped version of ${imported}: calls of that code fail`;
    if (isFaulty({ path, hash })) return faultyText(path, number);
    const flaw = outdated.get(hash);
    return flaw === undefined ? [] : `${path} keeps running, but its next version has to fix this. ${flaw}`;
  });
}

/** A node that does not know the rules in force stops, so this refuses unless all nodes say that they know them. */
export function stepsToRaise({ inForce, nodes }: Survey, wanted: number, force: boolean): Checked<readonly Step[]> {
  const { validators, standbys } = inForce.configuration;
  const members = [...validators, ...standbys].map(({ id, name }) => ({ name, known: nodes.get(id)?.report?.rules }));
  const old = members.filter(({ known }) => known !== undefined && known < wanted).map(({ name }) => name);
  if (old.length > 0)
    return refuse(`${listOf(old)} would stop: install a version of Juno there that knows rules ${wanted}`);
  const silent = members.filter(({ known }) => known === undefined).map(({ name }) => name);
  if (silent.length > 0 && !force)
    return refuse(`${listOf(silent)} did not report which rules they support: start them, or add --force`);
  return { ok: true, value: [{ $case: "rules", value: wanted }] };
}

function refuse(reason: string): Checked<never> {
  return { ok: false, reason };
}
