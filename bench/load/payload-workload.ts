/** The workload of `--payload`: a contract discards each command's text, so only its size costs time. */
import type { ContractCall } from "../../client/contracts/encode-call.ts";
import type { WorkloadSetup, WorkloadTurn } from "../../client/workload.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";

const path = "bench/payload";

export async function setup({ ledger }: WorkloadSetup): Promise<void> {
  const source = `module ${path}\n\ncommand discard (_text : Text) = ()\n`;
  await ledger.send(encodeContractCommand({ kind: "publish", path, source }));
}

export function next({ payload = 0 }: WorkloadTurn): ContractCall {
  return { module: path, command: "discard", args: { _text: "x".repeat(payload) } };
}
