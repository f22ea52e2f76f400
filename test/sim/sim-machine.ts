/** The state machine of a simulated node: the demo's model, and validators' reports of their checkpoints. */

import type { Checkpoint } from "../../actors/applier/checkpoints.ts";
import type { StateMachine } from "../../actors/applier.ts";
import type { Heard } from "../../actors/receiver/statements.ts";
import { afterCommitted } from "../../consensus/committed-change.ts";
import { decodeContractCommand } from "../../state-machine/contract-command.ts";
import { encodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { validatorClientsFrom } from "../../wire/commanders.ts";
import { isConfigurationCommand } from "../../wire/configuration.ts";
import { faultyMax } from "../../wire/quorum.ts";
import { type ClientId, type Configuration, type LogIndex, textOfBytes } from "../../wire/types.ts";
import { frozen } from "../actors/echo-machine.ts";
import { apply, createLedger, stateHash } from "../state-machine/demo/model-ledger.ts";

export type SimMachine = StateMachine & Heard;

/** For runs in which validators report no checkpoints. */
export function plainMachine(configuration: Configuration): SimMachine {
  const ledger = createLedger();
  return {
    apply: (payload) => encodeOutcome(apply(ledger, payload)),
    query: (question) => question,
    stateHash: () => stateHash(ledger),
    freeze: () => frozen(stateHash(ledger)),
    agreed: () => undefined,
    configuration: () => configuration,
    clockShown: () => undefined,
    saidUpTo: () => 0,
    now: () => 0,
    reported: () => ({ time: 0, index: 0, timedUpTo: 0 }),
  };
}

type Applied = readonly [payload: string, client: ClientId, index: LogIndex];

/** Its state's bytes are the commands that it has applied since the configuration `first`. */
export function reportingMachine(first: Configuration, state: Uint8Array | undefined): SimMachine {
  const plain = plainMachine(first);
  const history: Applied[] = [];
  const reports = new Map<number, Checkpoint>();
  let configuration = first;
  let agreed: Checkpoint | undefined;
  const saidUpTo = (validator: number): number => reports.get(validator)?.index ?? 0;

  function report(validator: number, said: Checkpoint): void {
    if (said.index <= saidUpTo(validator)) return;
    reports.set(validator, said);
    const { validators } = configuration;
    const same = validators.filter(({ id }) => reports.get(id)?.hash === said.hash);
    if (same.length >= validators.length - faultyMax(validators.length)) agreed = said;
  }

  const machine: SimMachine = {
    ...plain,
    apply: (payload, client, index) => {
      history.push([textOfBytes(payload), client, index]);
      if (isConfigurationCommand(configuration, client))
        configuration = afterCommitted(configuration, { client, payload }, index);
      const said = client >= validatorClientsFrom ? decodeContractCommand(payload) : undefined;
      if (said?.kind === "state") report(client - validatorClientsFrom, said);
      return plain.apply(payload, client, index);
    },
    freeze: () => frozen(Buffer.from(JSON.stringify(history))),
    agreed: () => agreed,
    configuration: () => configuration,
    saidUpTo,
  };
  const earlier: readonly Applied[] = state === undefined ? [] : JSON.parse(Buffer.from(state).toString());
  for (const [payload, client, index] of earlier)
    machine.apply(Uint8Array.from(Buffer.from(payload, "latin1")), client, index);
  return machine;
}
