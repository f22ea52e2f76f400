/**
 * The applier's statements: a validator puts the time into the log while a contract asks for it, and the hash of its state at each
 * checkpoint.
 *
 * In    ticks of the applier's host
 * Out   `frame` to receiver: commands that are signed with the node's key
 * Owns  their request numbers, and the pauses between repeats
 * Rule  docs/decisions/0013-agreed-time.md, 0020-checkpoints.md
 */
import { encodeContractCommand, type ValidatorCommand } from "../../state-machine/contract-command.ts";
import { clientIdOf } from "../../wire/commanders.ts";
import type { Configuration, NodeId, RequestId } from "../../wire/types.ts";
import type { State as Applier } from "../applier/applier-state.ts";
import type { Post } from "../mailbox.ts";

/** How old the last statement of the time may get. */
const sayEveryMs = 5_000;
/** While statements do not reach the log, because there is no quorum, they are repeated less and less often, down to this. */
const sayAtLeastEveryMs = 60_000;
/** Stands for the connection of a node's own commands; real connections are numbered from 1. */
export const ownConnection = 0;

/** The state machine's record of validators' statements. */
export type Heard = {
  readonly configuration: () => Pick<Configuration, "validators" | "readOnly">;
  /** The last time that a validator stated, in milliseconds since 1970; undefined while no contract asks for the time. */
  readonly clockShown: (validator: number) => number | undefined;
  /** The last checkpoint whose state it has stated. */
  readonly saidUpTo: (validator: number) => number;
};

/** `heard` is the last statement of this kind that had reached the log at `saidAt`. */
type Patience = { saidAt: number; heard: number; waitMs: number };

type Config = {
  readonly self: NodeId;
  readonly applier: Pick<Applier, "checkpoints" | "clients">;
  readonly machine: Heard;
  /** Signs a command as this validator. */
  readonly write: (request: RequestId, payload: Uint8Array) => Uint8Array;
};

export type Statements = Config & { readonly clock: Patience; readonly state: Patience; lastRequest: number };

export function createStatements(config: Config): Statements {
  const patience = (): Patience => ({ saidAt: 0, heard: -1, waitMs: sayEveryMs });
  return { ...config, clock: patience(), state: patience(), lastRequest: 0 };
}

/** The statements that are due. `time` is the clock that contracts see, which may be set back; `now` never goes back. */
export function tickStatements(own: Statements, time: number, now: number): readonly Post[] {
  const { self, applier, machine } = own;
  const { validators, readOnly } = machine.configuration();
  if (readOnly !== "" || !validators.some(({ id }) => id === self)) return [];
  const due: ValidatorCommand[] = [];
  const shown = machine.clockShown(self);
  if (shown !== undefined && time - shown >= sayEveryMs && isDue(own.clock, shown, now))
    due.push({ kind: "clock", time });
  const [checkpoint, saidUpTo] = [applier.checkpoints.own.at(-1), machine.saidUpTo(self)];
  if (checkpoint !== undefined && checkpoint.index > saidUpTo && isDue(own.state, saidUpTo, now))
    due.push({ kind: "state", ...checkpoint });
  // Numbers continue from the log, not from the clock: after a clock was set back, its numbers would be refused.
  own.lastRequest = Math.max(own.lastRequest, applier.clients.get(clientIdOf(self))?.window.highest ?? 0);
  return due.map((command) => ownCommand(own.write(++own.lastRequest as RequestId, encodeContractCommand(command))));
}

/** A node's own command takes the same way as a client's. */
export function ownCommand(frame: Uint8Array): Post {
  return { to: "receiver", mail: { kind: "frame", entrance: "client", connection: ownConnection, frame } };
}

function isDue(patience: Patience, heard: number, now: number): boolean {
  const isRepeat = heard === patience.heard;
  if (isRepeat && now - patience.saidAt < patience.waitMs) return false;
  patience.waitMs = isRepeat ? Math.min(2 * patience.waitMs, sayAtLeastEveryMs) : sayEveryMs;
  patience.saidAt = now;
  patience.heard = heard;
  return true;
}
