/** What a committed change of the configuration means for the state machine. */
import { textOfBytes } from "../../hopper/run/codec/canonical.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { KeyChange, Members } from "../../state-machine/change-members.ts";
import { decodeChange } from "../../wire/change.ts";
import { clientIdOf, standbyClientsFrom } from "../../wire/commanders.ts";
import { approversOf, signersOf, thresholdOf } from "../../wire/configuration.ts";
import { faultyMax, quorumOf } from "../../wire/quorum.ts";
import { type ClientId, type Configuration, type NodeId, sameBytes } from "../../wire/types.ts";

type ChangeCommand = { readonly client: ClientId; readonly payload: Uint8Array };

export function membersOf(configuration: Configuration): Members {
  const validators = configuration.validators.map(({ id }): [number, number] => [clientIdOf(id as NodeId), id]);
  return {
    clients: signersOf(configuration),
    validators: new Map(validators),
    faulty: faultyMax(validators.length),
    quorum: quorumOf(validators.length),
    since: configuration.index,
    approvers: {
      keys: approversOf(configuration).map(({ publicKey }) => publicKey),
      threshold: thresholdOf(configuration),
    },
    retired: new Set(configuration.retired.map(({ publicKey }) => textOfBytes(publicKey))),
  };
}

/** The keys whose owners have signed for a new one. */
export function keysReplaced(before: Configuration, { client, payload }: ChangeCommand): readonly KeyChange[] {
  const change = decodeChange(payload);
  if (client >= standbyClientsFrom || !change.ok) return [];
  return change.value.steps.flatMap(({ step }) => {
    if (step?.$case !== "put" || step.value.consent.length === 0) return [];
    const { role, member } = step.value;
    const old = groupOf(before, role).find(({ id }) => id === member?.id);
    if (old === undefined || member === undefined || sameBytes(old.publicKey, member.publicKey)) return [];
    return [{ from: hashOf(old), to: hashOf(member) }];
  });
}

/** A key as the state machine has it: its SHA-256, as a string of 32 characters below 256. */
export function hashOf({ publicKey }: { readonly publicKey: Uint8Array }): string {
  return textOfBytes(sha256(publicKey));
}

function groupOf({ validators, standbys, clients, admins }: Configuration, role: string): Configuration["clients"] {
  switch (role) {
    case "validator":
      return validators;
    case "standby":
      return standbys;
    case "client":
      return clients;
    default:
      return admins;
  }
}
