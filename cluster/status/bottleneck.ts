/** Names the part that limits a node. `juno status` and the console both show it, so this file runs in browsers too. */

/** A node's work in the last seconds. All figures are shares, from 0 to 1. */
export type Load = {
  /** The length of that time. */
  readonly seconds: number;
  /** The time in which each thread had work, including its waits for a core or the disk. */
  readonly threads: Readonly<Record<string, number>>;
  /** The time in which each actor handled mail, and the thread that it runs on. */
  readonly actors: Readonly<Record<string, { readonly busy: number; readonly thread: string }>>;
  /** How full each queue was on average. */
  readonly mailboxes: Readonly<Record<string, number>>;
};

type Queue = { readonly depth: number; readonly max: number };

/** The part of a status that these functions read. */
export type Loaded = { readonly mailboxes: Readonly<Record<string, Queue>>; readonly load?: Load };

export type Named = { readonly name: string; readonly share: number };

/** Undefined unless the node's actors run. */
export function busiestThread({ load }: Loaded): Named | undefined {
  return highest(load?.threads ?? {});
}

/** Where actors share a thread, the busiest thread does not say which of them has the work. */
export function busiestActor({ load }: Loaded): Named | undefined {
  return highest(Object.fromEntries(Object.entries(load?.actors ?? {}).map(([name, { busy }]) => [name, busy])));
}

export function fullestMailbox(status: Loaded): Named | undefined {
  return highest(mailboxShares(status));
}

/** As of the last seconds if the node reports its load, and otherwise as of now. */
export function mailboxShares({ mailboxes, load }: Loaded): Load["mailboxes"] {
  if (load !== undefined) return load.mailboxes;
  const shareOf = ({ depth, max }: Queue): number => (max === 0 ? 0 : Math.min(1, depth / max));
  return Object.fromEntries(Object.entries(mailboxes).map(([name, queue]) => [name, shareOf(queue)]));
}

export function percent(share: number): string {
  return `${Math.round(100 * share)}%`;
}

/** "applier 93%". A share that rounds to zero singles nothing out, so it has no name. */
export function namedShare(named: Named | undefined): string {
  if (named === undefined) return "-";
  return percent(named.share) === "0%" ? "0%" : `${named.name} ${percent(named.share)}`;
}

function highest(shares: Readonly<Record<string, number>>): Named | undefined {
  const named = Object.entries(shares).map(([name, share]) => ({ name, share }));
  return named.sort((a, b) => b.share - a.share)[0];
}
