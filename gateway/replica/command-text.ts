/** Writes logged commands for people: the demo's are texts, those for contracts are bytes. */

import type { NamedShape, Shape } from "../../hopper/ir/ir.ts";
import { bytesOfText } from "../../hopper/run/codec/canonical.ts";
import { decode } from "../../hopper/run/codec/decode.ts";
import { type Machine, moduleNamed } from "../../hopper/run/machine.ts";
import { showUpTo } from "../../hopper/run/print/show.ts";
import {
  type ContractCommand,
  decodeContractCommand,
  isContractCommand,
} from "../../state-machine/contract-command.ts";

/** Characters of one argument. */
const shownMax = 200;

/** Arguments are shown by the module's newest version, or in hex if they do not fit it. */
export function commandText(payload: Uint8Array, machine: Machine): string {
  if (!isContractCommand(payload)) return new TextDecoder().decode(payload);
  const command = decodeContractCommand(payload);
  return command === undefined ? hex(payload) : textOf(command, machine);
}

function textOf(command: ContractCommand, machine: Machine): string {
  switch (command.kind) {
    case "publish":
      return `publish ${command.path}`;
    case "call": {
      const ir = moduleNamed(machine, command.module)?.ir;
      const params = ir?.commands.find(({ name }) => name === command.command)?.params;
      const args = command.args.map((bytes, i) => shown(bytes, params?.[i]?.shape, ir?.shapes ?? []));
      return `${command.module}.${command.command}(${args.join(", ")})`;
    }
    case "policy": {
      const [who, policy] = [command.who, command.policy].map(
        (one) => showUpTo(shownMax, one, { of: "Principal" }, []).text,
      );
      return `${policy} speaks for ${who}`;
    }
    case "signed":
      return `${textOf(command.inner, machine)}, signed by ${command.keys.length} keys`;
    case "clock":
      return `clock ${new Date(command.time).toJSON() ?? command.time}${command.applied ? ` at index ${command.applied.index}` : ""}`;
    case "state":
      return `state at index ${command.index}`;
  }
}

function shown(bytes: string, shape: Shape | undefined, shapes: readonly NamedShape[]): string {
  const read = shape === undefined ? undefined : decode(bytes, shape, shapes);
  if (shape === undefined || read?.ok !== true) return hex(bytesOfText(bytes));
  return showUpTo(shownMax, read.value, shape, shapes).text;
}

function hex(bytes: Uint8Array): string {
  return `0x${Buffer.from(bytes.subarray(0, shownMax / 2)).toString("hex")}${bytes.length > shownMax / 2 ? "…" : ""}`;
}
