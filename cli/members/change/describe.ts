/** Says in plain words what a change does. The words come from its steps alone, never from a file that somebody else wrote. */

import { bytesToHex } from "@noble/hashes/utils.js";
import { listOf } from "../../../sdk/list-of.ts";
import type { Change, Put, Step } from "../../../wire/change.ts";
import { approversOf, thresholdOf } from "../../../wire/configuration.ts";
import { plural } from "../../../wire/plural.ts";
import { type Configuration, sameBytes } from "../../../wire/types.ts";
import { visible } from "../../print-data.ts";
import { type Kind, membersOf, type Node } from "./steps.ts";

/** A line for each step. `current` is the configuration that the change is for. */
export function describeChange(current: Configuration, { steps }: Change): string[] {
  const nodes = new Map(membersOf(current, "node").map(({ member }) => [member.id, member.name]));
  // Later steps may name members that earlier ones add.
  for (const { step } of steps)
    if (step?.$case === "put" && step.value.role === "standby" && step.value.member !== undefined)
      nodes.set(step.value.member.id, step.value.member.name);
  return steps.flatMap(({ step }) => (step === undefined ? [] : visible(describeStep(current, nodes, step))));
}

/** A log index as people read it: `#184,101`. */
export function showIndex(index: number): string {
  return `#${index.toLocaleString("en")}`;
}

function describeStep(current: Configuration, nodes: ReadonlyMap<number, string>, step: Step): string {
  const named = (ids: readonly number[]) => listOf(ids.map((id) => nodes.get(id) ?? `node ${id}`));
  switch (step.$case) {
    case "put":
      return describePut(current, step.value);
    case "remove": {
      const { role, id } = step.value;
      const name = membersOf(current, kindOf(role)).find(({ member }) => member.id === id)?.member.name;
      return `removes ${role} ${name ?? id}: its key is no longer accepted`;
    }
    case "join": {
      const { join, leave } = step.value;
      if (join.length === 0) return "no standby becomes a validator any more";
      const leaving = leave.length === 0 ? "" : `; ${named(leave)} ${leave.length === 1 ? "leaves" : "leave"} then`;
      return `${named(join)} ${join.length === 1 ? "becomes a validator" : "become validators together"} when caught up${leaving}`;
    }
    case "threshold":
      return `${plural(step.value, "admin")} must approve each change; now it is ${thresholdOf(current)} of ${approversOf(current).length}`;
    case "readOnly":
      return step.value === ""
        ? "ends read-only mode"
        : `refuses all commands except configuration changes: ${step.value}`;
    case "application":
      return `the application continues with the version whose SHA-256 is ${bytesToHex(step.value)}`;
    case "rules":
      return `rules ${step.value} decide the outcome of commands; now it is ${current.rules}`;
  }
}

function describePut(current: Configuration, { role, member, consent }: Put): string {
  if (member === undefined) return `changes a ${role} without a name`;
  const before = membersOf(current, kindOf(role)).find((one) => one.member.id === member.id)?.member;
  const key = `key ${bytesToHex(member.publicKey)}`;
  if (before === undefined) {
    const at = member.peers === "" ? "" : `, at ${member.peers} for nodes and ${member.clients} for clients`;
    return `adds ${role} ${member.name} with id ${member.id}, ${key}${at}`;
  }
  const changes = [...renamed(before, member), ...moved(before, member)];
  if (!sameBytes(before.publicKey, member.publicKey)) {
    const agreed = consent.length > 0 ? "the old key agreed" : "without the old key's consent";
    changes.push(`gets the ${key} (${agreed})`);
  }
  return `${role} ${before.name} ${changes.length === 0 ? "stays as it is" : listOf(changes)}`;
}

function renamed(before: Node, { name }: Node): string[] {
  return before.name === name ? [] : [`is called ${name}`];
}

function moved(before: Node, { peers, clients }: Node): string[] {
  const places = [
    ...(before.peers === peers ? [] : [`${peers || "no address"} for nodes`]),
    ...(before.clients === clients ? [] : [`${clients || "no address"} for clients`]),
  ];
  return places.length === 0 ? [] : [`is at ${listOf(places)}`];
}

function kindOf(role: string): Kind {
  return role === "client" || role === "admin" ? role : "node";
}
