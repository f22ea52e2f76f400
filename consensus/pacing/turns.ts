/**
 * A queue in which clients take turns, weighted by cost: deficit round robin. However much one client has waiting,
 * another client's item waits for only one turn of each client. The items of one client stay in order.
 *
 *   addItem(turns, client, item)
 *   for (let item = nextItem(turns); item !== undefined; item = nextItem(turns)) removeItem(turns, costOf(item))
 *
 * Source: Shreedhar and Varghese, "Efficient Fair Queuing Using Deficit Round-Robin", 1995.
 */

/** The waiting items of one client. */
export type Line<T> = {
  readonly client: number;
  /** Items before `head` were removed. */
  items: (T | undefined)[];
  head: number;
  /** Cost that is left of its turn. Negative after an expensive item, which makes the next turns shorter. */
  credit: number;
};

export type Turns<T> = {
  /** Cost of one turn; its last item may exceed it. */
  readonly quantum: number;
  /** Clients with waiting items, in the order of their turns. */
  readonly lines: Map<number, Line<T>>;
  /** The first of `lines`, whose turn it is. */
  current: Line<T> | undefined;
  /** Number of waiting items. */
  size: number;
};

export function createTurns<T>(quantum: number): Turns<T> {
  return { quantum, lines: new Map(), current: undefined, size: 0 };
}

/** Adds an item behind the client's others. A client that had none gets its turn after all waiting clients. */
export function addItem<T>(turns: Turns<T>, client: number, item: T): void {
  turns.size++;
  const line = turns.lines.get(client);
  if (line !== undefined) {
    line.items.push(item);
    return;
  }
  const fresh = { client, items: [item], head: 0, credit: turns.quantum };
  turns.lines.set(client, fresh);
  turns.current ??= fresh;
}

/** Returns the next item without removing it. */
export function nextItem<T>(turns: Turns<T>): T | undefined {
  let line = turns.current;
  if (line === undefined) return undefined;
  if (line.credit <= 0 && turns.lines.size === 1) line.credit = turns.quantum;
  for (let passed = 0; line.credit <= 0; passed++) {
    if (passed === turns.lines.size) payDebts(turns);
    line.credit += turns.quantum;
    line = passTurn(turns, line);
  }
  return line.items[line.head];
}

/** Removes the item that `nextItem` returned, and charges its cost to the client. */
export function removeItem<T>(turns: Turns<T>, cost: number): void {
  const line = turns.current;
  if (line === undefined) throw new Error("assert: an item is taken only after it was shown");
  line.credit -= cost;
  dropHead(turns, line);
}

function dropHead<T>(turns: Turns<T>, line: Line<T>): void {
  turns.size--;
  line.items[line.head++] = undefined;
  if (line.head === line.items.length) removeLine(turns, line);
  else if (line.head >= droppedMin && line.head * 2 >= line.items.length) {
    line.items = line.items.slice(line.head);
    line.head = 0;
  }
}

/** Removed items are cleared out only once there are this many, since that moves all others. */
const droppedMin = 1024;

/** Removes all items of the client whose turn it is, for a while: it cannot continue now. */
export function parkLine<T>(turns: Turns<T>): Line<T> {
  const line = turns.current;
  if (line === undefined) throw new Error("assert: it is somebody's turn");
  turns.size -= line.items.length - line.head;
  removeLine(turns, line);
  return line;
}

/** Puts the removed items back, behind the other clients. No item of the client may have been added meanwhile. */
export function restoreLine<T>(turns: Turns<T>, line: Line<T>): void {
  turns.size += line.items.length - line.head;
  turns.lines.set(line.client, line);
  turns.current ??= line;
}

/** Removes each client's first items while they are unwanted. */
export function dropHeads<T>(turns: Turns<T>, isUnwanted: (item: T) => boolean): void {
  for (const line of turns.lines.values()) {
    for (let item = line.items[line.head]; item !== undefined && isUnwanted(item); item = line.items[line.head])
      dropHead(turns, line);
  }
}

/** Removes all items for which `isWanted` is false. */
export function keepItems<T>(turns: Turns<T>, isWanted: (item: T) => boolean): void {
  for (const line of [...turns.lines.values()]) {
    const before = line.items.length - line.head;
    line.items = line.items.filter((item) => item !== undefined && isWanted(item));
    turns.size -= before - line.items.length;
    line.head = 0;
    if (line.items.length === 0) removeLine(turns, line);
  }
}

function removeLine<T>(turns: Turns<T>, line: Line<T>): void {
  turns.lines.delete(line.client);
  if (turns.current === line) turns.current = firstOf(turns);
}

/** Moves the line behind the others, and returns the line whose turn is next. */
function passTurn<T>(turns: Turns<T>, line: Line<T>): Line<T> {
  turns.lines.delete(line.client);
  turns.lines.set(line.client, line);
  const next = firstOf(turns) ?? line;
  turns.current = next;
  return next;
}

function firstOf<T>(turns: Turns<T>): Line<T> | undefined {
  return turns.lines.values().next().value;
}

/** If all clients are in debt, credits each the smallest debt, as many idle rounds would. */
function payDebts<T>(turns: Turns<T>): void {
  let highest = Number.NEGATIVE_INFINITY;
  for (const { credit } of turns.lines.values()) highest = Math.max(highest, credit);
  if (highest > 0) return;
  for (const line of turns.lines.values()) line.credit -= highest;
}
