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
import { machineAt } from "./machines.ts";
import type { PublicRows } from "./public-rows.ts";
import { changedAt, contentOf, documentsOf, isErased, type StoredStep } from "./store.ts";

function partyOf({ folder }: Host, principal: string): DealParty {
  const { card } = [...folder.own(), ...folder.partners()].find((one) => one.card.principal === principal) ?? {};
  return { name: card?.name ?? null, principal };
}

/** The deal has to be in the store, or the view has to have its row. */
export function showDeal(host: Host, id: string, { row, erasures }: PublicRows): DealState {
  const deal = host.store.deal(id);
  const standing = row === undefined ? "lost" : row.head === deal?.head ? "open" : "behind";
  return {
    id,
    parties: (row ?? deal)?.parties.map((principal) => partyOf(host, principal)) ?? [],
    contract: deal?.contract ?? null,
    state: deal?.isErased ? "erased" : standing,
    steps: row?.steps ?? 0,
    head: row?.head ?? null,
    changed: changedAt(host.store, id),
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
  const deal = store.deal(id);
  if (command?.kind !== "call" || deal === undefined) return {};
  const module = machines.get(id)?.machine.module ?? machineAt(machines, store, deal).module;
  const { command: name, args } = showTypedCall(command, interfaceOfModule(module));
  const { ok, text, diff: changes } = showOutcome(contentOf(store, head, positions.outcome));
  const { gas = 0, value = [], events = [], rows = [] } = typedOutcome({ ok, text, changes });
  return { call: { command: name, args }, text, gas, value, events, rows };
}
