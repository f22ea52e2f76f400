/**
 * Keeps a ledger's reads from going back in time, although each request may reach another gateway.
 *
 * Rule  a read of the state waits for the highest log index of any earlier answer of the same cluster
 */
import { GatewayError } from "./errors.ts";
import type { Gateway, RequestOptions } from "./http.ts";
import { pause } from "./pause.ts";

/** These take `atLeast` in their address. Deals do not get it: one gateway holds them, and reads them without the ledger too. */
const stateRoutes = /^\/v1\/(accounts|modules|tables|books)(\/|$)/;
/** Together as long as a gateway waits for `atLeast`. */
const triesMax = 40;
const pauseMs = 250;

type EntryPage = { readonly entries: readonly object[]; readonly last: number; readonly next: number };

export function withSeenIndex(gateway: Gateway): Gateway {
  let highest = 0;
  let cluster: string | undefined;
  // A recovery may have lost entries, so the indexes of the cluster before it mean nothing.
  const seen = (): number => {
    const present = gateway.cluster?.();
    if (cluster !== undefined && cluster !== present) highest = 0;
    cluster = present;
    return highest;
  };
  const onAnswer = (answer: unknown): void => {
    const { index, results, entries } = Object(answer);
    if (Number.isSafeInteger(index)) highest = Math.max(seen(), index);
    for (const list of [results, entries]) if (Array.isArray(list)) list.forEach(onAnswer);
  };
  return {
    request: gateway.request,
    onAnswer,
    json: async <T>(path: string, options?: RequestOptions) => {
      const answer = await readFrom<T>(gateway, seen, path, options);
      onAnswer(answer);
      return answer;
    },
  };
}

async function readFrom<T>(gateway: Gateway, seen: () => number, path: string, options?: RequestOptions): Promise<T> {
  const least = seen();
  if (least === 0) return gateway.json(path, options);
  const [route = "", search] = path.split("?");
  const parameters = new URLSearchParams(search);
  const wanted = (): number => Math.min(least, seen());
  if (route === "/v1/entries") return readEntries<T>(gateway, wanted, path, Number(parameters.get("from")) < 0);
  const isQuery = route === "/v1/query";
  if (!isQuery && !stateRoutes.test(route)) return gateway.json(path, options);
  const body = { ...Object(options?.body) };
  const read = (index: number): Promise<T> => {
    if (isQuery) return gateway.json(path, { ...options, body: { ...body, atLeast: raised(body.atLeast, index) } });
    const waiting = new URLSearchParams(parameters);
    waiting.set("atLeast", String(raised(parameters.get("atLeast"), index)));
    return gateway.json(`${route}?${waiting}`, options);
  };
  return read(least).catch((error: unknown) => {
    if (error instanceof GatewayError && wanted() < least) return read(wanted());
    throw error;
  });
}

/** Leaves a malformed value for the gateway to report. */
function raised(given: unknown, seen: number): unknown {
  const index = Number(given ?? 0);
  return Number.isInteger(index) && index >= 0 && index < seen ? seen : given;
}

/** This route has no `atLeast`. Only a page at the end of the gateway's log can lack entries. */
async function readEntries<T>(gateway: Gateway, seen: () => number, path: string, isFromEnd: boolean): Promise<T> {
  for (let tries = 0; tries < triesMax; tries++) {
    const page = await gateway.json<T & EntryPage>(path);
    const isAtEnd = isFromEnd || page.next > page.last;
    if (!(isAtEnd && page.last < seen())) return page;
    await pause(pauseMs, undefined);
  }
  throw new GatewayError(503, { code: "behind", detail: `the gateway lacks entry ${seen()}; try again` }, undefined);
}
