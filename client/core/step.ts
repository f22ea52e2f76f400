/**
 * The client's core: every decision about numbers, repeats, nodes and answers, as `step(state, event, now) -> effects`. It has no
 * sockets, timers or clocks. client/session.ts is its host in programs, and test/sim/client.ts in the simulator.
 *
 * In    the events of protocol.ts, with the time in milliseconds on a monotonic clock
 * Out   the effects of protocol.ts, which the host carries out in their order
 * Owns  the commands and queries under way
 * Rule  docs/internals/requests.md, Clients
 */

import { helloIdOf } from "../../wire/answer-tree.ts";
import { addNode, askEach, askNext, receiveConfiguration, removeNode } from "../../wire/configuration-poll.ts";
import { otherClusterNotice } from "../../wire/other-cluster.ts";
import { helloIdOfLength } from "../../wire/short-answers.ts";
import { beginsWith } from "../../wire/signed-prefix.ts";
import { type NodeId, sameBytes } from "../../wire/types.ts";
import { addJob, updateWish } from "./answer-length.ts";
import { addSeals } from "./drafts.ts";
import { type Agreement, forgetClaims, matchFrame } from "./matching.ts";
import { addMembersWait, continueMemberCheck } from "./member-check.ts";
import {
  addNumberSource,
  countAnswer,
  distrustAnswers,
  endNumberingGrace,
  finishNumbering,
  isQuestionDue,
  repeatQuestion,
} from "./numbering.ts";
import { countNotice } from "./other-cluster.ts";
import {
  addConnected,
  chooseAnother,
  chosenNode,
  considerLeader,
  countAgreements,
  endGrace,
  removeConnected,
  rotate,
} from "./preference.ts";
import { type Effect, type Event, tickMs } from "./protocol.ts";
import { cancelJob, carryCommands, resumePump, settleRequest, startJob, takeTurn } from "./pump.ts";
import {
  addQuery,
  askAgain,
  askNewcomer,
  continueQueries,
  fillWindow,
  forgetQuery,
  raiseSeenIndex,
  receiveAnswer,
} from "./queries.ts";
import {
  dueRequests,
  endSilence,
  excuseStall,
  isChosenLate,
  lateRequests,
  needsCopies,
  repeatAll,
  showFurther,
} from "./retry.ts";
import { markRecorded, repeatRequests, sendSigned, sendUpTo } from "./send-in-order.ts";
import { chooseSpare, endOfSpare, endSpare, type SpareEnd, shortenPause, sparingRequestsMax } from "./spare-nodes.ts";
import { answeringNodes, newestOf, type State } from "./state.ts";
import { dueWitness } from "./witnesses.ts";

/** How long the first connection waits for the others before commands are sent without them. */
const graceMs = 250;
/** The most requests under way that are sent again at once on a new connection; more wait for the retry. */
const greetingRequestsMax = 256;

export function step(state: State, event: Event, now: number): Effect[] {
  const { pump, queries } = state;
  const numbering = pump.signing?.numbering;
  handle(state, event, now);
  continueMemberCheck(state, now);
  if (numbering !== undefined && finishNumbering(numbering, now)) resumePump(pump, now);
  if (queries !== undefined) fillWindow(queries, now);
  return state.effects.splice(0);
}

function handle(state: State, event: Event, now: number): void {
  const { pump, queries } = state;
  switch (event.kind) {
    case "opened":
      onOpened(state, event.node, now);
      return;
    case "closed":
      onClosed(state, event.node, now);
      return;
    case "frame":
      if (sameBytes(event.frame, otherClusterNotice)) countNotice(state, event.node);
      else onFrame(state, event.node, event.frame, now);
      return;
    case "tick":
      onTick(state, now);
      return;
    case "woken":
      takeTurn(pump, now);
      return;
    case "alarm":
      if (queries !== undefined) continueQueries(queries, now);
      return;
    case "start":
      addJob(state.length, event.job, now);
      chooseLength(state, now);
      startJob(pump, event.job);
      return;
    case "carry":
      addJob(state.length, event.job, now);
      chooseLength(state, now);
      carryCommands(pump, event.job, event.commands, now);
      return;
    case "signed":
      addSeals(pump, event.draft, event.seals);
      sendSigned(pump);
      resumePump(pump, now);
      return;
    case "recorded":
      markRecorded(pump, event.commands);
      sendSigned(pump);
      return;
    case "cancel":
      if (event.job.open.size > 0) cancelJob(pump, event.job);
      return;
    case "ask":
      if (queries !== undefined) addQuery(queries, event.query);
      return;
    case "forget":
      if (queries !== undefined) forgetQuery(queries, event.query);
      return;
    case "survey":
      if (state.poller !== undefined) askEach(state.poller, event.withinMs, now);
      return;
    case "members":
      addMembersWait(state, event.wait, now);
      return;
    default:
      event satisfies never;
  }
}

function onOpened(state: State, node: NodeId, now: number): void {
  const { preference, pump, queries, poller } = state;
  pump.sentUpTo.delete(node);
  greet(state, node);
  addConnected(preference, node);
  if (state.grace === "unbegun") state.grace = now;
  if (pump.signing !== undefined) addNumberSource(pump.signing.numbering, node, now);
  repeatTo(state, node);
  if (state.isCutOff && preference.connected.size >= preference.needed) endCutOff(state);
  if (queries !== undefined) askNewcomer(queries, node);
  if (poller !== undefined) addNode(poller, node, now);
  resumePump(pump, now);
}

function onClosed(state: State, node: NodeId, now: number): void {
  const { preference, retry, poller } = state;
  if (node === preference.chosen) repeatAll(retry);
  removeConnected(preference, node);
  if (preference.connected.size < preference.needed && state.pending.requests.size > 0) state.isCutOff = true;
  askSpareAgain(state, "missing", now);
  if (poller !== undefined) removeNode(poller, node, now);
}

function onFrame(state: State, node: NodeId, frame: Uint8Array, now: number): void {
  const { queries, matching, poller, preference } = state;
  if (state.notices.size > 0) state.notices.delete(node);
  if (beginsWith(frame, state.logPrefix) || (queries !== undefined && receiveAnswer(queries, node, frame, now))) return;
  const before = newestOf(state);
  if (poller !== undefined && receiveConfiguration(poller, node, frame, now)) {
    if (newestOf(state) !== before) adoptConfiguration(state, now);
    return;
  }
  const named = preference.named.get(node);
  const agreements = matchFrame(matching, node, frame);
  if (queries !== undefined) for (const { index } of agreements) raiseSeenIndex(queries, index);
  const leader = preference.named.get(node);
  if (leader !== named && leader !== undefined) followLeader(state, leader, now);
  settle(state, agreements, now);
}

/** Another leader needs the word of spare validators too. A liar can name one at any time, so the pause grows until f+1 agree. */
function followLeader(state: State, leader: NodeId, now: number): void {
  const { preference, spare } = state;
  const before = preference.leader;
  if (leader !== before) askSpareAgain(state, "missing", now);
  considerLeader(preference, leader);
  if (preference.leader === before) return;
  shortenPause(spare, now);
  // Followers relay large commands only slowly. The later ones follow at the next agreement, so many clients do not send all at once.
  sendToLeader(state, state.retry.shownUpTo);
}

function sendToLeader({ preference: { chosen, leader }, pump }: State, upTo: number): void {
  if (chosen !== undefined && chosen === leader) sendUpTo(pump, [leader], upTo);
}

/** Counts only the answers of the newest configuration's nodes from now on. */
function adoptConfiguration(state: State, now: number): void {
  const { config, validators, matching, preference, queries } = state;
  askSpareAgain(state, "over", now);
  const before = [...validators];
  validators.clear();
  for (const [node, key] of answeringNodes(newestOf(state).configuration, config.trust)) validators.set(node, key);
  const isAnyRemoved = before.some(([node, key]) => !sameBytes(key, validators.get(node) ?? new Uint8Array()));
  // Nodes may drop commands at a change.
  state.pump.sentUpTo.clear();
  // Most changes concern clients, and each new process learns of them. Copies from all such processes would fill narrow links.
  if (isAnyRemoved || validators.size !== before.length) {
    forgetClaims(matching);
    preference.needed = matching.agreeing;
    preference.named.clear();
    for (const node of preference.connected) repeatTo(state, node);
  }
  if (isAnyRemoved && state.pump.signing !== undefined) distrustAnswers(state.pump.signing.numbering, now);
  if (queries !== undefined) askAgain(queries, now, isAnyRemoved);
}

function settle(state: State, agreements: readonly Agreement[], now: number): void {
  const { retry, preference, pump, matching, pending } = state;
  const [first] = agreements;
  if (first === undefined) return;
  endSilence(retry, agreements, now);
  countAgreements(preference, agreements.length);
  if (pump.signing !== undefined) countAnswer(pump.signing.numbering, first.firstSentAt, now);
  if (isChosenLate(retry, first.request)) chooseAnother(preference);
  if (matching.isBusy && pending.requests.size + agreements.length <= sparingRequestsMax)
    spareOthers(state, first, now);
  for (const agreement of agreements) settleRequest(pump, agreement, now);
  if (pump.queue.size === 0) rotate(preference, now);
  sendToLeader(state, pump.newestSent);
  resumePump(pump, now);
}

function spareOthers({ spare, preference, pump, emit }: State, { nodes }: Agreement, now: number): void {
  const identity = pump.signing?.identity;
  if (identity === undefined) return;
  const chosen = chosenNode(preference);
  for (const node of chooseSpare(spare, nodes, preference, now)) {
    // Its word about the leader would become outdated.
    preference.named.delete(node);
    const frame = identity.hello(helloIdOf(node === chosen ? "spareLeader" : "spare", node));
    emit({ kind: "send", node, frame, isRepeat: false });
  }
}

function onTick(state: State, now: number): void {
  const { retry, pending, preference, pump, poller, queries } = state;
  const stallMs = now - (state.tickedAt ?? now) - tickMs;
  state.tickedAt = now;
  if (stallMs > tickMs) excuseStall(retry, stallMs);
  continueGrace(state, now);
  chooseLength(state, now);
  showLateRequests(state, now);
  const due = dueRequests(retry, pending, now);
  if (due.silent) chooseAnother(preference);
  const spareEnd = due.silent ? "over" : endOfSpare(state.spare, pending, now);
  if (spareEnd !== undefined) askSpareAgain(state, spareEnd, now);
  const numbering = pump.signing?.numbering;
  const isUnnumbered = numbering !== undefined && isQuestionDue(numbering, now);
  // A node answers only so many connections of one client: those that have greeted it last.
  if (due.silent || isUnnumbered) for (const node of preference.connected) greet(state, node);
  if (isUnnumbered) repeatQuestion(numbering, now);
  if (poller !== undefined) askNext(poller, now, due.silent);
  if (queries !== undefined) continueQueries(queries, now);
  state.repeated += due.requests.length;
  const doubted = due.requests.filter((request) => needsCopies(pending, request));
  repeatRequests(pump, doubted, preference.connected);
  sendUpTo(pump, preference.connected, due.requests.at(-1) ?? 0);
}

/** Commands need not wait long for a validator, since it gets them later. Its answers are given up on only afterwards. */
function continueGrace(state: State, now: number): void {
  const { grace, preference, pump, config } = state;
  if (typeof grace !== "number" || now < grace + graceMs) return;
  endGrace(preference);
  resumePump(pump, now);
  if (now < grace + graceMs * (config.limits.timeoutScale ?? 1)) return;
  state.grace = "over";
  if (pump.signing !== undefined) endNumberingGrace(pump.signing.numbering);
}

function showLateRequests({ retry, pending, preference, pump, witnesses }: State, now: number): void {
  if (lateRequests(retry, pending, now).length > 0) witnesses.nodes = [];
  if (showFurther(retry, pending, now)) {
    const present = [...preference.connected].filter((node) => witnesses.nodes.includes(node));
    sendUpTo(pump, present, retry.shownUpTo);
  }
  const witness = dueWitness(witnesses, { retry, pending, preference }, now);
  if (witness !== undefined) sendUpTo(pump, [witness], retry.shownUpTo);
}

function askSpareAgain(state: State, end: SpareEnd, now: number): void {
  for (const node of endSpare(state.spare, end, now)) {
    greet(state, node);
    // It may have left their answers out.
    repeatTo(state, node);
  }
}

function greet(state: State, node: NodeId): void {
  state.emit({ kind: "send", node, frame: state.config.greeting(node), isRepeat: false });
  askForLength(state, node);
}

function chooseLength(state: State, now: number): void {
  if (updateWish(state.length, state.pump, now))
    for (const node of state.preference.connected) askForLength(state, node);
}

function askForLength({ length: { asked }, pump, emit }: State, node: NodeId): void {
  const frame = asked && pump.signing?.identity.hello(helloIdOfLength(asked, node));
  if (frame !== undefined) emit({ kind: "send", node, frame, isRepeat: false });
}

/** Requests under way may have been lost with this validator's last connection, or with its last process. */
function repeatTo(state: State, node: NodeId): void {
  if (fitsGreeting(state)) repeatRequests(state.pump, [...state.pending.requests.keys()], [node]);
}

function fitsGreeting({ pending: { requests, bytes }, config }: State): boolean {
  return requests.size <= greetingRequestsMax && bytes <= config.limits.chunkBytesMax;
}

/** Repeats during the outage could not lead to an agreement, so a large job would otherwise wait for a whole silence. */
function endCutOff(state: State): void {
  state.isCutOff = false;
  if (!fitsGreeting(state)) repeatAll(state.retry);
}
