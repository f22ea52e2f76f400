/** A count with its noun, for messages: "1 entry", "3 entries". */
export function plural(count: number, one: string, many: string = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}
