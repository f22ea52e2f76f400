/** Finds out whether a change endangers the cluster. The command stops there unless the user adds `--force`. */
import { listOf } from "../../../sdk/list-of.ts";
import { faultyMax, quorumOf } from "../../../wire/quorum.ts";
import type { Configuration } from "../../../wire/types.ts";

/** The validators when all that join have joined. */
export function validatorsLater({ validators, standbys, joining }: Configuration): Configuration["validators"] {
  if (joining === undefined) return validators;
  const staying = validators.filter(({ id }) => !joining.leave.includes(id));
  return [...staying, ...standbys.filter(({ id }) => joining.join.includes(id))];
}

/**
 * Each risk in one line. `answering` has the ids of the nodes that answer now: new ones may still be started, but the others
 * must have a quorum without them.
 */
export function risksOf(current: Configuration, next: Configuration, answering: ReadonlySet<number>): string[] {
  return [...fewerFaults(current, next), ...noQuorum(current, next, answering)];
}

function fewerFaults(current: Configuration, next: Configuration): string[] {
  const before = validatorsLater(current).length;
  const after = validatorsLater(next).length;
  if (after === 2 && before !== 2) return ["2 validators would remain: both are needed, and none may lie"];
  const [mayLie, mayLieNow] = [faultyMax(after), faultyMax(before)];
  if (mayLie >= mayLieNow) return [];
  const remain = after === 1 ? "1 validator" : `${after} validators`;
  return [`${remain} would remain: ${mayLie === 0 ? "none" : mayLie} of them may lie, instead of ${mayLieNow}`];
}

function noQuorum(current: Configuration, next: Configuration, answering: ReadonlySet<number>): string[] {
  const silent = next.validators.filter(({ id }) => !answering.has(id)).map(({ name }) => name);
  const quorum = quorumOf(next.validators.length);
  const missing = quorum - (next.validators.length - silent.length);
  if (missing <= 0) return [];
  const gone = current.validators
    .filter(({ id }) => !next.validators.some((one) => one.id === id))
    .map(({ name }) => name);
  const without = gone.length === 0 ? "" : `without ${listOf(gone)} `;
  const verb = silent.length === 1 ? "does" : "do";
  return [
    `${listOf(silent)} ${verb} not answer: ${without}there is no quorum. Start ${listOf(silent.slice(0, missing))}`,
  ];
}

/** New addresses that members with, or without, TLS cannot dial. */
export function unusableAddresses(current: Configuration, next: Configuration, withTls: boolean): string[] {
  const urlsOf = ({ validators, standbys }: Configuration): string[] =>
    [...validators, ...standbys].flatMap(({ peers, clients }) => [peers, clients]);
  const [wrong, right, uses] = withTls ? ["tcp:", "tls+tcp:", "TLS"] : ["tls+tcp:", "tcp:", "no TLS"];
  const known = new Set(urlsOf(current));
  return urlsOf(next)
    .filter((url) => url.startsWith(wrong) && !known.has(url))
    .map((url) => `${url} cannot be reached, since this cluster uses ${uses}: write ${right}//`);
}
