/** Where a node answers HTTP: `http://host:port`, or `off`. */
import { isIPv4 } from "node:net";
import { formatAddress, parseAddress } from "../transport/address.ts";

export type HttpAddress = { readonly host: string; readonly port: number };

export const httpOff = "off";

type ParsedHttpAddress =
  { readonly ok: true; readonly address: HttpAddress } | { readonly ok: false; readonly reason: string };

export function parseHttpAddress(url: string): ParsedHttpAddress {
  const rest = /^http:\/\/(.*?)\/?$/.exec(url)?.[1];
  const parsed = rest === undefined ? undefined : parseAddress(`tcp://${rest}`);
  if (parsed?.ok && parsed.address.scheme !== "ipc") {
    return { ok: true, address: { host: parsed.address.host, port: parsed.address.port } };
  }
  return { ok: false, reason: `must be http://host:port, or ${httpOff}` };
}

export function formatHttpAddress({ host, port }: HttpAddress): string {
  return formatAddress({ scheme: "tcp", host, port }).replace("tcp:", "http:");
}

/** Whether only programs on the same machine can reach this host. */
export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || (isIPv4(host) && host.startsWith("127."));
}
