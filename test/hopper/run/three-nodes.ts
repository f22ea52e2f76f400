/** Contracts three times over: compiled, by the reference evaluator, and restored from exported bytes after each command. */
import type { ExecutionContext } from "ava";
import { defaultRules, type Rules } from "../../../hopper/ir/rules.ts";
import { encode, textOfBytes } from "../../../hopper/run/codec/canonical.ts";
import { moduleNamed } from "../../../hopper/run/machine.ts";
import type { Value } from "../../../hopper/run/value.ts";
import { sha256 } from "../../../pools/sha256.ts";
import type { ContractCommand } from "../../../state-machine/contract-command.ts";
import { encodeContractCommand } from "../../../state-machine/contract-command.ts";
import { type Contracts, createContracts, exportContracts, importContracts } from "../../../state-machine/contracts.ts";
import type { Outcome } from "../../../state-machine/outcome.ts";
import { applyContractCommand, given, signatures } from "../../state-machine/step-contracts.ts";

/** Who signs all commands, and who may upgrade: `key("…")` of Hopper. */
export const owner: string = textOfBytes(sha256(new TextEncoder().encode("owner")));
export const ownerKey: string = `key("${Buffer.from(owner, "latin1").toString("hex")}")`;

export type Nodes = {
  readonly compiled: Contracts;
  readonly publish: (source: string) => Outcome;
  /** Arguments as values; a command that fails must leave all as it was. */
  readonly call: (module: string, command: string, ...args: readonly Value[]) => Outcome;
};

export function startNodes(t: ExecutionContext, rules: Rules = defaultRules): Nodes {
  const compiled = createContracts({ sha256, evaluator: "compiled", signatures, rules });
  const reference = createContracts({ sha256, evaluator: "reference", signatures, rules });
  let restored = createContracts({ sha256, signatures, rules });
  let steps = 0;
  const step = (command: ContractCommand): Outcome => {
    const bytes = encodeContractCommand(command);
    const before = exportContracts(compiled);
    const [first, ...others] = [compiled, reference, restored].map((contracts) =>
      applyContractCommand(contracts, bytes, given([owner])),
    );
    if (first === undefined) throw new Error("assert: there are three nodes");
    for (const other of others) t.deepEqual(other, first);
    const after = exportContracts(compiled);
    if (!first.ok) t.deepEqual(after, before, "what fails changes nothing");
    t.deepEqual(exportContracts(reference), after);
    t.deepEqual(exportContracts(restored), after);
    const evaluator = steps++ % 2 === 0 ? "reference" : "compiled";
    const read = importContracts(after, { sha256, signatures, evaluator, rules });
    if (!read.ok) throw new Error(read.reason);
    restored = read.contracts;
    return first;
  };
  return {
    compiled,
    publish: (source) => step({ kind: "publish", path: /^module (\S+)/.exec(source)?.[1] ?? "", source }),
    call: (module, command, ...args) => {
      const linked = moduleNamed(compiled.machine, module);
      const params = linked?.ir.commands.find(({ name }) => name === command)?.params ?? [];
      const bytes = params.map(({ shape }, i) => encode(args[i] ?? 0, shape, linked?.ir.shapes ?? []));
      return step({ kind: "call", module, command, args: bytes, gasLimit: 1_000_000, expect: [] });
    },
  };
}
