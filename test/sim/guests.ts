/**
 * Clients that come, replace their keys and go while the members change. They send commands without end, and nobody waits for the
 * answers: a command may lose its key on the way.
 */
import { consentInput, type Put, possessionInput, type Step } from "../../wire/change.ts";
import { commandWriter } from "../../wire/command-writer.ts";
import type { ClientId, Configuration, RequestId } from "../../wire/types.ts";
import { seedFor } from "./crypto.ts";
import type { Operator } from "./operator.ts";

const guestsFrom = 900;
const empty = new Uint8Array();

/** The guest in a configuration, and how often it has replaced its key. */
export function guestIn({
  clients,
  retired,
}: Configuration): { readonly id: number; readonly keys: number } | undefined {
  const guest = clients.find(({ id }) => id >= guestsFrom);
  if (guest === undefined) return undefined;
  return { id: guest.id, keys: retired.filter(({ role, id }) => role === "client" && id === guest.id).length };
}

/** Of the key that a guest has after so many others. */
export const guestKeyName = (id: number, keys: number): string => `guest ${id}, key ${keys}`;

/** A step that adds a guest, replaces its key or removes it. */
export function drawGuestStep(operator: Operator): Step {
  const { choose, membership } = operator;
  const guest = guestIn(membership.newest().configuration);
  if (guest === undefined) {
    const former = membership.newest().configuration.retired.filter(({ role }) => role === "client");
    return { $case: "put", value: cardOf(operator, Math.max(guestsFrom, ...former.map(({ id }) => id + 1)), 0) };
  }
  const { id, keys } = guest;
  if (choose.chance(0.5)) return { $case: "remove", value: { role: "client", id } };
  const card = cardOf(operator, id, keys + 1);
  const input = consentInput(membership.newest().cluster, card);
  return {
    $case: "put",
    value: { ...card, consent: operator.crypto.engine.sign(input, seedFor(guestKeyName(id, keys))) },
  };
}

function cardOf({ crypto, membership }: Operator, id: number, keys: number): Put {
  const seed = seedFor(guestKeyName(id, keys));
  const publicKey = crypto.publicKeyOf(seed);
  const possession = crypto.engine.sign(possessionInput(membership.newest().cluster, publicKey), seed);
  const member = { id, name: `guest ${id}`, publicKey, peers: "", clients: "" };
  return { role: "client", member, possession, consent: empty };
}

export function planGuests(operator: Operator): void {
  const { crypto, membership, nodes, schedule, choose, put, noteSigned, healed } = operator;
  const { cluster } = membership.newest();
  let request = 0;
  const next = (): void => {
    // A saved tape ends in zeros, and without a pause time would stand still.
    schedule.after(80 * (choose.next() || 1), () => {
      if (healed()) return;
      const guest = guestIn(membership.newest().configuration);
      if (guest !== undefined) {
        const payload = Buffer.from(`CreateAccount guest${++request}`);
        noteSigned(payload);
        const sign = (input: Uint8Array): Uint8Array =>
          crypto.engine.sign(input, seedFor(guestKeyName(guest.id, guest.keys)));
        const client = guest.id as ClientId;
        const frame = commandWriter(cluster, client, sign)(request as RequestId, payload);
        for (const { id } of nodes) if (choose.chance(0.5)) put(client, id, frame);
      }
      next();
    });
  };
  next();
}
