/** The launcher names the members that it no longer waits for in a line of its log, from which `up --detach` reads them. */

export const gatewayName = "gateway";

/** One crash may be an accident, and so may a second. The third comes after three seconds of back-off. */
export const crashesMax = 3;

const givenUpText = "the launch no longer waits for ";

export function givenUpLine(names: readonly string[]): string {
  return givenUpText + names.join(", ");
}

export function givenUpIn(log: string): string[] {
  const lines = log.matchAll(new RegExp(`^juno +\\| ${givenUpText}(.*)\\n`, "gm"));
  return [...lines].flatMap(([, names = ""]) => names.split(", "));
}
