/** The parts around the protocol of deals in its tests: the real contracts as the ledger, and for each party the real store and machine. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { encodeCall } from "../../client/contracts/encode-call.ts";
import { checkSource } from "../../client/contracts/known-modules.ts";
import { decodeContract, encodeContract, tryCall } from "../../deals/private-machine.ts";
import type { PublicRow, Surroundings } from "../../deals/protocol.ts";
import { bytesValue, dealModuleHash, principalText } from "../../deals/public-step.ts";
import { type Machines, machineAt } from "../../gateway/deals/machines.ts";
import { openStore, type Store } from "../../gateway/deals/store.ts";
import { standardModule } from "../../gateway/replica/published-sources.ts";
import { newestRules, rulesOf } from "../../hopper/ir/rules.ts";
import { hexOf } from "../../hopper/run/print/show.ts";
import type { Bytes, Data, List } from "../../hopper/run/value.ts";
import { loadEngine } from "../../pools/engine.ts";
import { publicKeyOf } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { createContracts, runContractCommand } from "../../state-machine/contracts.ts";
import type { Outcome } from "../../state-machine/outcome.ts";
import { answerQuestion } from "../../state-machine/query.ts";
import { outcomeOf } from "../../state-machine/show-outcome.ts";
import { accepted } from "../cluster/reason-of.ts";
import { standard } from "../state-machine/keyed-ledger.ts";

const { sign, verify } = await loadEngine("openssl");
const cluster = new Uint8Array(32).fill(9);
const seedOf = (name: string) => sha256(Buffer.from(name));
const publicKeys = new Map<string, Uint8Array>();

export function publicKeyNamed(name: string): Uint8Array {
  const key = publicKeys.get(name) ?? publicKeyOf(seedOf(name));
  publicKeys.set(name, key);
  return key;
}

export function principalNamed(name: string): string {
  return `key:${Buffer.from(sha256(publicKeyNamed(name))).toString("hex")}`;
}

export type TestContract = {
  readonly item: Uint8Array;
  readonly call: (command: string, args: Record<string, unknown>, gas?: number) => Uint8Array;
};

export function contractOf(source: string): TestContract {
  const module = accepted(checkSource({ file: "test.hop", text: source }));
  const { path, hash } = module;
  return {
    item: encodeContract({ rules: newestRules, path, hash, modules: [{ path, source }] }),
    call: (command, args, gas = 1_000_000) =>
      encodeContractCommand(accepted(encodeCall({ module: path, command, args, gas }, () => module))),
  };
}

/** It declares the types of std/money itself, which compiles faster than importing them. */
export const tab: TestContract = contractOf(`module tab
data Account = Account { owner : Principal, name : Text }
data Unit = Unit { issuer : Principal, code : Text }
table received : Principal => Nat
event Pay { u : Unit, from, to : Account, n : Nat }

command give (u : Unit, by, to : Principal, n : Nat) signed by by =
  put received[to] = (get received[to] or 0) + n
  emit Pay { u, from = Account(by, "main"), to = Account(to, "in"), n }
`);

export const usd: { readonly issuer: string; readonly code: string } = { issuer: principalNamed("bank"), code: "USD" };

const contracts = createContracts({ sha256, rules: rulesOf(newestRules), signatures: { cluster, verify } });
const anyone = { has: () => true, [Symbol.iterator]: () => [].values() };
for (const path of ["std/money", "std/deal"]) {
  const payload = encodeContractCommand({ kind: "publish", path, source: standard(path) });
  runContractCommand(contracts, payload, { signers: anyone, now: 1, index: 1 });
}

type SharedLedger = {
  /** Empties it, and gives each owner this many dollars. */
  reset(owners: readonly string[], n: number): void;
  apply(payload: Uint8Array, index: number, now: number): Outcome;
  row(deal: string): PublicRow | undefined;
  balance(owner: string, name: string): number;
};

/** All runs share one ledger, since compiling it takes longer than a run. */
export const ledger: SharedLedger = {
  reset(owners, n) {
    for (const table of contracts.machine.tables.values()) for (const row of table.unsortedRows()) table.remove(row);
    for (const owner of owners) {
      const issue = { module: "std/money", command: "issue", args: { u: usd, to: { owner, name: "main" }, n } };
      runContractCommand(contracts, encodeContractCommand(accepted(encodeCall(issue, standardModule))), {
        signers: anyone,
        now: 1,
        index: 1,
      });
    }
  },
  apply(payload, index, now) {
    return outcomeOf(contracts.machine, runContractCommand(contracts, payload, { signers: new Set(), now, index }));
  },
  row(deal) {
    const value = contracts.machine.modules.get(dealModuleHash)?.linked.tables[0]?.table.row(bytesValue(deal))?.value;
    if (value === undefined) return undefined;
    const [, parties, steps, head] = value as [number, List, number, Bytes];
    return { parties: parties.items.map((one) => principalText(one as Data)), steps, head: hexOf(head) };
  },
  balance(owner, name) {
    const expression = `get purse[Unit(${written(usd.issuer)}, "USD"), Account(${written(owner)}, "${name}")].amount or 0`;
    return Number.parseInt(answerQuestion(contracts, { module: "std/money", expression }, 1).text, 10);
  },
};

export function written(principal: string): string {
  return `key("${principal.slice("key:".length)}")`;
}

export type PartyDisk = Disposable & {
  readonly file: string;
  readonly store: Store;
  readonly machines: Machines;
  readonly own: Surroundings;
};

/** Everybody is its partner, and it allows every contract. Without `isDurable`, writes are not synced. */
export function openParty(name: string, isDurable = false): PartyDisk {
  const folder = mkdtempSync(join(tmpdir(), "juno-party-"));
  const [me, file] = [principalNamed(name), join(folder, "deals.sqlite")];
  const store = openStore(file, me, "09", isDurable ? "write" : "build");
  store.allowed = (hash) => [decodeContract(tab.item)].find((one) => one?.hash === hash);
  const machines: Machines = new Map();
  const own: Surroundings = {
    ...{ me, cluster, verify, sha256, disk: store },
    publicKey: publicKeyNamed(name),
    sign: (message) => sign(message, seedOf(name)),
    partner: (party) => ({ name: party, bytesMax: 2 ** 30 }),
    allows: () => true,
    tryCall: (deal, call) => tryCall(machineAt(machines, store, deal), call),
  };
  const dispose = () => {
    if (store.db.isOpen) store.db.close();
    rmSync(folder, { recursive: true });
  };
  return { file, store, machines, own, [Symbol.dispose]: dispose };
}
