/** Finds the nodes that share this machine's processors. */
import { hostname, networkInterfaces } from "node:os";
import { parseAddress } from "../transport/address.ts";
import { isLoopback } from "./http-address.ts";

export function countOnThisMachine(nodes: readonly { readonly url: string }[]): number {
  let own: readonly string[] | undefined;
  return nodes.filter(({ url }) => {
    const parsed = parseAddress(url);
    if (!parsed.ok) return false;
    const { address } = parsed;
    if (address.scheme === "ipc" || isLoopback(address.host)) return true;
    own ??= ownHosts();
    return own.includes(address.host);
  }).length;
}

function ownHosts(): string[] {
  try {
    return [hostname(), ...Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address))];
  } catch {
    // A service's sandbox may forbid listing the interfaces.
    return [hostname()];
  }
}
