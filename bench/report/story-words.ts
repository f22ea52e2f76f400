/** Names, counts and times in the sentences about a fault. */

export function namesText(members: readonly { readonly name: string }[]): string {
  return new Intl.ListFormat("en-GB").format(members.map(({ name }) => name));
}

export function countText(count: number): string {
  return Math.round(count).toLocaleString("en");
}

export function timeText(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}
