/** The configurations of a run, in the order in which honest nodes enter them. */
import { type Members, membersOf } from "../../actors/receiver/members.ts";
import type { InForce } from "../../wire/configuration.ts";
import { sameBytes } from "../../wire/types.ts";

export type Membership = {
  readonly newest: () => Members;
  /** The configuration whose votes decide about this index. */
  readonly at: (index: number) => Members;
  /** By its id; undefined if no honest node has entered it. */
  readonly of: (id: Uint8Array) => Members | undefined;
  /** An honest node has committed the change that creates this configuration. */
  readonly note: (inForce: InForce) => void;
  readonly count: () => number;
};

export function createMembership(first: Members): Membership {
  const all: Members[] = [first];
  const newest = (): Members => all.at(-1) ?? first;
  return {
    newest,
    at: (index) => all.findLast(({ origin }) => origin.index < index) ?? first,
    of: (id) => all.findLast(({ origin }) => origin.hash === id || sameBytes(origin.hash, id)),
    note: (inForce) => {
      if (inForce.origin.index > newest().origin.index) all.push(membersOf(first.hash, first.checks, inForce));
    },
    count: () => all.length,
  };
}
