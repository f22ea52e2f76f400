/**
 * Looks up a peer's host name for each new connection, since the peer may have moved. If the name server fails, or does not answer in a
 * moment, the last known addresses are used, so that it does not delay the connection.
 */
import { type LookupAddress, lookup as systemLookup } from "node:dns";
import type { LookupFunction } from "node:net";

type Resolve = (host: string, done: (error: Error | null, addresses: LookupAddress[]) => void) => void;

/** How long a lookup may take if older addresses are known. */
const patienceMs = 500;

const bySystem: Resolve = (host, done) => systemLookup(host, { all: true }, done);

/** For one host; `resolve` defaults to the system's. */
export function createLookup(resolve: Resolve = bySystem): LookupFunction {
  let known: LookupAddress[] = [];
  let waiting: ((error: Error | null) => void)[] = [];

  /** Asks one question at a time: the system answers only a few at once, and each may take many seconds. */
  function ask(host: string, done: (error: Error | null) => void): void {
    waiting.push(done);
    if (waiting.length > 1) return;
    resolve(host, (error, addresses) => {
      if (error === null) known = addresses;
      const all = waiting;
      waiting = [];
      for (const one of all) one(error);
    });
  }

  return (host, options, callback) => {
    let answered = false;
    const answer = (error: Error | null): void => {
      if (answered) return;
      answered = true;
      clearTimeout(timer);
      const [first] = known;
      if (first === undefined) callback(error, []);
      else if (options.all === true) callback(null, known);
      else callback(null, first.address, first.family);
    };
    const timer = known.length === 0 ? undefined : setTimeout(answer, patienceMs, null);
    ask(host, answer);
  };
}
