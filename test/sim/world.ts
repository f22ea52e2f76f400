/** Everything that an invariant can see. */

import type { ActorName, Mailbox } from "../../actors/mailbox.ts";
import type { Members } from "../../actors/receiver/members.ts";
import { textOfRange } from "../../hopper/run/codec/byte-strings.ts";
import type { Refusal } from "../../wire/refusal.ts";
import type { Body, ClientId, NodeId, RequestId } from "../../wire/types.ts";
import type { Clocks } from "./clocks.ts";
import type { SimCrypto } from "./crypto.ts";
import type { Membership } from "./membership.ts";
import type { Options } from "./options.ts";
import type { SimNode } from "./sim-node.ts";

export type World = {
  /** Those of the genesis. */
  readonly members: Members;
  readonly membership: Membership;
  readonly options: Options;
  readonly clocks: Clocks;
  readonly crypto: SimCrypto;
  /** Honest nodes only. */
  readonly nodes: readonly SimNode[];
  /** Nodes that the adversary runs. */
  readonly liars: ReadonlySet<NodeId>;
  /** Payloads that clients have signed. */
  readonly signedPayloads: ReadonlySet<string>;
  /** Commands of honest clients, with the times of sending and of the answer. */
  readonly operations: readonly Operation[];
};

/** One command of an honest client; times are the numbers of events. */
export type Operation = {
  readonly client: ClientId;
  /** The number under which it took effect. */
  request: RequestId | undefined;
  readonly payload: string;
  readonly sentAt: number;
  answeredAt: number | undefined;
  index: number | undefined;
  outcome: Uint8Array | undefined;
  /** Why it has ended without a result. */
  refusal: Refusal | undefined;
};

/** A command that has taken effect. Its bytes are valid only during the call of a hook. */
export type Applied = {
  readonly payload: Uint8Array;
  readonly client: ClientId;
  readonly index: number;
  readonly outcome: Uint8Array;
};

/** A frame that has passed its sender's uplink and its receiver's downlink. */
export type Carried = {
  readonly from: SimNode;
  readonly to: SimNode;
  readonly frame: Uint8Array;
  readonly sentMs: number;
  readonly passedMs: number;
};

/** One invariant with its state. Each hook throws if the invariant is broken; all hooks see honest nodes only. */
export type Invariant = {
  readonly name: string;
  /**
   * A node is about to sign a body under this id, of the cluster or a configuration; what it has made durable is on its disk.
   */
  readonly onSign?: (world: World, node: SimNode, body: Body, id: Uint8Array) => void;
  /** An actor has received a piece of mail. */
  readonly onStep?: (world: World, node: SimNode, actor: ActorName, mail: Mailbox[ActorName]) => void;
  /** The state machine of a node is about to take a command; `life` tells its incarnations apart. */
  readonly onApply?: (world: World, node: SimNode, payload: Uint8Array) => void;
  /** Unlike `onApply`, this comes after the command, and for validators' reports too. */
  readonly onApplied?: (world: World, node: SimNode, applied: Applied) => void;
  /** A validator signs a report. */
  readonly onReport?: (world: World, node: SimNode, payload: Uint8Array) => void;
  /** A node starts again, or for the first time, and has read its disk. */
  readonly onBoot?: (world: World, node: SimNode) => void;
  /** A frame of a node has passed the links on its way to another node. */
  readonly onCarried?: (world: World, carried: Carried) => void;
  /** A node answers a client. */
  readonly onReply?: (world: World, node: SimNode, client: ClientId, body: Body) => void;
  /** Looks at all nodes: every 256 events and at the end. */
  readonly onSurvey?: (world: World) => void;
  readonly atEnd?: (world: World) => void;
};

/** Thrown by invariants. */
export class Broken extends Error {
  readonly invariant: string;

  constructor(invariant: string, what: string) {
    super(`invariant ${invariant} is broken: ${what}`);
    this.invariant = invariant;
  }
}

export function broken(name: string, what: string): never {
  throw new Broken(name, what);
}

/** The first bytes of a digest, for messages. */
export function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes.slice(0, 6)).toString("hex");
}

/** Bytes as a key of a map, one character for each. */
export function keyOf(bytes: Uint8Array): string {
  return textOfRange(bytes, 0, bytes.length);
}

/** A key for one life of a node. */
export function lifeKey({ id, life }: SimNode): number {
  return life * 1024 + id;
}

/** A key for what one node did in one term. */
export function key(node: NodeId, ...rest: (string | number)[]): string {
  return [node, ...rest].join("/");
}
