/** The events and effects of the client's core: all that its host has to know. */
import type { InForce } from "../../wire/configuration.ts";
import type { ConfigurationProof, NodeId, RequestId } from "../../wire/types.ts";
import type { Job, SignedCommand } from "./command.ts";
import type { Draft } from "./drafts.ts";
import type { Agreement } from "./matching.ts";
import type { MembersWait } from "./member-check.ts";
import type { Answer, Query } from "./queries.ts";

export type Event =
  | { readonly kind: "opened"; readonly node: NodeId }
  | { readonly kind: "closed"; readonly node: NodeId }
  /** The core may keep the frame. */
  | { readonly kind: "frame"; readonly node: NodeId; readonly frame: Uint8Array }
  /** Every `tickMs`. */
  | { readonly kind: "tick" }
  /** The answer to the effect `wake`. */
  | { readonly kind: "woken" }
  /** The answer to the effect `alarm`. */
  | { readonly kind: "alarm" }
  /** Signs and sends a job's payloads. */
  | { readonly kind: "start"; readonly job: Job }
  /** Sends commands that were signed before, by this client or by another. The job has no payloads. */
  | { readonly kind: "carry"; readonly job: Job; readonly commands: readonly SignedCommand[] }
  /** The answer to the effect `sign`, in any order: the result of `sealDrafts`. */
  | { readonly kind: "signed"; readonly draft: Draft; readonly seals: Uint8Array }
  /** The answer to the effect `record`, once the record is durable. */
  | { readonly kind: "recorded"; readonly job: Job; readonly commands: readonly SignedCommand[] }
  | { readonly kind: "cancel"; readonly job: Job }
  | { readonly kind: "ask"; readonly query: Query }
  | { readonly kind: "forget"; readonly query: Query }
  /** Asks each connected node for the configuration, unless it was asked within `withinMs`. */
  | { readonly kind: "survey"; readonly withinMs: number }
  /** A call with a member's name begins. The answer is the effect `membersKnown`. */
  | { readonly kind: "members"; readonly wait: MembersWait };

export type Effect =
  /** A repeat may be left out while the connection has a long backlog. */
  | { readonly kind: "send"; readonly node: NodeId; readonly frame: Uint8Array; readonly isRepeat: boolean }
  /** Asks for `woken`: after the input that waits, or before it if `isUrgent`. */
  | { readonly kind: "wake"; readonly isUrgent: boolean }
  /** Asks for `alarm` after this time, which is shorter than a tick. */
  | { readonly kind: "alarm"; readonly ms: number }
  /** Asks for the signatures of the draft's envelopes, which must not leave the process. */
  | { readonly kind: "sign"; readonly draft: Draft }
  | { readonly kind: "record"; readonly job: Job; readonly commands: readonly SignedCommand[] }
  /** A command has its result, or its last refusal. */
  | { readonly kind: "ended"; readonly job: Job; readonly position: number; readonly agreement: Agreement }
  /**
   * A job's last effect. Unless it is complete, it was cancelled or has thrown `error`, and `requests` are its signed commands without an
   * end: they may still take effect.
   */
  | {
      readonly kind: "finished";
      readonly job: Job;
      readonly isComplete: boolean;
      readonly requests: readonly RequestId[];
      /** Those of `requests` that have left the client. The others take effect only if the caller sends its record of them. */
      readonly sent: readonly SignedCommand[];
      readonly error?: unknown;
    }
  | { readonly kind: "answered"; readonly query: Query; readonly answer: Answer }
  /** The newest configuration has each change that was answered a second before this call began. */
  | { readonly kind: "membersKnown"; readonly wait: MembersWait }
  /** A change of the members is proven: the host dials the nodes of this configuration. */
  | { readonly kind: "configured"; readonly inForce: InForce; readonly proof: ConfigurationProof }
  /** f+1 of its validators have confirmed this configuration: the host may store it. */
  | { readonly kind: "confirmed"; readonly inForce: InForce }
  /** Another cluster answers at the validators' addresses: the host ends the jobs and queries under way. */
  | { readonly kind: "replaced" }
  /** Validators confirm two different changes, so nothing that they say can be believed: the host closes the client. */
  | { readonly kind: "conflict"; readonly reason: string };

export type Emit = (effect: Effect) => void;

/** How often the client looks for requests to repeat, and so the pause between chunks of them. */
export const tickMs = 50;
