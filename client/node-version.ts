/**
 * The oldest Node.js that Juno runs on. Imports nothing, so that an older version can still load this file and name the cause.
 */

/** As in `engines` of package.json. */
const majorMin = 26;

/** A message if this Node.js is too old; undefined if it is not. */
export function tooOldNode(version: string): string | undefined {
  if (Number.parseInt(version, 10) >= majorMin) return undefined;
  return `Juno needs Node.js ${majorMin} or newer; this is ${version}`;
}
