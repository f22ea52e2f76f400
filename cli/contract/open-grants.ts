/** Finds the policies that a member's retired keys may have set and that still hold, and names the commands that end them. */
import { bytesToHex } from "@noble/hashes/utils.js";
import { showOutcome } from "../../client/shown-outcome.ts";
import { hashOf } from "../../cluster/replica/changed-members.ts";
import { commandLine } from "../../config/juno-command.ts";
import { bytesOfHex, encodePrincipal } from "../../hopper/run/codec/canonical.ts";
import { decode } from "../../hopper/run/codec/decode.ts";
import { equal } from "../../hopper/run/compare.ts";
import { consortium } from "../../hopper/run/consortium.ts";
import { isEmptyQuorum, isQuorum, membersOf, restsOn } from "../../hopper/run/has-signed.ts";
import { type Bytes, type Data, principal } from "../../hopper/run/value.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { PolicyListing } from "../../state-machine/authority-listing.ts";
import { thresholdOf } from "../../wire/configuration.ts";
import { payloadBytesMax } from "../../wire/limits.ts";
import type { Checked, Configuration } from "../../wire/types.ts";
import type { Context } from "../context.ts";
import type { Opened } from "../members/change/open-operator.ts";
import { showCommand, showPrincipal } from "./show-command.ts";

export type Policy = { readonly who: Data; readonly policy: Data };

/** A client or admin, also a removed one. Keys are the SHA-256 of public keys, each as a string of 32 characters below 256. */
export type KeyHolder = {
  /** What `keys revoke` takes: its name, or the hash of a key in hex if it was removed. */
  readonly argument: string;
  /** Its id, if it is a client now. */
  readonly client: number | undefined;
  readonly isAdmin: boolean;
  readonly present: string | undefined;
  readonly former: ReadonlySet<string>;
};

export function holderOf({ clients, admins, retired }: Configuration, role: string, id: number): KeyHolder {
  const member = (role === "client" ? clients : admins).find((one) => one.id === id);
  const former = retired.filter((one) => one.role === role && one.id === id);
  const argument = member?.name ?? bytesToHex(sha256(former[0]?.publicKey ?? new Uint8Array()));
  const client = role === "client" ? member?.id : undefined;
  const isAdmin = role === "admin";
  return { argument, client, isAdmin, present: member && hashOf(member), former: new Set(former.map(hashOf)) };
}

/** `given` is the name of a present or removed member, or a retired key: its principal, that hash alone, or its public key in hex. */
export function findHolder(configuration: Configuration, given: string): Checked<KeyHolder> {
  const { clients, admins, retired } = configuration;
  const member = [...clients, ...admins].find(({ name }) => name === given);
  if (member !== undefined)
    return { ok: true, value: holderOf(configuration, clients.includes(member) ? "client" : "admin", member.id) };
  const hex = given.replace(/^key\("(.*)"\)$/, "$1").toLowerCase();
  const key = retired.find(
    ({ role, name, publicKey }) =>
      role !== "node" && (name === given || [publicKey, sha256(publicKey)].some((one) => bytesToHex(one) === hex)),
  );
  if (key !== undefined) return { ok: true, value: holderOf(configuration, key.role, key.id) };
  return { ok: false, reason: `no client or admin is called "${given}", and none had such a key` };
}

/** All policies of the cluster. */
export async function askPolicies(opened: Opened, seconds: number): Promise<Checked<readonly Policy[]>> {
  const options = seconds > 0 ? { signal: AbortSignal.timeout(Math.ceil(seconds * 1000)) } : {};
  const policies: Policy[] = [];
  await using reader = await opened.connectReader();
  for (let next: string | null = "0"; next !== null;) {
    const answer = await reader.query(`juno/policies ${next}`, options).catch(() => undefined);
    if (answer === undefined) return { ok: false, reason: "the nodes did not list the policies in time" };
    const { ok, text } = showOutcome(answer.outcome);
    if (!ok) return { ok: false, reason: text };
    const page: PolicyListing = JSON.parse(text);
    policies.push(...page.policies.map(({ who, policy }) => ({ who: principalIn(who), policy: principalIn(policy) })));
    next = page.next;
  }
  return { ok: true, value: policies };
}

function principalIn(hex: string): Data {
  const read = decode(bytesOfHex(hex), { of: "Principal" }, []);
  if (!read.ok) throw new Error("assert: nodes list principals");
  return read.value as Data;
}

/** Policies of the former keys for others than the present key, and roles that the holder could grant, also through other policies. */
export function openGrants(policies: readonly Policy[], { present, former }: KeyHolder): readonly Policy[] {
  const keys = [...former, ...(present === undefined ? [] : [present])];
  const controlled = new Set(keys.map((bytes) => encodePrincipal([principal.key, { bytes }])));
  const controls = (who: Data): boolean => {
    if (controlled.has(encodePrincipal(who))) return true;
    if (who[0] === principal.role) return controls(who[1] as Data);
    return who[0] === principal.atLeast && isQuorum(who, membersOf(who).filter(controls));
  };
  for (let size = 0; size < controlled.size;) {
    size = controlled.size;
    for (const { who, policy } of policies) if (controls(policy)) controlled.add(encodePrincipal(who));
  }
  const isOwnKey = (who: Data): boolean => who[0] === principal.key && keys.includes((who[1] as Bytes).bytes);
  return policies.filter(({ who, policy }) =>
    who[0] === principal.role
      ? !isEmptyQuorum(policy) && controls(who[1] as Data)
      : restsOn(who, former) && !isOwnKey(policy),
  );
}

/** Whether the admins can end this policy. */
export function mayRevoke(configuration: Configuration, { former }: KeyHolder, { who }: Policy): boolean {
  const fits = encodePrincipal(who).length + signerBytes * (thresholdOf(configuration) + 1) <= payloadBytesMax;
  return fits && configuration.rules >= (who[0] === principal.role ? 4 : 3) && restsOn(who, former);
}

/** A key and its signature in a signed command. The rest of a command that ends a role takes less. */
const signerBytes = 100;

/** Prints what these holders' former keys have left open. */
export async function reportOpenGrants(
  { process: { stderr } }: Context,
  opened: Opened,
  configuration: Configuration,
  holders: readonly KeyHolder[],
  seconds: number,
): Promise<void> {
  if (holders.length === 0) return;
  const policies = await askPolicies(opened, seconds);
  for (const holder of holders) {
    const revoke = commandLine("keys", "revoke", holder.argument);
    if (!policies.ok) {
      stderr.write(
        `warning: policies that the retired keys have set may still hold: ${policies.reason}. Next: ${revoke}\n`,
      );
      continue;
    }
    const open = openGrants(policies.value, holder);
    if (holder.isAdmin) stderr.write(describeGrantsOfAdmins(configuration, policies.value, open));
    if (open.length > 0) stderr.write("warning: these policies still hold, and a retired key may have set them:\n");
    for (const one of open) stderr.write(describeGrant(one, holder));
    const revocable = open.filter(({ who }) => restsOn(who, holder.former));
    if (revocable.length === 0) continue;
    const first =
      configuration.rules >= 4 || revocable.every((one) => mayRevoke(configuration, holder, one))
        ? ""
        : `${commandLine("rules", "4")}, then `;
    const which = revocable.length === open.length ? "all of them" : "those of the retired keys and their roles";
    stderr.write(`To end ${which} as the admins: ${first}${revoke}\n`);
  }
}

/** An admin's key may also have signed for all admins: for their roles, and for the retired keys of every member. */
function describeGrantsOfAdmins(
  configuration: Configuration,
  policies: readonly Policy[],
  listed: readonly Policy[],
): string {
  const owners = new Map(configuration.retired.filter(({ role }) => role !== "node").map((one) => [hashOf(one), one]));
  const admins = new Set([(consortium(sha256)[1] as Bytes).bytes]);
  const nextStep = ({ who, policy }: Policy): string | undefined => {
    if (who[0] === principal.role) return restsOn(who, admins) ? changeOfAdminsRole({ who, policy }) : undefined;
    const owner = owners.get((who[1] as Bytes).bytes);
    if (owner === undefined) return undefined;
    const holder = holderOf(configuration, owner.role, owner.id);
    return openGrants([{ who, policy }], holder).length > 0
      ? commandLine("keys", "revoke", holder.argument)
      : undefined;
  };
  const known = new Set(listed);
  const lines = policies.flatMap((one) => {
    const step = known.has(one) ? undefined : nextStep(one);
    if (step === undefined) return [];
    return `  ${showCommand({ kind: "policy", ...one }, () => undefined)}\n    to change it: ${step}\n`;
  });
  if (lines.length === 0) return "";
  return `warning: if a retired key was enough to sign for the admins, it may have set these policies:\n${lines.join("")}`;
}

/** Undefined for a role that gives nobody anything. */
function changeOfAdminsRole({ who, policy }: Policy): string | undefined {
  const name = equal(who[1] as Data, consortium(sha256)) ? String(who[2]) : "";
  if (name === "publisher") return commandLine("publishers", "NAMES");
  if (name === "demo") return `${commandLine("demo", "off")}, or ${commandLine("demo", "on", "NAMES")}`;
  if (/^quota( \d+)?$/.test(name)) return commandLine("quota", "SIZE", ...(name === "quota" ? [] : ["NAME"]));
  if (isEmptyQuorum(policy)) return undefined;
  const signing = ["--keys", "ADMIN_KEYS", "--until", "INDEX", "--out", "FILE"];
  return commandLine("contract", "policy", "ROLE", "atLeast(1, [])", ...signing);
}

function describeGrant({ who, policy }: Policy, { client }: KeyHolder): string {
  const shown = showPrincipal(who);
  const line = `  ${showPrincipal(policy)} speaks for ${shown}\n`;
  // Hopper's texts have no other escapes, so such a role cannot be typed.
  const isTypable = !/\\/.test(shown.replaceAll(/\\["\\nt]/g, ""));
  if (who[0] !== principal.role || !isTypable) return line;
  // Nobody signs for an empty quorum, under all rules.
  const end = commandLine(
    "contract",
    "policy",
    shown,
    "atLeast(1, [])",
    ...(client === undefined ? [] : ["--client", String(client)]),
  );
  return `${line}    to end it, signed by the role's organisation: ${end}\n`;
}
