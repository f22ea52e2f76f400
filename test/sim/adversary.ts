/**
 * Liars: up to f nodes controlled by a test. A liar sees every frame on the network, but holds only its own nodes' keys. Its nodes run
 * the honest actors; the liar may change, drop, add, keep and repeat what they send, separately for each receiver, or run them twice with
 * one key (Twins). It draws its choices from its own stream of the tape, so a failing run can be replayed and shrunk. Invariants cover
 * honest nodes only, and the heal phase has to finish in spite of the liars.
 */
import type { Members } from "../../actors/receiver/members.ts";
import type { Durable } from "../../wire/durable.ts";
import type { Body, BodyCase, ClientId, NodeId, Signature } from "../../wire/types.ts";
import type { Random } from "./random.ts";
import type { Actors } from "./sim-node.ts";
import type { World } from "./world.ts";

/** A frame between two nodes, and its decoded message. `copy` is 0, or the number of a twin's copy. */
export type Envelope = {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly copy: number;
  readonly frame: Uint8Array;
  readonly body: Body;
};

/** A frame that a liar sends: any bytes to any node. */
export type Said = { readonly to: NodeId; readonly frame: Uint8Array };

/** Which nodes lie; at most f together, unless a test goes beyond on purpose. */
export type Cast = {
  readonly liars: readonly NodeId[];
  /** Of the liars, those that run twice behind one key. */
  readonly twins?: readonly NodeId[];
  /** Clients whose key the liar holds, also an admin by the id under which it signs changes; none by default. */
  readonly clients?: readonly ClientId[];
};

export type Adversary = {
  readonly name: string;
  readonly cast: (
    choose: Random,
    cluster: { readonly nodes: number; readonly faulty: number; readonly clients: number },
  ) => Cast;
  /** Called once, before the first event. */
  readonly start: (lair: Lair) => Tricks;
};

/** All parts are optional; without them the nodes behave honestly. */
export type Tricks = {
  /** Replaces one frame that a liar's actors send to one receiver. */
  readonly rewrite?: (envelope: Envelope) => readonly Said[];
  /** Called for every frame between nodes as it is sent, including those that the network loses. */
  readonly overhear?: (envelope: Envelope) => void;
  /** Whether this copy of a liar receives a frame from a node; by default it receives all. */
  readonly accept?: (envelope: Envelope, copy: number) => boolean;
  /** Whether a liar receives a frame from a client; by default it receives all. */
  readonly listen?: (node: NodeId, client: ClientId, frame: Uint8Array) => boolean;
  /** Replaces an answer that a liar's actors send to a client. */
  readonly answer?: (from: NodeId, client: ClientId, frame: Uint8Array, body: Body) => readonly Uint8Array[];
  /** Called at each of its nodes' ticks (20 virtual milliseconds by default, see `Options.tickMs`). */
  readonly tick?: (node: NodeId, copy: number) => void;
  /** Replaces what a liar's actors read from their disk at a start. */
  readonly remember?: (node: NodeId, durable: Durable) => Durable;
  /** False cuts off a frame between two copies, whatever else the network does: for generated partitions. */
  readonly passes?: (from: Place, to: Place, frame: Uint8Array) => boolean;
  /** Peers show a liar a message with its own signature that its disk does not know. An honest process would end here. */
  readonly forgotten?: (node: NodeId, what: string) => void;
  /** The run's faults have ended; liars continue. */
  readonly healed?: () => void;
  /** Called at the end of the run, after all invariants. Throws if the test's expectation was not observed. */
  readonly atEnd?: (world: World) => void;
};

/** A node and its copy; the copy is 0 unless the node is a twin. */
export type Place = { readonly node: NodeId; readonly copy: number };

/** Everything that a liar can use. */
export type Lair = {
  readonly members: Members;
  /** All nodes that are validators at any time. */
  readonly everyone: readonly NodeId[];
  readonly faulty: number;
  readonly cast: Cast;
  /** Its stream of the tape. 0 is always the mildest choice, so a shrunk tape contains few lies. */
  readonly choose: Random;
  /** Virtual milliseconds since the start. */
  readonly now: () => number;
  /** A frame with this body, signed by a key it holds: of a liar, or of a client of its cast. Throws for others' keys. */
  readonly sign: (signer: number, body: Body) => Uint8Array;
  /** The same for arbitrary bytes: domain, cluster, signer and kind need not match. */
  readonly signBytes: (signer: Signer, kind: BodyCase, signed: Uint8Array) => Uint8Array;
  /** A bare signature, as in an approval of a change. */
  readonly signature: (signer: Signer, input: Uint8Array) => Signature;
  /** Decodes a frame; undefined if it is no message of this cluster. */
  readonly read: (frame: Uint8Array) => Body | undefined;
  /** Sends bytes from one of its nodes at any time. The network's faults apply to them, `rewrite` does not. */
  readonly send: (from: NodeId, to: NodeId, frame: Uint8Array) => void;
  /** Sends bytes on a further connection, one for each `signer`. So a replayed or refused frame does not close the liar's own. */
  readonly sendAside: (from: NodeId, to: NodeId, signer: NodeId, frame: Uint8Array) => void;
  /** Sends bytes to a node's entrance for clients, as one of its clients or as a stranger. */
  readonly sendAsClient: (client: ClientId, to: NodeId, frame: Uint8Array) => void;
  readonly later: (delayMs: number, run: () => void) => void;
  /** The actors of one of its nodes, to look into; undefined while it is down. */
  readonly actors: (node: NodeId, copy?: number) => Actors | undefined;
  readonly crash: (node: NodeId) => void;
  readonly restart: (node: NodeId) => void;
};

/** The parts for liars that deal only with other nodes. They also run in closed-loop-cluster.ts. */
export type PeerLair = Pick<Lair, "members" | "cast" | "choose" | "sign" | "send" | "sendAside" | "later" | "actors">;
export type PeerTricks = Required<Pick<Tricks, "rewrite" | "overhear">>;

/** Whose key signs. */
export type Signer =
  | { readonly kind: "node"; readonly id: NodeId }
  | { readonly kind: "client"; readonly id: ClientId }
  /** All keys of guests are stolen: `keys` is how many the guest had before this one. */
  | { readonly kind: "guest"; readonly id: number; readonly keys: number };

/** No adversary: all nodes are honest. */
export const nobody: Adversary = {
  name: "nobody",
  cast: () => ({ liars: [] }),
  start: () => ({}),
};
