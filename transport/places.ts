/**
 * The connections of a listener, and which one is closed for a new one when all places are taken: the one that has been unknown for
 * longest. If all belong to members, the member with the most connections loses its oldest. So strangers cannot keep members out, and
 * no member can keep out another.
 */
export type Places<Guest> = {
  /** In the order in which they connected. */
  readonly unknown: Set<Guest>;
  /** By member, each in the order in which they became known. */
  readonly known: Map<string, Set<Guest>>;
  readonly memberOf: Map<Guest, string>;
};

export function createPlaces<Guest>(): Places<Guest> {
  return { unknown: new Set(), known: new Map(), memberOf: new Map() };
}

export function placesTaken<Guest>({ unknown, memberOf }: Places<Guest>): number {
  return unknown.size + memberOf.size;
}

export function hasPlace<Guest>({ unknown, memberOf }: Places<Guest>, guest: Guest): boolean {
  return unknown.has(guest) || memberOf.has(guest);
}

export function addNewcomer<Guest>({ unknown }: Places<Guest>, guest: Guest): void {
  unknown.add(guest);
}

/** Records that the connection belongs to this member. */
export function assignMember<Guest>(places: Places<Guest>, guest: Guest, member: string): void {
  removeGuest(places, guest);
  const others = places.known.get(member) ?? new Set();
  places.known.set(member, others.add(guest));
  places.memberOf.set(guest, member);
}

export function removeGuest<Guest>(places: Places<Guest>, guest: Guest): void {
  places.unknown.delete(guest);
  const member = places.memberOf.get(guest);
  if (member === undefined) return;
  places.memberOf.delete(guest);
  const others = places.known.get(member);
  others?.delete(guest);
  if (others?.size === 0) places.known.delete(member);
}

/** The connection to close for a new one; undefined if there is none. */
export function whoGivesWay<Guest>({ unknown, known }: Places<Guest>): Guest | undefined {
  for (const oldest of unknown) return oldest;
  let most: Set<Guest> | undefined;
  for (const guests of known.values()) if (guests.size > (most?.size ?? 0)) most = guests;
  for (const oldest of most ?? []) return oldest;
  return undefined;
}

/** The connections of the same member as this one; all unknown connections count as one member's. */
export function fellowsOf<Guest>({ unknown, known, memberOf }: Places<Guest>, guest: Guest): ReadonlySet<Guest> {
  const member = memberOf.get(guest);
  return (member === undefined ? undefined : known.get(member)) ?? unknown;
}
