/**
 * The checker's thread. It takes the calls and queries that are too much work for one turn of the replica's thread.
 *
 * In    calls by Comlink from checker-link.ts: the published sources, and texts
 * Out   encoded calls and compiled queries; undefined for a text that takes more than `checkStepsMax`
 * Owns  a checked copy of each module that a text has needed, and no rows
 */

import { workerData } from "node:worker_threads";
import { expose } from "comlink";
import type { ContractCall } from "../../client/contracts/encode-call.ts";
import { withinAllowance } from "../../hopper/core/budget.ts";
import { rulesOf } from "../../hopper/ir/rules.ts";
import type { NamedMember } from "../../hopper/json/member-names.ts";
import { lowerModule } from "../../hopper/lower/lower-module.ts";
import { endpointOf } from "../../pools/endpoint.ts";
import { type CompiledQuery, compileQuery } from "../../state-machine/query.ts";
import { type PublishedSource, recheck, startRecheck } from "../../state-machine/recheck.ts";
import { argumentGasMax, checkStepsMax } from "../limits.ts";
import { type Encoded, encodeWithin } from "./encode-within.ts";
import { standardModule } from "./published-sources.ts";

export type CheckerService = {
  /** The modules for the next text, each after its imports and its earlier versions. */
  readonly learn: (rules: number, sources: readonly PublishedSource[]) => void;
  readonly compileQuery: (hash: string, expression: string) => CompiledQuery | undefined;
  /** `hashes` has the version of each published path that the call names. */
  readonly encodeCall: (
    call: ContractCall,
    hashes: ReadonlyMap<string, string | undefined>,
    members: readonly NamedMember[],
  ) => Encoded;
};

let modules = startRecheck(rulesOf(1));

const service: CheckerService = {
  learn: (rules, sources) => {
    if (rules !== modules.rules.number) modules = startRecheck(rulesOf(rules));
    for (const source of sources) if (!modules.checked.has(source.hash)) recheck(modules, source);
  },
  compileQuery: (hash, expression) => {
    const { rules, checked, stopped, sources } = modules;
    const [module, source] = [checked.get(hash), sources.find((one) => one.hash === hash)?.source];
    if (module === undefined || source === undefined) throw new Error("assert: the modules are sent first");
    const queried = { module, source, ir: lowerModule(module, rules), rules, isStopped: stopped.has(hash), checked };
    return withinAllowance(checkStepsMax, () => compileQuery(queried, expression));
  },
  encodeCall: (call, hashes, members) => {
    const found = new Map(
      [...hashes].map(([path, hash]) => [path, modules.checked.get(hash ?? "") ?? standardModule(path)]),
    );
    return encodeWithin({ steps: checkStepsMax, gas: argumentGasMax }, call, (path) => found.get(path), members);
  },
};

expose(service, endpointOf(workerData.port));
