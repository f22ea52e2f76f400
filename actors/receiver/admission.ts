/**
 * Checks a frame for the verifier: decodes it, makes sure that its sender is a member who may send
 * this kind of message to this listener, and lists the signatures and commands for the verifier.
 */

import { mayCommand } from "../../consensus/change.ts";
import type { Carried } from "../../wire/carried.ts";
import { type Proof, passedCertificateIn, proofOf, statementBytes } from "../../wire/certificate.ts";
import { type CommandReader, createCommandReader } from "../../wire/command-reader.ts";
import { isConfigurationCommand } from "../../wire/configuration.ts";
import { isOfConfiguration, signedByClient } from "../../wire/domain.ts";
import { type Opened, openInPlace, otherConfiguration } from "../../wire/envelope.ts";
import { hintBytes, splitHints } from "../../wire/hints.ts";
import { commandBytesMax } from "../../wire/limits.ts";
import { signatureInput } from "../../wire/signature-input.ts";
import type { BodyCase, Certificate, Checked, ClientId, Endorsement, NodeId, Signature } from "../../wire/types.ts";
import {
  addRow,
  type CommandRows,
  column,
  createCommandRows,
  noCommands,
  numberAt,
  signatureBytes,
  signatureFieldBytes,
} from "./command-rows.ts";
import type { Members } from "./members.ts";

/** The lanes, most urgent first: a flood in one never delays those before it. */
export type LaneName = "votes" | "appends" | "commands";

/** One signature to verify. Its bytes are in the frame, or were built from a certificate's statement. */
export type CheckItem = { readonly message: Uint8Array; readonly signature: Uint8Array; readonly key: Uint8Array };

/** A frame that may be verified. */
export type Admitted = {
  /** Those of the configuration in force when the frame came. */
  readonly members: Members;
  readonly lane: LaneName;
  readonly frame: Uint8Array;
  /** Undefined for a single command, or a run of them (command-run.ts): their only signatures are in their rows. */
  readonly opened: Opened | undefined;
  /** True if the sender's signature was checked before the frame was decoded. */
  readonly isSigned: boolean;
  /** The sender's signature unless it was checked, then those inside certificates: all must be valid. */
  readonly checks: readonly CheckItem[];
  /** The commands in the frame, each with its client's signature. */
  readonly commands: CommandRows;
  /**
   * Number of commands that cannot be decoded or have an unknown client. In an AE, one makes the whole message
   * invalid.
   */
  readonly malformedCommands: number;
  /** True if a command may be refused although its client signed it; see members.ts. */
  readonly isSpecial: boolean;
  /** The leader's hint for each entry of an AE (wire/hints.ts), or the part of a PART. */
  readonly hints?: Uint8Array | undefined;
};

export type Entrance = "peer" | "client";

const refuse = (reason: string): Checked<never> => ({ ok: false, reason });

/** A node that has caught up by other means still gets answers to earlier questions. */
const lateAnswer = "a late answer";

/** Reasons to drop a frame that honest members may send: its connection stays open. */
export const harmless: ReadonlySet<string> = new Set([otherConfiguration, lateAnswer]);

export function admit(members: Members, entrance: Entrance, received: Uint8Array, isSigned = false): Checked<Admitted> {
  const { envelope: frame, hints } = entrance === "peer" ? splitHints(received) : { envelope: received };
  if (entrance === "client") {
    const single = admitCommand(members, frame);
    if (single !== undefined) return single;
  }
  const result = openInPlace(frame, members.cluster, members.origin.hash);
  if (!result.ok) return result;
  const { opened, carried } = result.value;
  const kind = opened.body.$case;
  if (isLateAnswer(members, opened)) return refuse(lateAnswer);
  if (signedByClient(kind) !== (entrance === "client")) return refuse(`${kind} at the ${entrance} entrance`);
  const key = keyOfSender(members, kind, opened.signer);
  if (key === undefined) return refuse(`unknown ${entrance}`);
  const mayHaveHints = kind === "part" || (kind === "appendEntries" && hints?.length === carried.count * hintBytes);
  if (hints !== undefined && !mayHaveHints) return refuse("hints that do not fit the message");
  const proofs = certificatesOf(opened);
  const checks: CheckItem[] = isSigned
    ? []
    : [{ message: signatureInput(members.hash, kind, opened.signed), signature: opened.signature, key }];
  for (const proof of proofs) {
    const endorsed = endorsementChecks(members, proof);
    if (!endorsed.ok) return endorsed;
    checks.push(...endorsed.value);
  }
  const { commands, malformedCommands, isSpecial } = commandsIn(members, frame, opened, carried);
  const lane = carried.count === 0 && passedCertificateIn(opened.body) !== undefined ? "votes" : laneOf(opened);
  return {
    ok: true,
    value: { members, lane, frame, opened, isSigned, checks, commands, malformedCommands, isSpecial, hints },
  };
}

/** Undefined if this signer may not send this kind of message. */
export function keyOfSender(members: Members, kind: BodyCase, signer: number): Uint8Array | undefined {
  const { validators, nodes, clients, followers } = members;
  if (!signedByClient(kind)) return (isOfConfiguration(kind) ? validators : nodes).get(signer as NodeId);
  const asksReader = kind === "logRequest" || kind === "configurationRequest" || kind === "snapshotRequest";
  return (asksReader ? followers.get(signer as ClientId)?.key : undefined) ?? clients.get(signer as ClientId);
}

/** Its certificate may be of an earlier configuration, which had other validators. */
function isLateAnswer({ configuration }: Members, { body }: Opened): boolean {
  return body.$case === "syncResponse" && (body.value.end?.value.index ?? 0) <= configuration.index;
}

/** The signature of the frame's sender; for a single command, its own. */
export function senderCheck({ checks, commands, frame }: Admitted): CheckItem | undefined {
  const [first] = checks;
  const [key] = commands.keys;
  if (first !== undefined || key === undefined) return first;
  const at = (of: Parameters<typeof numberAt>[2]): number => numberAt(commands, 0, of);
  const end = at(column.end);
  const signature = frame.subarray(end - signatureBytes, end);
  return { message: frame.subarray(at(column.signedStart), end - signatureFieldBytes), signature, key };
}

const readers = new WeakMap<Members, CommandReader>();

export function readerFor(members: Members): CommandReader {
  const known = readers.get(members);
  if (known !== undefined) return known;
  const reader = createCommandReader(members.cluster);
  readers.set(members, reader);
  return reader;
}

/** Returns undefined if the frame is not a single command. */
export function admitCommand(members: Members, frame: Uint8Array): Checked<Admitted> | undefined {
  const reader = readerFor(members);
  if (!reader.read(frame, 0, frame.length)) return undefined;
  const key = members.clients.get(reader.client as ClientId);
  if (key === undefined) return refuse("unknown client");
  const commands = createCommandRows(1);
  addRow(commands, reader, 0, frame.length, 0, key);
  const isSpecial = isConfigurationCommand(members.configuration, reader.client as ClientId);
  return { ok: true, value: admittedCommands(members, frame, commands, isSpecial) };
}

/** Commands that have no message around them. */
export function admittedCommands(
  members: Members,
  frame: Uint8Array,
  commands: CommandRows,
  isSpecial: boolean,
): Admitted {
  return {
    members,
    lane: "commands",
    frame,
    opened: undefined,
    isSigned: false,
    checks: [],
    commands,
    malformedCommands: 0,
    isSpecial,
    hints: undefined,
  };
}

function commandsIn(
  members: Members,
  frame: Uint8Array,
  { body }: Opened,
  carried: Carried,
): Pick<Admitted, "commands" | "malformedCommands" | "isSpecial"> {
  // Nodes never request LOG answers, so the commands in one need no check.
  if (carried.count === 0 || body.$case === "logResponse")
    return { commands: noCommands, malformedCommands: 0, isSpecial: false };
  const commands = createCommandRows(carried.count);
  const reader = readerFor(members);
  // A client's batch may hold only its own commands.
  const only = body.$case === "commandBatch" ? body.value.client : undefined;
  let malformedCommands = 0;
  let isSpecial = false;
  // Others in the log are evidence against the leader. Those that a client or a peer brings get a refusal from consensus.
  const isLogged = body.$case === "appendEntries" || body.$case === "syncResponse";
  const keyOf = (id: ClientId): Uint8Array | undefined =>
    isLogged && !mayCommand(members, id) ? undefined : members.clients.get(id);
  // Most commands are of the same client as the one before.
  let client = 0;
  let key = keyOf(0 as ClientId);
  for (let row = 0; row < carried.count; row++) {
    const start = carried.starts[row] ?? 0;
    const end = carried.ends[row] ?? 0;
    const sound = end - start <= commandBytesMax && reader.read(frame, start, end);
    if (sound && reader.client !== client) {
      client = reader.client;
      key = keyOf(client as ClientId);
      isSpecial ||= isConfigurationCommand(members.configuration, client as ClientId);
    }
    if (!sound || key === undefined || (only !== undefined && reader.client !== only)) malformedCommands++;
    else addRow(commands, reader, start, end, carried.terms[row] ?? 0, key);
  }
  return { commands, malformedCommands, isSpecial };
}

function laneOf(opened: Opened): LaneName {
  switch (opened.body.$case) {
    case "command":
    case "commandBatch":
    case "hello":
    case "query":
    case "logRequest":
    case "configurationRequest":
    case "snapshotRequest":
    case "relay":
      return "commands";
    case "appendEntries":
    case "part":
    case "syncResponse":
      return "appends";
    default:
      return "votes";
  }
}

function certificatesOf({ body }: Opened): Proof[] {
  const lock = (certificate: Certificate | undefined): Proof[] =>
    certificate === undefined ? [] : [{ kind: "replication", certificate }];
  switch (body.$case) {
    case "appendEntries":
      return body.value.proof === undefined ? [] : [{ kind: "election", certificate: body.value.proof }];
    case "ping":
      return body.value.proof === undefined ? [] : [proofOf(body.value.proof)];
    case "requestVote": {
      const { timeout } = body.value;
      return [
        ...lock(body.value.lock),
        ...(timeout === undefined ? [] : [{ kind: "timeout", certificate: timeout } as const]),
      ];
    }
    case "requestVoteResponse":
      return lock(body.value.voterLock);
    case "syncResponse": {
      const { end } = body.value;
      if (end === undefined) return [];
      return [{ kind: end.$case, certificate: end.value }];
    }
    default:
      return [];
  }
}

/** The signatures of a certificate, each over the statement that its signer must have signed. */
function endorsementChecks(members: Members, proof: Proof): Checked<CheckItem[]> {
  const endorsements: readonly Endorsement[] = proof.certificate.endorsements;
  if (endorsements.length !== members.quorum) return refuse("certificate without a quorum");
  const checks: CheckItem[] = [];
  for (const { node, signature } of endorsements) {
    const key = members.validators.get(node);
    if (key === undefined) return refuse("certificate signed by a stranger");
    checks.push({ message: statementBytes(members.origin.hash, proof, node), signature: signature as Signature, key });
  }
  return { ok: true, value: checks };
}
