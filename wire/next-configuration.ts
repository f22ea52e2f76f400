/**
 * Applies a change to a configuration. Everyone who reads the log computes the same next configuration, so this checks all
 * that the change's signers must have signed, and depends on nothing outside its arguments.
 *
 * It does not check which nodes are reachable: that could prevent a repair. The command line warns instead.
 * Source: docs/internals/catching-up.md, Changes of the configuration.
 */
import { approvalInput, type Change, decodeChange, decodeReady, type Step } from "./change.ts";
import { type ChangeChecks, type Draft, groupOf, membersOf, put, Refusal, refuse, remove } from "./change-members.ts";
import { changersFrom, standbyClientsFrom } from "./commanders.ts";
import { approversOf, thresholdOf, whyUnchangeable } from "./configuration.ts";
import { adminsMax, standbysMax, validatorsMax } from "./limits.ts";
import type { Checked, ClientId, Configuration, LogIndex } from "./types.ts";

/**
 * The configuration after a command of `isConfigurationCommand` at `index`, or the reason why it is refused. The command's own
 * signature was checked before. To check a command that has no place in the log yet, any higher index does.
 */
export function nextConfiguration(
  checks: ChangeChecks,
  current: Configuration,
  command: { readonly client: ClientId; readonly payload: Uint8Array },
  index: LogIndex,
): Checked<Configuration> {
  try {
    const fixed = whyUnchangeable(current);
    if (fixed !== undefined) refuse(`this cluster cannot change: ${fixed}`);
    const value =
      command.client >= standbyClientsFrom
        ? afterReady(current, command.client - standbyClientsFrom, command.payload, index)
        : afterChange(checks, current, command.client - changersFrom, command.payload, index);
    return { ok: true, value };
  } catch (error) {
    if (error instanceof Refusal) return { ok: false, reason: error.message };
    throw error;
  }
}

function read<T>(outcome: Checked<T>): T {
  return outcome.ok ? outcome.value : refuse(outcome.reason);
}

function requireBase(base: number, { index }: Configuration): void {
  if (base !== index) refuse(`this change is for configuration #${base}, but #${index} is in force: create it again`);
}

function afterChange(
  checks: ChangeChecks,
  current: Configuration,
  signer: number,
  payload: Uint8Array,
  index: LogIndex,
): Configuration {
  const change = read(decodeChange(payload));
  requireBase(change.base, current);
  requireApprovals(checks, current, signer, change);
  if (change.steps.length === 0) refuse("a change without steps");
  if (change.steps.length > 1 && change.steps.some(({ step }) => step?.$case === "application"))
    refuse("a new version of the application needs a change of its own");
  const draft: Draft = { ...current, index };
  for (const { step } of change.steps) {
    if (step === undefined) refuse("an empty step");
    else applyStep(checks, draft, step, index);
  }
  requireSound(draft);
  return draft;
}

function requireApprovals(checks: ChangeChecks, current: Configuration, signer: number, change: Change): void {
  const approvers = approversOf(current);
  const input = approvalInput(checks.cluster, change);
  let previous = -1;
  for (const { node: id, signature } of change.approvals) {
    const approver = approvers.find((one) => one.id === id);
    if (approver === undefined) refuse(`an approval by ${id}, who cannot approve changes`);
    else if (id === signer || id <= previous) refuse("approvals are not of different members by ascending id");
    else if (signature.length !== 64 || !checks.verify(signature, input, approver.publicKey))
      refuse(`the approval of "${approver.name}" is not valid for this change`);
    previous = id;
  }
  const given = change.approvals.length + 1;
  const needed = approvalsNeeded(current, change);
  if (given < needed) refuse(`${given} of ${needed} approvals`);
}

/**
 * How many members must approve the change, its signer among them. One admin can turn read-only mode on. Without admins this
 * takes a quorum, since one validator may be Byzantine.
 */
export function approvalsNeeded(current: Configuration, { steps }: Pick<Change, "steps">): number {
  const [first] = steps;
  const isEmergencyStop = steps.length === 1 && first?.step?.$case === "readOnly" && first.step.value !== "";
  return isEmergencyStop && current.admins.length > 0 ? 1 : thresholdOf(current);
}

function applyStep(checks: ChangeChecks, draft: Draft, step: Step, index: LogIndex): void {
  switch (step.$case) {
    case "put":
      put(checks, draft, step.value, index);
      return;
    case "remove": {
      const group = groupOf(step.value.role);
      const member = membersOf(draft, group).find(({ id }) => id === step.value.id);
      if (member === undefined) refuse(`no ${step.value.role} has the id ${step.value.id}`);
      else remove(draft, group, member, index);
      return;
    }
    case "join": {
      const { join, leave, ready } = step.value;
      if (ready.length > 0 || !ascends(join) || !ascends(leave)) refuse("malformed list of joining nodes");
      if (join.length === 0 && leave.length > 0) refuse("no node joins: remove the others instead");
      draft.joining = join.length === 0 ? undefined : step.value;
      return;
    }
    case "threshold":
      if (step.value < 1) refuse("a change needs at least one approval");
      draft.threshold = step.value;
      return;
    case "readOnly":
      if (step.value !== "" && draft.readOnly !== "") refuse(`the cluster is already read-only: ${draft.readOnly}`);
      if (step.value === "" && draft.readOnly === "") refuse("the cluster is not read-only");
      draft.readOnly = step.value;
      return;
    case "rules":
      if (step.value <= draft.rules) refuse(`rules ${draft.rules} are in force already`);
      draft.rules = step.value;
      return;
    case "application":
      // The state records the version, since only the state machine can tell whether it starts.
      if (step.value.length !== 32) refuse("the hash of the application is not 32 bytes");
      return;
  }
}

/** The standby `node` has the log. The last one that is expected makes all of them validators. */
function afterReady(current: Configuration, node: number, payload: Uint8Array, index: LogIndex): Configuration {
  const { base } = read(decodeReady(payload));
  requireBase(base, current);
  const { joining } = current;
  if (joining === undefined || !joining.join.includes(node) || joining.ready.includes(node))
    return refuse(`node ${node} is not expected to join`);
  const ready = [...joining.ready, node].sort((a, b) => a - b);
  const draft: Draft = { ...current, index, joining: { ...joining, ready } };
  if (ready.length < joining.join.length) return draft;
  draft.joining = undefined;
  const joined = draft.standbys.filter(({ id }) => joining.join.includes(id));
  draft.standbys = draft.standbys.filter((one) => !joined.includes(one));
  for (const member of draft.validators.filter(({ id }) => joining.leave.includes(id)))
    remove(draft, "validators", member, index);
  draft.validators = [...draft.validators, ...joined].sort((a, b) => a.id - b.id);
  requireSound(draft);
  return draft;
}

function requireSound({ validators, standbys, admins, threshold, joining }: Draft): void {
  requireCount("validators", validators.length, 1, validatorsMax);
  requireCount("standbys", standbys.length, 0, standbysMax);
  requireCount("admins", admins.length, 0, adminsMax);
  if (threshold > admins.length) refuse(`${threshold} of ${admins.length} admins cannot approve a change`);
  if (joining === undefined) return;
  if (!joining.join.every((id) => standbys.some((one) => one.id === id))) refuse("a node that joins is no standby");
  if (!joining.leave.every((id) => validators.some((one) => one.id === id)))
    refuse("a node that leaves is no validator");
  const later = validators.length + joining.join.length - joining.leave.length;
  requireCount("validators", later, 1, validatorsMax);
}

function requireCount(what: string, count: number, min: number, max: number): void {
  if (count < min || count > max) refuse(`${count} ${what} would remain, not ${min} to ${max}`);
}

function ascends(ids: readonly number[]): boolean {
  return ids.every((id, i) => i === 0 || id > (ids[i - 1] ?? 0));
}
