/**
 * The events and effects of a party. step.ts decides; a host (gateway/deals/, and the tests' simulation) reads the ledger, carries the
 * messages and writes the disk.
 *
 * The host performs the effects of an event in their order, and each write is durable before the next effect. It may crash between any
 * two. It gives the view of a request or a proposal to `follow` first.
 */
import type { ContractExpectation } from "../state-machine/contract-command.ts";
import type { Checked, VerifySignature } from "../wire/types.ts";
import type { Item, Opened, Sha256 } from "./items.ts";
import type { CallResult, PrivateCall } from "./private-machine.ts";
import type { PublicStep } from "./public-step.ts";

/** A deal's row of std/deal. `steps` is the number of its last step; the opening is step 0. */
export type PublicRow = { readonly parties: readonly string[]; readonly steps: number; readonly head: string };

/** The ledger at one log index: the agreed time, and the deal's row. */
export type View = {
  /** The hash of std/deal, which changes if the admins move it to a new std/money. Default: the standard one. */
  readonly module?: string | undefined;
  readonly index: number;
  readonly now: number;
  readonly row: PublicRow | undefined;
};

/** A deal as far as this party has followed it. */
export type Deal = {
  readonly id: string;
  readonly parties: readonly string[];
  readonly steps: number;
  /** Undefined if a recovery of the cluster has lost the opening. */
  readonly head: string | undefined;
  /** Of the last step. */
  readonly time: number;
  /** Of the view that showed the head. Earlier views are outdated. */
  readonly index: number;
  readonly contract: { readonly path: string; readonly hash: string } | undefined;
  readonly isErased: boolean;
  /** After the loss of a disk, a command that this party has forgotten may take effect until this time. */
  readonly doubtUntil: number;
};

export type Step = PublicStep & { readonly deal: string; readonly number: number; readonly head: string };

/** A step on disk. `pending`: signed here. `fetched`: on the public chain, but earlier steps are missing. `lost`: undone by a recovery. */
export type Held = Step & {
  readonly state: "pending" | "fetched" | "done" | "lost";
  /** Of this party's own steps: the hash of the idempotency key, and while the step is pending, the command with all signatures. */
  readonly key: string | undefined;
  readonly command: Uint8Array | undefined;
};

export type Disk = {
  readonly deal: (id: string) => Deal | undefined;
  readonly held: (head: string) => Held | undefined;
  readonly pending: (deal: string) => readonly Held[];
  /** This party's own step with that key, unless it is lost. */
  readonly stepOfKey: (key: string) => Held | undefined;
  /** Of the steps that a party has taken. */
  readonly usage: (by: string) => { readonly bytes: number; readonly pending: number; readonly pendingBytes: number };
};

/** Each is one transaction. */
export type Write =
  | {
      readonly kind: "hold";
      readonly parties: readonly string[];
      readonly steps: readonly (Held & { readonly items: readonly Item[] })[];
    }
  | { readonly kind: "drop"; readonly head: string }
  /** Steps after number `kept` are lost, those of `heads` are done, and all other pending steps of the deal are deleted. */
  | {
      readonly kind: "advance";
      readonly deal: string;
      readonly view: View;
      readonly kept: number;
      readonly heads: readonly string[];
      readonly doubtUntil: number;
    };

/** All that a party knows without asking. None of these functions changes anything. */
export type Surroundings = {
  readonly me: string;
  readonly cluster: Uint8Array;
  readonly publicKey: Uint8Array;
  readonly sign: (message: Uint8Array) => Uint8Array;
  readonly verify: VerifySignature;
  readonly sha256: Sha256;
  readonly disk: Disk;
  /** Undefined unless this party has accepted that one's card. */
  readonly partner: (party: string) => { readonly name: string; readonly bytesMax: number } | undefined;
  /** With `rules`, only if the party has checked its copy under these rules. */
  readonly allows: (contract: NonNullable<Deal["contract"]>, rules?: number) => boolean;
  /** Runs a call on the state at the deal's head. */
  readonly tryCall: (deal: Deal, call: PrivateCall) => Checked<CallResult>;
};

/** The codes are those of the gateway's problems. */
export const refusalCodes = [
  "malformed",
  "not-found",
  "gone",
  "stale",
  "too-large",
  "refused",
  "busy",
  "behind",
  "no-partner",
] as const;

export type Refusal = { readonly ok: false; readonly code: (typeof refusalCodes)[number]; readonly reason: string };
export type Decided<T> = { readonly ok: true; readonly value: T } | Refusal;

/** The end of a request. While a step is pending, there is none yet. */
export type Verdict =
  { readonly effect: "done"; readonly head: string } | (Refusal & { readonly effect: "never" | "unknown" });

/** An opening names its parties, and a later step its deal. */
export type Target = { readonly parties: readonly string[] } | { readonly deal: string; readonly before: string };

/** It has no signature of its sender: only the sender can then submit the step, so it knows at once that a refused one is void. */
export type Proposal = {
  readonly target: Target;
  readonly time: number;
  /** Of the sender's view. */
  readonly index: number;
  /** The present public key of each party. */
  readonly keys: readonly Uint8Array[];
  readonly items: readonly Opened[];
};

export type Request = {
  /** The hash of the idempotency key, in hex. */
  readonly key: string;
  readonly target: { readonly parties: readonly string[] } | { readonly deal: string };
  /** The head of the last step that the caller knows. Only this party's own steps may have followed it. */
  readonly after: string | undefined;
  /** The contract of an opening, or the call of a later step; may be empty. */
  readonly action: Uint8Array;
  readonly documents: readonly Uint8Array[];
  readonly limits: readonly ContractExpectation[];
  /** Random, one for each item. */
  readonly salts: readonly Uint8Array[];
  readonly keys: readonly Uint8Array[];
};

export type FetchedStep = PublicStep & { readonly items: readonly Item[] };

/** The steps of a deal from the one with this head and number backwards. */
export type Wanted = Pick<Step, "deal" | "number" | "head"> & { readonly parties: readonly string[] };

export type Event =
  | { readonly kind: "follow"; readonly deal: string; readonly view: View }
  | { readonly kind: "request"; readonly request: Request; readonly view: View }
  /** `from` is the party that the connection has authenticated. */
  | { readonly kind: "proposal"; readonly from: string; readonly proposal: Proposal; readonly view: View }
  /** The host reports a partner's silence as a refusal. */
  | { readonly kind: "signature"; readonly head: string; readonly from: string; readonly answer: Decided<Uint8Array> }
  /** The ledger has refused this party's command at `index`, with this text. */
  | {
      readonly kind: "refused";
      readonly head: string;
      readonly index: number;
      readonly text: string;
      readonly view: View;
    }
  | { readonly kind: "fetched"; readonly wanted: Wanted; readonly steps: readonly FetchedStep[] };

export type Effect =
  | { readonly kind: "write"; readonly write: Write }
  | { readonly kind: "propose"; readonly to: string; readonly head: string; readonly proposal: Proposal }
  /** To the proposal of this event. */
  | { readonly kind: "reply"; readonly answer: Decided<Uint8Array> }
  /** Repeated until the step has an end. A signed command runs at most once. */
  | { readonly kind: "submit"; readonly deal: string; readonly head: string; readonly command: Uint8Array }
  | { readonly kind: "fetch"; readonly wanted: Wanted }
  | { readonly kind: "answer"; readonly key: string; readonly verdict: Verdict };

export function refusal(code: Refusal["code"], reason: string): Refusal {
  return { ok: false, code, reason };
}
