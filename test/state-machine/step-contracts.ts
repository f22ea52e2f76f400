/** Steps contracts by one command, with real signatures and without a log. */
import { nobleEngine } from "../../pools/noble.ts";
import { type ContractCommand, encodeContractCommand } from "../../state-machine/contract-command.ts";
import {
  type CommandContext,
  type Contracts,
  runContractCommand,
  type SignatureCheck,
} from "../../state-machine/contracts.ts";
import type { Outcome } from "../../state-machine/outcome.ts";
import { outcomeOf } from "../../state-machine/show-outcome.ts";

export const signatures: SignatureCheck = { cluster: new Uint8Array(32).fill(7), verify: nobleEngine.verify };

export function given(signers: Iterable<string>, index = 1): CommandContext {
  return { signers: new Set(signers), now: 0, index };
}

export function applyContractCommand(contracts: Contracts, payload: Uint8Array, context: CommandContext): Outcome {
  return outcomeOf(contracts.machine, runContractCommand(contracts, payload, context));
}

/** Steps by a command that these keys have signed. */
export function stepBy(contracts: Contracts, signers: Iterable<string>, command: ContractCommand, index = 1): Outcome {
  return applyContractCommand(contracts, encodeContractCommand(command), given(signers, index));
}
