/**
 * One end of an edge between two actors: a MessagePort if they are on two threads, a queue if they share one. Either
 * way parcels arrive in order, and never during the call that posted them.
 *
 * Both sides may hold a posted object, so neither may change it: it is copied between threads (except shared memory),
 * but not on one thread.
 */

import { type MessagePort, receiveMessageOnPort } from "node:worker_threads";
import { countSharedIn } from "../../pools/shared-memory.ts";
import { runSoon } from "../../transport/turn.ts";
import { type Mail, packMails, unpackMails } from "./packed-mail.ts";
import { postPacked } from "./packer.ts";

/** The content of one message over an edge: mail, or credit for mail that was handled. */
export type Parcel = { readonly mails: readonly unknown[] } | { readonly credit: number };

export type Port = {
  /** The other end is on this thread, so `next` is cheap. */
  readonly isNear: boolean;
  readonly post: (parcel: Parcel) => void;
  /** Removes and returns the next parcel that has arrived, if any. */
  readonly next: () => Parcel | undefined;
  /** Sets the one listener, which soon gets each parcel that `next` did not return. */
  readonly onParcel: (listener: (parcel: Parcel) => void) => void;
  /** Later parcels are lost. */
  readonly close: () => void;
};

export function threadPort(port: MessagePort, defer: Defer = runSoon): Port {
  const inbox = createInbox(defer);
  return {
    isNear: false,
    post: (parcel) => {
      // The type `Post` let only mail through.
      const packed = "mails" in parcel ? packMails(parcel.mails as readonly Mail[]) : undefined;
      if (packed === undefined) port.postMessage(parcel);
      else postPacked(port, packed);
    },
    next: () => {
      if (inbox.parcels.length > 0) return inbox.parcels.shift();
      const parcel: Parcel | Uint8Array | undefined = receiveMessageOnPort(port)?.message;
      return parcel && unpacked(parcel);
    },
    onParcel: (listener) => listen(port, inbox, listener),
    close: () => {
      inbox.parcels = [];
      port.close();
    },
  };
}

/** After so much work on a port's parcels, the event loop gets a turn. Deferring each parcel would slow a single command by a tenth. */
const unbrokenMsMax = 5;

/**
 * Node emits up to a thousand messages of a port in a row, including those that arrive meanwhile. An actor that handled all of them there
 * would starve its timers and files, so a busy one gets them through its inbox.
 */
function listen(port: MessagePort, inbox: Inbox, listener: (parcel: Parcel) => void): void {
  let unbrokenMs = 0;
  const handle = (parcel: Parcel, earlierMs: number): void => {
    const startedAt = performance.now();
    listener(parcel);
    unbrokenMs = earlierMs + performance.now() - startedAt;
  };
  inbox.listener = (parcel) => handle(parcel, 0);
  port.on("message", (parcel: Parcel | Uint8Array) => {
    if (unbrokenMs < unbrokenMsMax && !inbox.due) return handle(unpacked(parcel), unbrokenMs);
    inbox.parcels.push(unpacked(parcel));
    wake(inbox);
  });
}

function unpacked(parcel: Parcel | Uint8Array): Parcel {
  if (parcel instanceof Uint8Array) return { mails: unpackMails(parcel) };
  countSharedIn(parcel);
  return parcel;
}

/** Schedules a job: `runSoon`, or `runSlow` for an actor whose mail may take long. */
type Defer = (job: () => void) => void;

/**
 * The two ends of an edge between actors on one thread: a parcel costs a function call instead of a wake-up and a
 * copy. `deferA` and `deferB` schedule what the actor at that end does with its mail.
 */
export function localPorts(deferA: Defer = runSoon, deferB: Defer = runSoon): readonly [Port, Port] {
  const [a, b] = [createInbox(deferA), createInbox(deferB)];
  return [portOf(a, b), portOf(b, a)];
}

type Inbox = {
  parcels: Parcel[];
  listener: ((parcel: Parcel) => void) | undefined;
  due: boolean;
  closed: boolean;
  readonly defer: Defer;
  /** Hands one parcel to the listener. */
  readonly deliver: () => void;
};

function createInbox(defer: Defer): Inbox {
  const inbox: Inbox = {
    parcels: [],
    listener: undefined,
    due: false,
    closed: false,
    defer,
    deliver: () => deliver(inbox),
  };
  return inbox;
}

function portOf(own: Inbox, other: Inbox): Port {
  return {
    isNear: true,
    post: (parcel) => {
      if (other.closed || own.closed) return;
      other.parcels.push(parcel);
      wake(other);
    },
    next: () => own.parcels.shift(),
    onParcel: (listener) => {
      own.listener = listener;
      if (own.parcels.length > 0) wake(own);
    },
    close: () => {
      own.closed = true;
      own.parcels = [];
    },
  };
}

function wake(inbox: Inbox): void {
  if (inbox.due || inbox.listener === undefined) return;
  inbox.due = true;
  inbox.defer(inbox.deliver);
}

function deliver(inbox: Inbox): void {
  inbox.due = false;
  const parcel = inbox.parcels.shift();
  if (parcel === undefined) return;
  // The listener handles as many of the waiting parcels as it may; a later job delivers the rest.
  if (inbox.parcels.length > 0) wake(inbox);
  inbox.listener?.(parcel);
}
