/**
 * Keeps a ledger's reads from going back in time, although each request may reach another gateway.
 *
 * Rule  a read of the state waits for the highest log index of any earlier answer
 */
import { GatewayError } from "./errors.ts";
import type { Gateway, RequestOptions } from "./http.ts";
import { pause } from "./pause.ts";

/** These take `atLeast` in their address. Deals do not get it: one gateway holds them, and reads them without the ledger too. */
const stateRoutes = /^\/v1\/(accounts|modules|tables|books)(\/|$)/;
/** Together as long as a gateway waits for `atLeast`. */
const triesMax = 40;
const pauseMs = 250;

type EntryPage = { readonly entries: readonly object[]; readonly last: number; readonly next?: number };

export function withSeenIndex(gateway: Gateway): Gateway {
  let seen = 0;
  const onAnswer = (answer: unknown): void => {
    const { index, results, entries } = Object(answer);
    if (Number.isSafeInteger(index)) seen = Math.max(seen, index);
    for (const list of [results, entries]) if (Array.isArray(list)) list.forEach(onAnswer);
  };
  return {
    request: gateway.request,
    onAnswer,
    json: async <T>(path: string, options?: RequestOptions) => {
      const answer = await (seen === 0 ? gateway.json<T>(path, options) : readFrom<T>(gateway, seen, path, options));
      onAnswer(answer);
      return answer;
    },
  };
}

function readFrom<T>(gateway: Gateway, seen: number, path: string, options?: RequestOptions): Promise<T> {
  const [route = "", search] = path.split("?");
  const parameters = new URLSearchParams(search);
  if (route === "/v1/entries") return readEntries<T>(gateway, seen, path, Number(parameters.get("from")) < 0);
  if (route === "/v1/query") {
    const body = Object(options?.body);
    return gateway.json(path, { ...options, body: { ...body, atLeast: raised(body.atLeast, seen) } });
  }
  if (!stateRoutes.test(route)) return gateway.json(path, options);
  parameters.set("atLeast", String(raised(parameters.get("atLeast"), seen)));
  return gateway.json(`${route}?${parameters}`, options);
}

/** Leaves a malformed value for the gateway to report. JSON would drop NaN and Infinity. */
function raised(given: unknown, seen: number): unknown {
  const isLost = typeof given === "number" && !Number.isFinite(given);
  const index = Number(given ?? 0);
  return isLost || (Number.isInteger(index) && index >= 0 && index < seen) ? seen : given;
}

/** This route has no `atLeast`. Only a page at the end of the gateway's log can lack entries. */
async function readEntries<T>(gateway: Gateway, seen: number, path: string, isFromEnd: boolean): Promise<T> {
  for (let tries = 0; tries < triesMax; tries++) {
    const page = await gateway.json<T & EntryPage>(path);
    const isAtEnd = isFromEnd || page.next === undefined || page.next > page.last;
    if (!(isAtEnd && page.last < seen)) return page;
    await pause(pauseMs, undefined);
  }
  throw new GatewayError(503, { code: "behind", detail: `the gateway lacks entry ${seen}; try again` }, undefined);
}
