/** Keeps the private machines of the deals that were used last. A machine is only a cache: the deal's steps rebuild it. */
import { positions } from "../../deals/items.ts";
import { applyCall, encodeContract, openMachine, type PrivateMachine } from "../../deals/private-machine.ts";
import { type Deal, type Decided, refusal } from "../../deals/protocol.ts";
import { resultCodeOf } from "../../ledger/sqlite.ts";
import { sha256 } from "../../pools/sha256.ts";
import { exportContracts } from "../../state-machine/contracts.ts";
import { machinesMax, snapshotSteps } from "./limits.ts";
import { contentOf, type Store, saveSnapshot, snapshotOf, sourcesOf, stepsFrom } from "./store.ts";

/** `head` and `number` are of the last step that the machine has applied. */
type Loaded = { readonly machine: PrivateMachine; head: string; number: number; savedNumber: number };

/** By deal, the least recently used first. */
export type Machines = Map<string, Loaded>;

/** The machine at the deal's head, valid until the next call. The party has to have its contract. Throws if the store is damaged. */
export function machineAt(machines: Machines, store: Store, { id, steps }: Deal): PrivateMachine {
  const cached = machines.get(id);
  machines.delete(id);
  const loaded = cached !== undefined && store.held(cached.head)?.state === "done" ? cached : load(store, id);
  for (const { head, number, by, time } of stepsFrom(store, id, "done", loaded.number + 1, steps)) {
    const payload = contentOf(store, head, positions.action);
    const outcome = contentOf(store, head, positions.outcome);
    if (payload.length > 0 && !applyCall(loaded.machine, { payload, by, time }, outcome)) throw damaged(id, number);
    Object.assign(loaded, { head, number });
  }
  if (loaded.number >= loaded.savedNumber + snapshotSteps) {
    saveSnapshot(store, id, loaded.head, exportContracts(loaded.machine.contracts));
    loaded.savedNumber = loaded.number;
  }
  machines.set(id, loaded);
  for (const oldest of machines.keys().take(Math.max(machines.size - machinesMax, 0))) machines.delete(oldest);
  return loaded.machine;
}

/** The same for a caller, who may name a deal without a contract. */
export function machineOf(
  { machines, store }: { machines: Machines; store: Store },
  id: string,
): Decided<PrivateMachine> {
  const deal = store.deal(id);
  if (deal?.contract === undefined) return refusal("malformed", "this deal has no contract, and only holds documents");
  if (machines.has(id) || sourcesOf(store, id)) return { ok: true, value: machineAt(machines, store, deal) };
  return refusal("refused", "this gateway has no copy of the deal's contract; allow it with juno deal allow");
}

function load(store: Store, id: string): Loaded {
  const sources = sourcesOf(store, id);
  if (sources === undefined) throw damaged(id, 0);
  const contract = encodeContract(sources);
  const snapshot = snapshotOf(store, id);
  const step = snapshot && store.held(snapshot.head);
  const restored = step?.state === "done" ? openMachine(sha256, contract, snapshot?.state) : undefined;
  if (step !== undefined && restored?.ok)
    return { machine: restored.value, head: step.head, number: step.number, savedNumber: step.number };
  const opened = openMachine(sha256, contract);
  if (!opened.ok) throw damaged(id, 0);
  return { machine: opened.value, head: id, number: 0, savedNumber: 0 };
}

export const damageAdvice = "stop the gateway, move the file away, and run juno deal restore";

/** Names no content, since the gateway logs the message. */
export function damaged(deal: string, step: number): Error {
  return new Error(`step ${step} of deal ${deal} is damaged in deals.sqlite; ${damageAdvice}`);
}

/** SQLITE_CORRUPT, SQLITE_NOTADB, or an error of `damaged`. */
export function isDamage(error: unknown): boolean {
  return [11, 26].includes(resultCodeOf(error) ?? 0) || String(error).endsWith(damageAdvice);
}
