/** Deals and steps in the JSON of the gateway's answers. */
import { interfaceOfModule } from "../../client/contracts/written-call.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import { positions } from "../../deals/items.ts";
import { jsonOfPayments } from "../../deals/public-step.ts";
import type { DealParty, DealState, DealStep } from "../../sdk/types.ts";
import { decodeContractCommand } from "../../state-machine/contract-command.ts";
import { showTypedCall } from "../../state-machine/typed-call.ts";
import { typedOutcome } from "../../state-machine/typed-outcome.ts";
import type { Host } from "./host.ts";
import { machineOf } from "./machines.ts";
import type { PublicRows } from "./public-rows.ts";
import { contentOf, documentsOf, isErased, type StoredStep } from "./store.ts";

export function partyOf({ folder }: Host, principal: string): DealParty {
  const { card } = [...folder.own(), ...folder.partners()].find((one) => one.card.principal === principal) ?? {};
  return { name: card?.name ?? null, principal };
}

/** The deal has to be in the store, or the view has to have its row. */
export function showDeal(host: Host, id: string, { row, erasures, index, now }: PublicRows): DealState {
  const deal = host.store.deal(id);
  const standing = row === undefined ? "lost" : row.head === deal?.head ? "open" : "behind";
  return {
    id,
    parties: (row ?? deal)?.parties.map((principal) => partyOf(host, principal)) ?? [],
    contract: deal?.contract ?? null,
    state: deal?.isErased ? "erased" : standing,
    steps: row?.steps ?? 0,
    head: row?.head ?? null,
    changed: deal?.changed ?? 0,
    asOf: { index, time: new Date(now).toISOString() },
    erasures: erasures.map(({ party, seal, time }) => ({
      by: partyOf(host, party),
      seal,
      time: new Date(time).toISOString(),
    })),
  };
}

export function showStep(host: Host, stored: StoredStep): DealStep {
  const { store } = host;
  const { deal, number, head, by, time, index, payments, state } = stored;
  const documents = documentsOf(store, head).map(({ seal, bytes, label }) =>
    label === undefined
      ? ({ seal, state: isErased(store, deal, seal) ? "erased" : "missing" } as const)
      : ({ seal, state: "stored", ...label, bytes } as const),
  );
  return {
    deal,
    step: number,
    head,
    by: partyOf(host, by),
    time: new Date(time).toISOString(),
    index,
    ...(state === "lost" && { lost: true }),
    ...callOf(host, stored),
    payments: jsonOfPayments(payments),
    documents,
    seals: documents.map(({ seal }) => seal),
  };
}

function callOf({ store, machines }: Host, { deal: id, number, head }: StoredStep): Partial<DealStep> {
  const command = number === 0 ? undefined : decodeContractCommand(contentOf(store, head, positions.action));
  if (command?.kind !== "call") return {};
  const machine = machineOf({ store, machines }, id);
  const { command: name, args } = showTypedCall(
    command,
    machine.ok ? interfaceOfModule(machine.value.module) : undefined,
  );
  const { ok, text, diff: changes } = showOutcome(contentOf(store, head, positions.outcome));
  const { gas = 0, value = [], events = [], rows = [] } = typedOutcome({ ok, text, changes });
  return { call: { command: name, args }, text, gas, value, events, rows };
}
