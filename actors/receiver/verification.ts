/**
 * Packs admitted frames into one batch for the verifier, and turns its verdict into mail with only valid signatures.
 */

import type { RepeatedCommand } from "../../consensus/protocol.ts";
import type { BatchVerdict, SignatureBatch } from "../../pools/signature-batch.ts";
import { SignatureBatchBuilder } from "../../pools/signature-batch-builder.ts";
import { type Columns, digestAt, emptyColumns, sliceEntries } from "../../wire/entries.ts";
import type { Body, ClientId, Digest, NodeId, RequestId } from "../../wire/types.ts";
import type { Post } from "../mailbox.ts";
import type { Question } from "../reader.ts";
import { mailOfPeer } from "../vote-mail.ts";
import { type Account, type Accounts, charge, chargeWaste, costs } from "./accounts.ts";
import type { Admitted, CheckItem } from "./admission.ts";
import { column, numberAt, rowCount, signatureBytes, signatureFieldBytes } from "./command-rows.ts";
import { detach } from "./detach.ts";
import { flawOfCommand, type Members } from "./members.ts";

/** The places of one frame's parts in the batch. */
type Packed = Arrival & {
  readonly frameStart: number;
  readonly firstCheck: number;
  readonly firstCommandCheck: number;
  readonly firstLeaf: number;
};

export type Task = { readonly batch: SignatureBatch; readonly packed: readonly Packed[] };

/** The results of a verdict. */
export type Unpacked = {
  readonly posts: Post[];
  readonly hellos: { readonly client: ClientId; readonly node: NodeId; readonly connection: number }[];
  readonly questions: (Question & { readonly node: NodeId })[];
  /** Refused frames and commands. */
  readonly rejects: { readonly reason: string; readonly connection: number; readonly count: number }[];
};

/** The reason to refuse a frame if its sender's signature is invalid. */
export const forged = "invalid signature";

/** `payer` is the account of the connection's owner. */
export type Arrival = { readonly admitted: Admitted; readonly connection: number; readonly payer: Account };

/** With `findHints`, the engine also finds the hints of all checks. */
export function pack(arrivals: readonly Arrival[], memory: "shared" | "own", findHints = false): Task {
  let checks = 0;
  let leaves = 0;
  for (const { admitted } of arrivals) {
    checks += admitted.checks.length;
    leaves += rowCount(admitted.commands);
  }
  const builder = new SignatureBatchBuilder(memory, checks + leaves, leaves);
  if (findHints) builder.addHints(0, noHints);
  const packed = arrivals.map(({ admitted, connection, payer }): Packed => {
    const frameStart = builder.addSource(admitted.frame);
    const place = { frame: admitted.frame, frameStart };
    const firstCheck = builder.checkCount;
    for (const check of admitted.checks) addCheck(builder, place, check);
    const firstCommandCheck = builder.checkCount;
    const firstLeaf = builder.leafCount;
    const { commands, hints, malformedCommands } = admitted;
    if (hints !== undefined && malformedCommands === 0) builder.addHints(firstCommandCheck, hints);
    for (let row = 0; row < rowCount(commands); row++) {
      const end = frameStart + numberAt(commands, row, column.end);
      const signedStart = frameStart + numberAt(commands, row, column.signedStart);
      const key = commands.keys[row] ?? noKey;
      builder.addCheck(signedStart, end - signatureFieldBytes, end - signatureBytes, key);
      builder.addLeaf(frameStart + numberAt(commands, row, column.start), end);
    }
    return { admitted, connection, payer, frameStart, firstCheck, firstCommandCheck, firstLeaf };
  });
  return { batch: builder.build().batch, packed };
}

type Place = { readonly frame: Uint8Array; readonly frameStart: number };

/**
 * The offset in the batch of a view of the frame; undefined if the bytes are not in the frame. They may still share its
 * memory, since Node allocates small buffers together.
 */
function offsetIn({ frame, frameStart }: Place, view: Uint8Array): number | undefined {
  const at = view.byteOffset - frame.byteOffset;
  return view.buffer === frame.buffer && at >= 0 && at + view.length <= frame.length ? frameStart + at : undefined;
}

function addCheck(builder: SignatureBatchBuilder, place: Place, { message, signature, key }: CheckItem): void {
  const messageStart = offsetIn(place, message) ?? builder.addSource(message);
  const signatureStart = offsetIn(place, signature) ?? builder.addSource(signature);
  builder.addCheck(messageStart, messageStart + message.length, signatureStart, key);
}

const noColumns = emptyColumns(0);
const noKey = new Uint8Array(32);
const noHints = new Uint8Array(0);

/** In a verdict: the signature is valid, but the command is refused (`flawOfCommand`). */
const overruled = 2;

/**
 * Refuses commands that their clients signed but that are invalid in the configuration in force. It may have changed since
 * the frames came.
 */
function overrule({ packed, batch }: Task, { valid }: BatchVerdict, members: Members): void {
  for (const { admitted, firstCommandCheck, frameStart } of packed) {
    if (!admitted.isSpecial && admitted.members === members) continue;
    const { commands } = admitted;
    for (let row = 0; row < rowCount(commands); row++) {
      if (valid[firstCommandCheck + row] !== 1) continue;
      const start = frameStart + numberAt(commands, row, column.payloadStart);
      const payload = batch.data.subarray(start, frameStart + numberAt(commands, row, column.payloadEnd));
      const client = numberAt(commands, row, column.client) as ClientId;
      if (flawOfCommand(members, client, commands.keys[row], payload) !== undefined)
        valid[firstCommandCheck + row] = overruled;
    }
  }
}

/** `members` are those of the configuration in force. Votes and entries of another one are dropped. */
export function unpack(task: Task, verdict: BatchVerdict, members: Members): Unpacked {
  overrule(task, verdict, members);
  const result: Unpacked = { posts: [], hellos: [], questions: [], rejects: [] };
  let count = 0;
  for (const { admitted } of task.packed) if (admitted.lane === "commands") count += rowCount(admitted.commands);
  const columns = count === 0 ? noColumns : emptyColumns(count);
  const copied = createLeafRun(columns, verdict);
  const payers: number[] = [];
  let filled = 0;
  for (const packed of task.packed) {
    const { admitted, connection } = packed;
    if (admitted.members !== members && admitted.lane !== "commands") continue;
    const sound = admitted.checks.every((_, i) => verdict.valid[packed.firstCheck + i] === 1);
    if (!sound) {
      result.rejects.push({ reason: forged, connection, count: 1 });
      continue;
    }
    if (admitted.lane !== "commands") {
      result.posts.push(...postOf(task, packed, verdict));
      continue;
    }
    const before = filled;
    filled = fillColumns(columns, filled, packed, copied);
    while (payers.length < filled) payers.push(packed.payer.id);
    addRejects(packed, rowCount(admitted.commands) - (filled - before), verdict, result);
    const overtaken = overruledIn(packed, verdict);
    if (overtaken.length > 0) result.posts.push({ to: "applier", mail: { kind: "repeat", requests: overtaken } });
    const body = admitted.opened?.body;
    if (body?.$case === "hello") result.hellos.push({ ...body.value, connection });
    else if (body?.$case === "logRequest") result.questions.push({ about: "log", ...body.value, connection });
    else if (body?.$case === "configurationRequest")
      result.questions.push({ about: "configuration", wait: 0, ...body.value, connection });
    else if (body?.$case === "snapshotRequest") {
      const { index: fromIndex, ...value } = body.value;
      result.questions.push({ about: "snapshot", fromIndex, wait: 0, ...value, connection });
    } else if (body?.$case === "query") {
      // Posting a view to another thread would copy the whole frame.
      const query = { ...body.value, question: body.value.question.slice() };
      result.posts.push({ to: "applier", mail: { kind: "query", query } });
    }
  }
  if (filled > 0) {
    copyLeaves(copied);
    const { data, hints } = task.batch;
    const entries = { ...sliceEntries({ count, data, ...columns }, 0, filled), payers };
    // There is one hint for each check. With invalid or other signatures among them, which is rare, leave the hints out.
    const fits = hints !== undefined && filled === verdict.valid.length;
    result.posts.push({ to: "consensus", mail: { kind: "commands", entries: fits ? { ...entries, hints } : entries } });
  }
  return result;
}

/** Charges each check that failed to the member that delivered it. To be called after `unpack`. */
export function chargeFailures(accounts: Accounts, { packed }: Task, { valid }: BatchVerdict): void {
  // The first failure has made the verifier sum the whole batch again.
  let spoiled = valid.length * costs.command;
  for (const { admitted, payer, firstCheck, firstCommandCheck } of packed) {
    const end = firstCommandCheck + rowCount(admitted.commands);
    for (let check = firstCheck; check < end; check++) {
      if (valid[check] === 1) continue;
      charge(accounts, payer, costs.failedCheck);
      if (valid[check] === overruled) continue;
      chargeWaste(accounts, payer, costs.failedBlock + spoiled);
      spoiled = 0;
    }
  }
}

/** The commands that `unpack` leaves out because their own signature or their message's is invalid. */
export function refusedCommands(
  { packed }: Task,
  { valid }: BatchVerdict,
): readonly { readonly admitted: Admitted; readonly row: number }[] {
  if (valid.every((one) => one === 1)) return [];
  return packed.flatMap(({ admitted, firstCheck, firstCommandCheck }) => {
    const sound = admitted.checks.every((_, i) => valid[firstCheck + i] === 1);
    const refused: { admitted: Admitted; row: number }[] = [];
    for (let row = 0; row < rowCount(admitted.commands); row++) {
      if (!sound || valid[firstCommandCheck + row] !== 1) refused.push({ admitted, row });
    }
    return refused;
  });
}

/** Counts refused commands. In a client's message, one invalid command does not affect the others. */
function addRejects(packed: Packed, refused: number, { valid }: BatchVerdict, { rejects }: Unpacked): void {
  const { admitted, connection, firstCommandCheck } = packed;
  const { malformedCommands, commands } = admitted;
  if (refused > 0) {
    const old = valid.subarray(firstCommandCheck, firstCommandCheck + rowCount(commands));
    const outdated = old.reduce((sum, one) => sum + (one === overruled ? 1 : 0), 0);
    // A single command has no message around it: its signature is the sender's.
    const reason = admitted.opened === undefined ? forged : "command with an invalid signature";
    if (refused > outdated) rejects.push({ reason, connection, count: refused - outdated });
    if (outdated > 0) rejects.push({ reason: "command for another configuration", connection, count: outdated });
  }
  if (malformedCommands > 0) rejects.push({ reason: "malformed command", connection, count: malformedCommands });
}

/** A change that took effect before is refused as well, but its client may not have the result yet. */
function overruledIn({ admitted, firstCommandCheck, firstLeaf }: Packed, verdict: BatchVerdict): RepeatedCommand[] {
  const { commands, isSpecial } = admitted;
  const requests: RepeatedCommand[] = [];
  for (let row = 0; isSpecial && row < rowCount(commands); row++) {
    if (verdict.valid[firstCommandCheck + row] !== overruled) continue;
    const client = numberAt(commands, row, column.client) as ClientId;
    const request = numberAt(commands, row, column.request) as RequestId;
    requests.push({ client, request, leaf: digestAt(verdict.leaves, firstLeaf + row).slice() as Digest });
  }
  return requests;
}

/** Consecutive leaves that go to consecutive rows: they are copied together, since a view of each would cost more. */
type LeafRun = { readonly columns: Columns; readonly verdict: BatchVerdict; leaf: number; row: number; count: number };

function createLeafRun(columns: Columns, verdict: BatchVerdict): LeafRun {
  return { columns, verdict, leaf: 0, row: 0, count: 0 };
}

function addLeaf(run: LeafRun, leaf: number, row: number): void {
  if (leaf !== run.leaf + run.count || row !== run.row + run.count) {
    copyLeaves(run);
    run.leaf = leaf;
    run.row = row;
    run.count = 0;
  }
  run.count++;
}

function copyLeaves({ columns, verdict, leaf, row, count }: LeafRun): void {
  columns.leaves.set(verdict.leaves.subarray(leaf * 32, (leaf + count) * 32), row * 32);
}

/** Writes the positions of a frame's valid commands from row `filled` on; returns the next free row. */
function fillColumns(columns: Columns, filled: number, packed: Packed, leaves: LeafRun): number {
  const { frameStart, firstCommandCheck, firstLeaf } = packed;
  const { commands } = packed.admitted;
  const { valid } = leaves.verdict;
  let row = filled;
  for (let number = 0; number < rowCount(commands); number++) {
    if (valid[firstCommandCheck + number] !== 1) continue;
    columns.starts[row] = frameStart + numberAt(commands, number, column.start);
    columns.ends[row] = frameStart + numberAt(commands, number, column.end);
    columns.payloadStarts[row] = frameStart + numberAt(commands, number, column.payloadStart);
    columns.payloadEnds[row] = frameStart + numberAt(commands, number, column.payloadEnd);
    columns.clients[row] = numberAt(commands, number, column.client);
    columns.requests[row] = numberAt(commands, number, column.request);
    columns.terms[row] = numberAt(commands, number, column.term);
    addLeaf(leaves, firstLeaf + number, row);
    row++;
  }
  return row;
}

function postOf(task: Task, packed: Packed, verdict: BatchVerdict): readonly Post[] {
  const { opened, lane } = packed.admitted;
  if (opened === undefined) return [];
  const { $case } = opened.body;
  return $case === "appendEntries" || ($case === "syncResponse" && lane === "appends")
    ? entriesPost(task, packed, opened.body, verdict)
    : listed(mailOfPeer(opened));
}

function listed(post: Post | undefined): readonly Post[] {
  return post === undefined ? [] : [post];
}

/**
 * In a node's message, one invalid command makes the whole message invalid: its sender had to check it.
 */
function entriesPost(
  task: Task,
  packed: Packed,
  body: Extract<Body, { $case: "appendEntries" | "syncResponse" }>,
  verdict: BatchVerdict,
): Post[] {
  const { admitted } = packed;
  const count = rowCount(admitted.commands);
  const columns = emptyColumns(count);
  const leaves = createLeafRun(columns, verdict);
  const sound = fillColumns(columns, 0, packed, leaves) === count && admitted.malformedCommands === 0;
  copyLeaves(leaves);
  const entries = { count, data: task.batch.data, ...columns };
  if (body.$case === "appendEntries") {
    const frame = task.batch.data.subarray(packed.frameStart, packed.frameStart + admitted.frame.length);
    const { entries: _, ...rest } = body.value;
    const { leader, term } = rest;
    if (!sound) return [{ to: "consensus", mail: { kind: "invalidAppend", leader, term, frame } }];
    return [{ to: "consensus", mail: { kind: "appendEntries", header: detach(rest), entries, frame } }];
  }
  if (!sound) return [];
  const { entries: _, ...rest } = body.value;
  return [{ to: "consensus", mail: { kind: "syncResponse", header: detach(rest), entries } }];
}
