/** `juno member`, `client` and `admin`: change the members of a running cluster. */

import { type NewMember, removeFolder } from "../../cluster/ops/init/new-member.ts";
import { configurationIn, writeKnownConfiguration } from "../../config/files/known-configuration.ts";
import { readMemberFolders } from "../../config/files/member-folders.ts";
import { commandLine } from "../../config/juno-command.ts";
import { parseAddress } from "../../transport/address.ts";
import type { Put, Step } from "../../wire/change.ts";
import type { InForce } from "../../wire/configuration.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { cardOf, makeMember, sayNewMember } from "./card.ts";
import { readCard } from "./change/card.ts";
import type { Opened } from "./change/open-operator.ts";
import { type ChangeFlags, runChange } from "./change/run-change.ts";
import * as steps from "./change/steps.ts";

export type AddFlags = ChangeFlags & { readonly standby: boolean };
export type ReplaceFlags = ChangeFlags & { readonly host?: string; readonly basePort?: number };
export type UpdateFlags = ChangeFlags & { readonly peers?: string; readonly clients?: string };

export async function memberAdd(this: Context, flags: AddFlags, ...files: readonly string[]): Promise<void> {
  const next = await runChange(this, flags, (opened) => {
    const cards = readCards(opened, files);
    if (!cards.ok) return cards;
    return withAddresses(opened, steps.stepsToAdd(opened.survey.inForce.configuration, cards.value, !flags.standby));
  });
  if (next !== undefined) sayStart(this, flags, "start each new node on its machine");
}

function sayStart({ process: { stderr } }: Context, { dir }: ChangeFlags, first: string, folder = "NAME"): void {
  const start = commandLine("start", "--config", `juno-data/${folder}/config.toml`);
  const list = commandLine("member", "list", "--wait", "--dir", dir);
  stderr.write(`Next: ${first}: ${start}\nIt gets the log from the others; to wait for that: ${list}\n`);
}

function readCards({ folders }: Opened, files: readonly string[]): Checked<Put[]> {
  const cards: Put[] = [];
  for (const file of files) {
    const card = readCard(file, folders.clusterId);
    if (!card.ok) return card;
    cards.push(card.value);
  }
  return { ok: true, value: cards };
}

/** A new node finds the others by the configuration, which must have their addresses. */
function withAddresses({ survey, addresses }: Opened, made: Checked<Step[]>): Checked<Step[]> {
  if (!made.ok) return made;
  return { ok: true, value: [...steps.stepsForAddresses(survey.inForce.configuration, addresses), ...made.value] };
}

export async function memberReplace(this: Context, flags: ReplaceFlags, name: string, file?: string): Promise<void> {
  let made: NewMember | undefined;
  const next = await runChange(this, flags, async (opened) => {
    const { configuration } = opened.survey.inForce;
    const old = steps.findMember(configuration, "node", name);
    if (!old.ok) return old;
    if (file !== undefined) {
      const card = readCard(file, opened.folders.clusterId);
      return card.ok ? withAddresses(opened, steps.stepsToReplace(configuration, name, card.value)) : card;
    }
    const host = flags.host ?? hostOf(opened.addresses.get(old.value.member.id)?.peers ?? old.value.member.peers);
    const created = await makeMember(opened.folders, configuration, "node", {
      ...flags,
      host,
      replaces: old.value.member.id,
    });
    if (!created.ok) return created;
    made = created.value;
    const card = cardOf(opened.folders, "node", created.value);
    return withAddresses(opened, steps.stepsToReplace(configuration, name, card));
  });
  keepOrRemove(this, flags, made, next);
  if (next === undefined) return;
  const first = made === undefined ? "start" : `copy ${made.folder} to`;
  const rest = made === undefined ? "the new node on its machine" : "the new machine, and start the node there";
  sayStart(this, flags, `${first} ${rest}`, made?.member.name);
  this.process.stderr.write(`Then ${name} leaves. If it still runs, keep it up until the new node is a validator.\n`);
}

function hostOf(url: string): string {
  const parsed = parseAddress(url);
  return parsed.ok && parsed.address.scheme !== "ipc" ? parsed.address.host : "127.0.0.1";
}

/** A folder is of no use if its member did not join; a change that waits for approvals still needs it. */
function keepOrRemove(
  context: Context,
  flags: ChangeFlags,
  made: NewMember | undefined,
  next: InForce | undefined,
): void {
  const folders = made === undefined ? undefined : readMemberFolders(flags.dir, context.process.env);
  if (made === undefined || folders?.ok !== true) return;
  if (next !== undefined) writeKnownConfiguration(configurationIn(made.folder), folders.value.clusterId, next);
  if (next !== undefined || context.process.exitCode === exitCodes.pending) sayNewMember(context, made);
  else removeFolder(folders.value, made);
}

type Verb = (this: Context, flags: ChangeFlags, name: string) => Promise<void>;
type VerbForSeveral = (this: Context, flags: ChangeFlags, ...names: readonly string[]) => Promise<void>;

const remove = (kind: steps.Kind): VerbForSeveral =>
  async function (this: Context, flags: ChangeFlags, ...names: readonly string[]): Promise<void> {
    await runChange(this, flags, ({ survey }) => steps.stepsToRemove(survey.inForce.configuration, kind, ...names));
  };
export const memberRemove: VerbForSeveral = remove("node");
export const clientRemove: VerbForSeveral = remove("client");
export const adminRemove: VerbForSeveral = remove("admin");

export async function memberPromote(this: Context, flags: ChangeFlags, ...names: readonly string[]): Promise<void> {
  await runChange(this, flags, ({ survey }) => steps.stepsToPromote(survey.inForce.configuration, names));
}

export async function memberUpdate(this: Context, flags: UpdateFlags, name: string): Promise<void> {
  const { peers, clients } = flags;
  const wrong = [peers, clients].find((url) => url !== undefined && !parseAddress(url).ok);
  if (peers === undefined && clients === undefined)
    fail(this, exitCodes.usage, "nothing to change: add --peers URL or --clients URL");
  else if (wrong !== undefined) fail(this, exitCodes.usage, `${wrong}: is not an address; write tcp://host:port`);
  else {
    const changed = { ...(peers === undefined ? {} : { peers }), ...(clients === undefined ? {} : { clients }) };
    await runChange(this, flags, ({ survey: { inForce }, addresses }) => {
      const found = steps.findMember(inForce.configuration, "node", name);
      // The configuration has no address of the genesis' validators: without the other one, new members could not find this node.
      const known = found.ok && found.value.member.peers === "" ? addresses.get(found.value.member.id) : undefined;
      return steps.stepsToUpdate(inForce.configuration, name, { ...known, ...changed });
    });
  }
}

/** Each argument is a card, or the name of a new member that gets its key and folder here. */
const add = (kind: "client" | "admin"): Verb =>
  async function (this: Context, flags: ChangeFlags, given: string): Promise<void> {
    let made: NewMember | undefined;
    const next = await runChange(this, flags, async (opened) => {
      const { configuration } = opened.survey.inForce;
      if (given.endsWith(".card")) {
        const cards = readCards(opened, [given]);
        return cards.ok ? steps.stepsToAdd(configuration, cards.value, false) : cards;
      }
      const created = await makeMember(opened.folders, configuration, kind, { name: given });
      if (!created.ok) return created;
      made = created.value;
      return steps.stepsToAdd(configuration, [cardOf(opened.folders, kind, created.value)], false);
    });
    keepOrRemove(this, flags, made, next);
    if (next !== undefined && made !== undefined)
      this.process.stderr.write(`Its key and settings are in ${made.folder}\n`);
  };
export const clientAdd: Verb = add("client");
export const adminAdd: Verb = add("admin");

export async function adminThreshold(this: Context, flags: ChangeFlags, count: number): Promise<void> {
  await runChange(this, flags, () => ({ ok: true, value: [{ $case: "threshold", value: count }] }));
}
