/** Work that can pause: a generator that yields between its stages, and returns its result. */
export type Stages<T> = Generator<void, T, undefined>;

export function runToEnd<T>(stages: Stages<T>): T {
  for (;;) {
    const next = stages.next();
    if (next.done === true) return next.value;
  }
}

/** Like `map`, with a stage for each item. */
export function* mapInStages<Item, T>(items: readonly Item[], make: (item: Item) => T): Stages<T[]> {
  const made: T[] = [];
  for (const item of items) {
    made.push(make(item));
    yield;
  }
  return made;
}
