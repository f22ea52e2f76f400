/** Gives the actors the validators' reports as commands of the built-in state machine. */
import type { ReportCodec } from "../../actors/applier/reports.ts";
import { reportFormat } from "../../actors/applier/snapshot.ts";
import {
  decodeContractCommand,
  encodeContractCommand,
  isValidatorCommand,
} from "../../state-machine/contract-command.ts";
import { timeMax } from "../../state-machine/entry-times.ts";
import { saysOk } from "../../state-machine/outcome-bytes.ts";
import { textOfBytes } from "../../wire/types.ts";

export const reportCodec: ReportCodec = {
  encode: encodeContractCommand,
  decode: (payload) => {
    const command = decodeContractCommand(payload);
    return command !== undefined && isValidatorCommand(command) ? command : undefined;
  },
  isAccepted: saysOk,
  timeMax,
};

/** The payload of the command in which a validator reports the hash of its state. */
export function reportPayload(index: number, hash: Uint8Array, format: number = reportFormat): Uint8Array {
  return encodeContractCommand({ kind: "state", index, format, hash: textOfBytes(hash) });
}
