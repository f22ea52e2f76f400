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
  /** The line whose turn follows. */
  next: Line<T> | undefined;
};

export type Turns<T> = {
  /** Cost of one turn; its last item may exceed it. */
  readonly quantum: number;
  /** Empty lines stay: deleting and adding one for each item would make V8 reallocate the map in old memory all the time. */
  readonly lines: Map<number, Line<T>>;
  /** The ends of the list of lines with waiting items. It is the turn of `current`. */
  current: Line<T> | undefined;
  last: Line<T> | undefined;
  /** Number of lines in that list, and of their items. */
  clients: number;
  size: number;
};

export function createTurns<T>(quantum: number): Turns<T> {
  return { quantum, lines: new Map(), current: undefined, last: undefined, clients: 0, size: 0 };
}

/** Adds an item behind the client's others. A client that had none gets its turn after all waiting clients. */
export function addItem<T>(turns: Turns<T>, client: number, item: T): void {
  turns.size++;
  const line = turns.lines.get(client) ?? createLine(turns, client);
  if (!isEmpty(line)) {
    line.items.push(item);
    return;
  }
  line.items = [item];
  line.head = 0;
  line.credit = turns.quantum;
  putLast(turns, line);
}

/** Adds items in front of the client's others. */
export function addFirst<T>(turns: Turns<T>, client: number, items: readonly T[]): void {
  const line = turns.lines.get(client);
  const others = line === undefined ? [] : line.items.slice(line.head);
  for (const item of items) addItem(turns, client, item);
  if (line === undefined) return;
  line.items = [...items, ...others];
  line.head = 0;
}

function createLine<T>({ lines }: Turns<T>, client: number): Line<T> {
  const line: Line<T> = { client, items: [], head: 0, credit: 0, next: undefined };
  lines.set(client, line);
  return line;
}

/** The lines with waiting items, in the order of their turns. */
export function waitingLines<T>({ current }: Turns<T>): Line<T>[] {
  const lines: Line<T>[] = [];
  for (let line = current; line !== undefined; line = line.next) lines.push(line);
  return lines;
}

/** Returns the next item without removing it. */
export function nextItem<T>(turns: Turns<T>): T | undefined {
  let line = turns.current;
  if (line === undefined) return undefined;
  if (line.credit <= 0 && turns.clients === 1) line.credit = turns.quantum;
  for (let passed = 0; line.credit <= 0; passed++) {
    if (passed === turns.clients) payDebts(turns);
    line.credit += turns.quantum;
    putLast(turns, removeCurrent(turns));
    line = turns.current ?? line;
  }
  return line.items[line.head];
}

/** Removes the item that `nextItem` returned, and charges its cost to the client. */
export function removeItem<T>(turns: Turns<T>, cost: number): void {
  const line = turns.current;
  if (line === undefined) throw new Error("assert: an item is taken only after it was shown");
  line.credit -= cost;
  dropHead(turns, line);
  if (isEmpty(line)) removeCurrent(turns);
}

function dropHead<T>(turns: Turns<T>, line: Line<T>): void {
  turns.size--;
  line.items[line.head++] = undefined;
  if (line.head >= droppedMin && line.head * 2 >= line.items.length) {
    line.items = line.items.slice(line.head);
    line.head = 0;
  }
}

/** Removed items are cleared out only once there are this many, since that moves all others. */
const droppedMin = 1024;

/** Removes all items of the client whose turn it is, for a while: it cannot continue now. */
export function parkLine<T>(turns: Turns<T>): Line<T> {
  const line = removeCurrent(turns);
  turns.size -= line.items.length - line.head;
  return line;
}

/** Puts the removed items back, behind the other clients. No item of the client may have been added meanwhile. */
export function restoreLine<T>(turns: Turns<T>, line: Line<T>): void {
  turns.size += line.items.length - line.head;
  putLast(turns, line);
}

/** Removes each client's first items while they are unwanted. */
export function dropHeads<T>(turns: Turns<T>, isUnwanted: (item: T) => boolean): void {
  changeLines(turns, (line) => {
    for (let item = line.items[line.head]; item !== undefined && isUnwanted(item); item = line.items[line.head])
      dropHead(turns, line);
  });
}

/** Removes all items for which `isWanted` is false. */
export function keepItems<T>(turns: Turns<T>, isWanted: (item: T) => boolean): void {
  changeLines(turns, (line) => {
    const before = line.items.length - line.head;
    line.items = line.items.filter((item) => item !== undefined && isWanted(item));
    turns.size -= before - line.items.length;
    line.head = 0;
  });
}

/** Goes once round the list, and leaves out the lines that become empty. */
function changeLines<T>(turns: Turns<T>, change: (line: Line<T>) => void): void {
  for (let left = turns.clients; left > 0; left--) {
    const line = removeCurrent(turns);
    change(line);
    if (!isEmpty(line)) putLast(turns, line);
  }
}

function isEmpty<T>({ items, head }: Line<T>): boolean {
  return head === items.length;
}

function putLast<T>(turns: Turns<T>, line: Line<T>): void {
  if (turns.last === undefined) turns.current = line;
  else turns.last.next = line;
  turns.last = line;
  turns.clients++;
}

function removeCurrent<T>(turns: Turns<T>): Line<T> {
  const line = turns.current;
  if (line === undefined) throw new Error("assert: it is somebody's turn");
  turns.current = line.next;
  if (line.next === undefined) turns.last = undefined;
  line.next = undefined;
  turns.clients--;
  return line;
}

/** If all clients are in debt, credits each the smallest debt, as many idle rounds would. */
function payDebts<T>(turns: Turns<T>): void {
  const lines = waitingLines(turns);
  let highest = Number.NEGATIVE_INFINITY;
  for (const { credit } of lines) highest = Math.max(highest, credit);
  if (highest > 0) return;
  for (const line of lines) line.credit -= highest;
}
