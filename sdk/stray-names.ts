/** Recognises misspelt and misplaced names, for the gateway and both clients. Ignoring them would drop a payment's limit or its key. */
import { editDistance } from "../state-machine/demo/command-words.ts";

/** A request without one of these is valid, but does something else. */
export const conditions: readonly string[] = ["expect", "gas", "args", "atLeast"];

export function resembles(name: string, known: string): boolean {
  const [given, wanted] = [name.toLowerCase().replace(/[-_\s]/g, ""), known.toLowerCase()];
  const isCondition = conditions.includes(known);
  if (
    isCondition &&
    /^(max)?(s|ed|ing|ations?|limit|max|index)?$/.test(given.replace(wanted, "")) &&
    given.includes(wanted)
  )
    return true;
  if (Math.abs(given.length - wanted.length) > 2) return false;
  const sorted = (text: string): string => [...text].sort().join("");
  const typosMax = isCondition && wanted.length > 4 ? 2 : 1;
  return sorted(given) === sorted(wanted) || editDistance(given, wanted) <= typosMax;
}

/** Throws a `TypeError` for a member that is not `known` and must not be ignored. Other members of a program's own are harmless. */
export function refuseStrays(given: object, known: readonly string[]): void {
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined || known.includes(name)) continue;
    const meant = ["expect", "gas", "args"].find((one) => resembles(name, one));
    if (meant !== undefined)
      throw new TypeError(`${name} is misspelt or in the wrong place; write ${meant} in the call`);
    if (name.toLowerCase() === "key" || resembles(name, "idempotencyKey"))
      throw new TypeError(`${name} has no effect here; juno-bft/http takes a key as in send(command, { key })`);
  }
  refuseMisspelt(given, known);
}

/** The part of `refuseStrays` for options that have nothing to do with a command. */
export function refuseMisspelt(given: object, known: readonly string[]): void {
  for (const [name, value] of Object.entries(given)) {
    const meant = value === undefined || known.includes(name) ? undefined : known.find((one) => resembles(name, one));
    if (meant !== undefined) throw new TypeError(`${name} is unknown; write ${meant}`);
  }
}
