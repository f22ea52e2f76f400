/**
 * Runs one actor on its thread: passes mail from the ports of other actors to `receive`, and posts the resulting
 * mail.
 *
 * An edge between two actors is one port in both directions (see port.ts). Mail travels in batches. It needs credit,
 * so that a mailbox holds at most `mailboxMax` pieces from each other actor. Mail without credit waits at its sender,
 * which `congested` reports. More than `overflowMax` waiting pieces mean a defect, and end the node.
 */

import { runSoon } from "../../transport/turn.ts";
import type { ActorName, Mailbox, Post } from "../mailbox.ts";
import { type BusyMeter, startMeter, stopMeter } from "./busy-meter.ts";
import type { Parcel, Port } from "./port.ts";

type Behaviour<Name extends ActorName> = {
  readonly receive: (mail: Mailbox[Name]) => readonly Post[];
  /** Passed to `receive` each time no more mail waits. */
  readonly drained?: Mailbox[Name];
  /**
   * Milliseconds after which posted mail leaves and `drained` is passed, although more mail waits. For an actor whose
   * mail takes long to handle: an answer then does not wait for later work. Default: only the number of rounds is
   * limited.
   */
  readonly turnMs?: number;
  /** Called when mail to others begins to wait for credit, and when none waits any more. */
  readonly congested?: (congested: boolean) => void;
};

/** Called after each piece of mail, with times in milliseconds. It gets only the mail's kind, since the rest may be secret. */
export type MailTrace = (kind: string, startedAt: number, ms: number, posts: readonly Post[]) => void;

/** Shows the actor's work to people. */
export type Observer = { readonly meter: BusyMeter; readonly trace: MailTrace | undefined };

type ShellConfig<Name extends ActorName> = {
  readonly ports: ReadonlyMap<ActorName, Port>;
  readonly behaviour: Behaviour<Name>;
  /** The most pieces of mail in a mailbox from one other actor. */
  readonly mailboxMax: number;
  readonly observer?: Observer;
};

/** Load of one edge at this actor's end. */
export type EdgeStatus = {
  /** Pieces sent whose credit has not come back. */
  readonly inMailbox: number;
  /** Pieces without credit. */
  readonly waiting: number;
  readonly sent: number;
  /** Pieces received and handled whose credit has not been sent back yet. */
  readonly toReturn: number;
};

export type Shell<Name extends ActorName> = {
  /** Mail from this actor's own I/O. */
  readonly deliver: (mail: Mailbox[Name]) => void;
  /** Sends mail to another actor that is not the result of received mail. */
  readonly send: (post: Post) => void;
  readonly status: () => Record<string, EdgeStatus>;
  /** Handles all mail that has arrived, at once. */
  readonly drain: () => void;
  /** Closes the ports; mail after that is lost. */
  readonly close: () => void;
};

type Edge = { readonly port: Port; waiting: unknown[]; inMailbox: number; sent: number; toReturn: number };

/** The most pieces that may wait for credit: far more than the protocol's windows allow. */
const overflowMax = 262_144;
/** Rounds over all ports before the event loop serves sockets and timers. */
const roundsMax = 16;

type State<Name extends ActorName> = {
  readonly behaviour: Behaviour<Name>;
  readonly mailboxMax: number;
  readonly observer: Observer | undefined;
  readonly edges: Map<ActorName, Edge>;
  /** `finish` will run soon. */
  flushing: boolean;
  /** Something was posted since the last flush. */
  posted: boolean;
  congested: boolean;
  closed: boolean;
};

export function runShell<Name extends ActorName>(config: ShellConfig<Name>): Shell<Name> {
  const { ports, behaviour, mailboxMax, observer } = config;
  const edges = new Map<ActorName, Edge>();
  const state: State<Name> = {
    behaviour,
    mailboxMax,
    observer,
    edges,
    flushing: false,
    posted: false,
    congested: false,
    closed: false,
  };
  const finishLater = (): void => finish(state);
  for (const [name, port] of ports) {
    const edge: Edge = { port, waiting: [], inMailbox: 0, sent: 0, toReturn: 0 };
    edges.set(name, edge);
    port.onParcel((parcel) => {
      if (state.closed) return;
      const startedAt = behaviour.turnMs === undefined ? 0 : performance.now();
      handleParcel(state, edge, parcel);
      pump(state, port.isNear, startedAt);
    });
  }
  return {
    deliver: (mail) => deliver(state, mail, finishLater),
    send: (mail) => {
      post(state, mail);
      flush(state);
    },
    status: () => Object.fromEntries([...edges].map(([name, edge]) => [name, statusOf(edge)])),
    drain: () => drain(state),
    close: () => {
      state.closed = true;
      for (const { port } of edges.values()) port.close();
    },
  };
}

function deliver<Name extends ActorName>(state: State<Name>, mail: Mailbox[Name], finishLater: () => void): void {
  if (state.closed) return;
  handle(state, mail);
  // Most ticks and late votes lead to no mail.
  if (state.flushing || !(state.posted || state.behaviour.drained !== undefined)) return;
  // One parcel for everything that arrived in this turn of the event loop, since each parcel wakes a thread.
  state.flushing = true;
  runSoon(finishLater);
}

function handle<Name extends ActorName>(state: State<Name>, mail: Mailbox[Name]): void {
  const { behaviour, observer } = state;
  const posts = observer === undefined ? behaviour.receive(mail) : receiveObserved(behaviour, observer, mail);
  for (const one of posts) post(state, one);
}

function receiveObserved<Name extends ActorName>(
  behaviour: Behaviour<Name>,
  { meter, trace }: Observer,
  mail: Mailbox[Name],
): readonly Post[] {
  const startedAt = performance.now();
  // An actor's own I/O may deliver mail while the actor handles other mail.
  const isOutermost = startMeter(meter, startedAt);
  const posts = behaviour.receive(mail);
  const endedAt = performance.now();
  if (isOutermost) stopMeter(meter, endedAt);
  trace?.(mail.kind, startedAt, endedAt - startedAt, posts);
  return posts;
}

function post<Name extends ActorName>(state: State<Name>, { to, mail }: Post): void {
  const edge = state.edges.get(to);
  if (edge === undefined) throw new Error(`no way to ${to}`);
  edge.waiting.push(mail);
  state.posted = true;
  if (edge.waiting.length > overflowMax) throw new Error(`mail to ${to} overflows: ${overflowMax} pieces wait`);
}

function handleParcel<Name extends ActorName>(state: State<Name>, edge: Edge, parcel: Parcel): void {
  if ("credit" in parcel) {
    edge.inMailbox -= parcel.credit;
    return;
  }
  edge.toReturn += parcel.mails.length;
  // The sender's type `Post` let only mail through that this actor accepts.
  for (const mail of parcel.mails) handle(state, mail as Mailbox[Name]);
}

/**
 * Handles the mail that waits on all ports, then posts the results. After mail from this thread, only ports on this
 * thread are read: the others wake the thread themselves, and reading an empty one costs more than handling most mail.
 */
function pump<Name extends ActorName>(state: State<Name>, onlyNear: boolean, startedAt: number): void {
  for (let round = 0; round < roundsMax && !isOver(state.behaviour, startedAt); round++) {
    let any = false;
    for (const edge of state.edges.values()) {
      if (onlyNear && !edge.port.isNear) continue;
      const parcel = edge.port.next();
      if (parcel === undefined) continue;
      any = true;
      handleParcel(state, edge, parcel);
    }
    if (!any) break;
  }
  finish(state);
}

function drain<Name extends ActorName>(state: State<Name>): void {
  for (const edge of state.edges.values())
    for (let parcel = edge.port.next(); parcel !== undefined; parcel = edge.port.next())
      handleParcel(state, edge, parcel);
  finish(state);
}

function isOver({ turnMs }: { readonly turnMs?: number }, startedAt: number): boolean {
  return turnMs !== undefined && performance.now() - startedAt >= turnMs;
}

function finish<Name extends ActorName>(state: State<Name>): void {
  if (state.closed) return;
  const { drained } = state.behaviour;
  if (drained !== undefined) handle(state, drained);
  flush(state);
}

function flush<Name extends ActorName>(state: State<Name>): void {
  state.flushing = false;
  state.posted = false;
  if (state.closed) return;
  let waits = false;
  for (const edge of state.edges.values()) {
    flushEdge(edge, state.mailboxMax);
    waits ||= edge.waiting.length > 0;
  }
  if (waits === state.congested) return;
  state.congested = waits;
  state.behaviour.congested?.(waits);
}

function flushEdge(edge: Edge, mailboxMax: number): void {
  // Credit goes back in bulk: each parcel wakes a thread, and the sender needs credit only before it runs out.
  if (edge.toReturn >= mailboxMax / 4) {
    edge.port.post({ credit: edge.toReturn });
    edge.toReturn = 0;
  }
  const room = mailboxMax - edge.inMailbox;
  if (edge.waiting.length === 0 || room <= 0) return;
  const mails = edge.waiting.splice(0, room);
  edge.inMailbox += mails.length;
  edge.sent += mails.length;
  edge.port.post({ mails });
}

function statusOf({ inMailbox, waiting, sent, toReturn }: Edge): EdgeStatus {
  return { inMailbox, waiting: waiting.length, sent, toReturn };
}
