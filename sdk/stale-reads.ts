/** Lets reads accept old answers from a gateway that is behind or cut off. */
import type { Gateway } from "./http.ts";

/** These take `stale` in their address. */
const staleRoutes = /^\/v1\/((accounts|modules|tables|books)([/?]|$)|(query|members|entries)(\?|$))/;

export function withStaleReads(gateway: Gateway, isAllowed: () => boolean = () => true): Gateway {
  const stalePath = (path: string): string =>
    isAllowed() && staleRoutes.test(path) ? `${path}${path.includes("?") ? "&" : "?"}stale=1` : path;
  return {
    ...gateway,
    request: (path, options) => gateway.request(stalePath(path), options),
    json: (path, options) => gateway.json(stalePath(path), options),
  };
}
