/** One running command: its gas, depth and signers, its changes and its events. */

import { type CostTable, limits, sizeCharges, surcharges } from "../ir/cost-table.ts";
import type { IrModule } from "../ir/ir.ts";
import type { Rules } from "../ir/rules.ts";
import { Assets } from "./assets.ts";
import type { Span } from "./codec/byte-strings.ts";
import { bytesPerWeightMax, encodePrincipal, type WeigherOfAll } from "./codec/canonical.ts";
import { weight } from "./compare.ts";
import { exceedsGas } from "./decoding-gas.ts";
import { fault } from "./fault.ts";
import { hasSigned } from "./has-signed.ts";
import type { Expectation } from "./moves.ts";
import { gasOfStoredParts } from "./parts-gas.ts";
import { policyLooksMax, policyOf } from "./policies.ts";
import { Journal } from "./tables/journal.ts";
import type { Seen, Table } from "./tables/table.ts";
import { type Bytes, type Data, type List, principal, type Value } from "./value.ts";

/** A module with its references resolved. */
export type Linked = {
  /** Replaced, like `compiled`, before the module runs under other rules. */
  ir: IrModule;
  /** All versions of a module share their lineage, and its tables. */
  readonly lineage: string;
  readonly tables: readonly LinkedTable[];
  /** By event: computes the weight of all its fields together. */
  readonly eventWeighers: readonly WeigherOfAll[];
  /** The modules that it imports directly, by hash in hex. */
  readonly modules: ReadonlyMap<string, Linked>;
  /** Finds the others, like any published module. A list of them in each module would grow with the square of a chain of imports. */
  readonly findModule: (hash: string) => Linked | undefined;
  /** The functions of the fast evaluator; empty with the reference evaluator. */
  compiled: readonly Compiled[];
  /** True if the rules in force refuse its source. Its code then runs only where it cannot write. */
  isStopped?: boolean;
};

export type LinkedTable = Seen & {
  /** The earlier version that declared the table or last migrated it. Guards read rows by that version's type. */
  readonly founder?: Linked | undefined;
  /** The same for the rows that this version migrates. */
  readonly migratedFrom?: Linked | undefined;
};

/** Runs on captured values and arguments. */
export type Compiled = (execution: Execution, ...values: Value[]) => Value;

export type Emitted = { readonly module: Linked; readonly event: number; readonly fields: readonly Value[] };
export type Promised = {
  readonly tables: readonly Table[];
  readonly unit: Value;
  /** The accounts whose rows may change. `amounts` and `gains` have the same length: by how much, and whether up or down. */
  readonly accounts: readonly Value[];
  readonly amounts: readonly Value[];
  readonly gains: readonly boolean[];
};

export type Signers = Pick<ReadonlySet<string>, "has">;

/** Who signed the command, the time in the log, and the gas that it may use. */
export type Circumstances = {
  /** SHA-256 of the public keys that signed, each as a string of 32 characters below 256. */
  readonly signers: Signers;
  /** Milliseconds since 1970; NaN if the time is unknown, so that reading it faults. */
  readonly now: number;
  readonly gasLimit: number;
  readonly expect?: readonly Expectation[];
  /** The gas for decoding the arguments and the expectations, which is spent first. Default: 0. */
  readonly inputGas?: number;
};

/** Provided by a machine to everything that runs on it. */
export type Ground = {
  /** The hash function is passed in, since this folder has no access to the platform's. */
  readonly sha256: (bytes: Uint8Array) => Uint8Array;
  /** Who signs for principals whose keys were changed, and for roles. */
  readonly policies: Table;
  readonly rules: Rules;
  /** Compiles a module that was compiled under other rules. */
  readonly renew: (module: Linked) => void;
};

/** Each comparison of a row with a `moves` is charged once more for every so many bytes of its unit and accounts. */
const promiseBytes = 512;
const accountBytes = 128;
/** From rules 3 on, also for every so many tables that it observes. */
const promiseTables = 16;

// Start lists with their first item: V8 reserves room for 17 when an empty list is pushed to. Until then all share one.
const noEvents: Emitted[] = [];
const nonePromised: Promised[] = [];

export class Execution {
  readonly ground: Ground;
  readonly costs: CostTable;
  circumstances: Circumstances;
  /** False for a query, where writing faults. */
  mayWrite: boolean;
  readonly journal: Journal;
  readonly assets: Assets = new Assets(this);
  events: Emitted[] = noEvents;
  promises: Promised[] = nonePromised;
  /** How often each row is charged for comparing it with all `moves`. */
  promised = 0;
  gasLeft: number;
  depth = 0;
  hasReadTime = false;
  #visited = 0;
  nesting = 0;
  /** Modules that have signed in this command: their tables need no second look. */
  readonly actors: Set<Linked> = new Set();
  /** Modules that the command has entered. The first is kept apart, since there is mostly no other. */
  #first: Linked | undefined;
  readonly #others = new Set<Linked>();

  constructor(ground: Ground, circumstances: Circumstances, mayWrite: boolean) {
    this.ground = ground;
    this.journal = new Journal(ground.rules.bounds);
    this.costs = ground.rules.costs;
    this.circumstances = circumstances;
    this.mayWrite = mayWrite;
    this.gasLeft = Math.min(circumstances.gasLimit, limits.gas);
  }

  /** Reuses the object for the next command, which is faster than a new one. The journal was settled or rolled back before. */
  restart(circumstances: Circumstances, mayWrite: boolean): void {
    this.circumstances = circumstances;
    this.mayWrite = mayWrite;
    this.events = noEvents;
    this.promises = nonePromised;
    this.promised = 0;
    this.gasLeft = Math.min(circumstances.gasLimit, limits.gas);
    this.assets.restart();
    this.depth = 0;
    this.hasReadTime = false;
    this.#visited = 0;
    this.nesting = 0;
    this.#first = undefined;
    if (this.actors.size > 0) this.actors.clear();
    if (this.#others.size > 0) this.#others.clear();
  }

  readTime(): number {
    this.hasReadTime = true;
    const { now } = this.circumstances;
    return Number.isNaN(now) ? fault("Missing", "TimeUnknown") : now;
  }

  spend(gas: number): void {
    this.gasLeft -= gas;
    if (this.gasLeft < 0) {
      this.gasLeft = 0;
      fault("OutOfGas");
    }
  }

  /** The weight at which weighing stops, if each gas pays for so many bytes. Before rules 6, a fault of the value itself comes first. */
  weightMax(bytesPerGas: number, gas: number = this.gasLeft): number {
    return this.ground.rules.number >= 6 ? bytesPerGas * (gas + 1) : Number.POSITIVE_INFINITY;
  }

  /** Returns a weight that was computed up to `most`, or faults with OutOfGas if it exceeds that. */
  within(size: number, most: number): number {
    if (size > most) this.spend(this.gasLeft + 1);
    return size;
  }

  /** The weight of a value. The caller charges for it, at least one gas for so many bytes. */
  weigh(value: Value, bytesPerGas: number, gas: number = this.gasLeft): number {
    const most = this.weightMax(bytesPerGas, gas);
    return this.within(weight(value, most), most);
  }

  canPayKey(bytes: number): boolean {
    return bytes <= this.costs.writeBytesPerGas * this.gasLeft;
  }

  /** Faults only where `placeOf` would after decoding the row, since it differs between nodes which rows are decoded already. */
  beforeDecoding(row: Span): void {
    const weightMax = sizeCharges.freeRowBytes + this.weightMax(this.costs.writeBytesPerGas);
    this.within(row.end - row.start, bytesPerWeightMax * weightMax);
    if (exceedsGas(this.ground.rules, row, this.gasLeft)) this.spend(this.gasLeft + 1);
  }

  /** The weight that `visit` has counted. */
  get visited(): number {
    return this.#visited;
  }

  /** Counts a walk over a value of this weight, and charges for what exceeds `visitedBytes`. */
  visit(size: number): void {
    const { visitedBytes, visitedByteGas } = this.ground.rules.bounds;
    this.#visited += size;
    if (this.#visited > visitedBytes) this.spend(visitedByteGas * Math.min(size, this.#visited - visitedBytes));
  }

  /** Has to be called before a function runs, and `leave` after it. */
  enter(module: Linked, nesting: number): void {
    if (module.isStopped === true && this.mayWrite) fault("Expired", "ModuleStopped");
    this.depth++;
    this.nesting += nesting;
    if (this.depth > limits.callDepth || this.nesting > limits.nesting) fault("DepthExceeded");
    if (this.#first !== module) this.#come(module);
  }

  #come(module: Linked): void {
    if (this.#others.has(module)) return;
    if (this.#first === undefined) this.#first = module;
    else this.#others.add(module);
    this.spend(this.costs.module);
  }

  leave(nesting: number): void {
    this.depth--;
    this.nesting -= nesting;
  }

  emit(one: Emitted): void {
    if (this.events.length === 0) this.events = [one];
    else this.events.push(one);
  }

  /** The unit and the accounts are compared with those of rows at the end, so they are weighed like all compared values. */
  promise(one: Promised): void {
    const [table] = one.tables;
    if (table === undefined) throw new Error("assert: a promise is about tables");
    let size = 0;
    for (const account of one.accounts) size += accountBytes + this.#weighPromised(table, [0, one.unit, account]);
    const ofTables = this.ground.rules.number >= 3 ? Math.floor(one.tables.length / promiseTables) : 0;
    const more = Math.floor(size / promiseBytes) + ofTables;
    this.spend(more * this.costs.movesRow);
    if (this.promises.length >= surcharges.freeMoves && this.ground.rules.number >= 5)
      this.spend(surcharges.laterMoves + surcharges.laterMovesTable * one.tables.length);
    this.visit(size - accountBytes * one.accounts.length);
    this.promised += 1 + more;
    if (this.promises.length === 0) this.promises = [one];
    else this.promises.push(one);
  }

  /** From rules 6 on, a large unit and account cost as much as a key. */
  #weighPromised(table: Table, key: Data): number {
    const { writeBytesPerGas } = this.costs;
    const most = surcharges.smallBytes + this.weightMax(writeBytesPerGas);
    const size = this.within(table.weighKey(key, most), most);
    if (size > surcharges.smallBytes && this.ground.rules.number >= 6)
      this.spend(Math.ceil(size / writeBytesPerGas) + gasOfStoredParts(this, key, size));
    return size;
  }

  /** Whether enough keys have signed for this principal. */
  hasSigned(who: Data): boolean {
    return this.ground.rules.number >= 4 ? hasSigned(this, who) : this.#hasSignedBefore4(who);
  }

  /** The answer is no if it takes more than `looks` visits to principals. That does not bound their bytes, nor so the gas. */
  #hasSignedBefore4(who: Data, deep = 0, looks: number = Number.POSITIVE_INFINITY): boolean {
    this.spend(this.costs.signer);
    if (deep > 16) return false;
    if (who[0] === principal.role) this.spendPrincipal(who);
    const policy = policyOf(this.ground.policies, who);
    if (policy !== undefined) {
      const left = Math.min(looks, policyLooksMax) - 1;
      return left >= 1 && this.#hasSignedBefore4(policy, deep + 1, left);
    }
    const [tag, first, second] = who;
    if (tag === principal.key) return this.circumstances.signers.has((first as Bytes).bytes);
    if (tag !== principal.atLeast) return false;
    return this.#hasQuorum(first as number, second as List, deep + 1, looks);
  }

  #hasQuorum(count: Value, of: List, deep: number, looks: number): boolean {
    // Everyone gets the same share, whatever the others use.
    const share = looks / of.items.length;
    if (share < 1) return false;
    let signed = 0;
    const seen = new Set<string>();
    for (const who of of.items) {
      const bytes = this.#bytesOf(who as Data);
      // A principal that is listed twice counts once, but comparing it has a cost.
      if (seen.has(bytes)) {
        this.spend(this.costs.signer);
        continue;
      }
      seen.add(bytes);
      if (this.#hasSignedBefore4(who as Data, deep, share)) signed++;
    }
    return typeof count === "number" && count > 0 && signed >= count;
  }

  /** Charges for encoding a principal. */
  spendPrincipal(who: Data): void {
    const size = this.weigh(who, this.costs.textBytesPerGas);
    this.spend(Math.ceil(size / this.costs.textBytesPerGas));
    this.visit(size);
    if (this.ground.rules.number >= 6) this.spend(gasOfStoredParts(this, who, size));
  }

  #bytesOf(who: Data): string {
    if (who[0] !== principal.key) this.spendPrincipal(who);
    return encodePrincipal(who);
  }
}
