/** Gives each distinct text the next number, so that the key of a world is short and quick to hash. */
export function createNumbering(): (text: string) => number {
  const numbers = new Map<string, number>();
  return (text) => {
    const known = numbers.get(text);
    if (known !== undefined) return known;
    numbers.set(text, numbers.size);
    return numbers.size - 1;
  };
}

/** Three numbers below this fit into one safe integer. */
const numbersMax = 2 ** 17;

/** One number for three, whatever their order. */
export function unorderedKey([a = 0, b = 0, c = 0]: readonly number[]): number {
  const least = Math.min(a, b, c);
  const most = Math.max(a, b, c);
  if (most >= numbersMax) throw new Error(`a search meets more than ${numbersMax} states of one node`);
  return (least * numbersMax + (a + b + c - least - most)) * numbersMax + most;
}
