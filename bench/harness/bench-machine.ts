/** The state machine of a node with the accounts that floods use. */
import { createNodeStateMachine } from "../../cluster/replica/node-state-machine.ts";
import { configurationOf } from "../../wire/configuration.ts";
import { benchCluster, benchPayload } from "./signed-commands.ts";

const nobody = configurationOf({ name: "bench", validators: [], clients: [], admins: [] });

/** Returns a function that applies a transfer and returns the outcome's bytes, which are valid until its next call. */
export function startBenchMachine(): () => Uint8Array {
  const stateMachine = createNodeStateMachine(benchCluster, nobody);
  let index = 0;
  for (const text of ["CreateAccount Acct1", "CreateAccount Acct2", "AdjustAccount Acct1 1000000000%1"]) {
    stateMachine.apply(new TextEncoder().encode(text), 1, ++index);
  }
  return () => stateMachine.apply(benchPayload, 1, ++index);
}
