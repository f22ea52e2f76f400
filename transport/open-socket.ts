/** Opens the socket of a dialer. */
import { connect, isIP, type LookupFunction, type Socket } from "node:net";
import { type SecureContext, connect as tlsConnect } from "node:tls";
import { type Address, formatAddress } from "./address.ts";
import { ipcPathBytesMax, pathTooLong } from "./ipc-path.ts";

/** Throws one line that says what to correct if this address can never be dialed. */
export function requireDialable(address: Address): void {
  const url = formatAddress(address);
  if (address.scheme === "ipc") {
    if (!pathTooLong(address.path)) return;
    throw new Error(`cannot dial ${url}: the path is longer than ${ipcPathBytesMax} bytes; choose a shorter one`);
  }
  if (address.port === 0) throw new Error(`cannot dial ${url}: port 0 is only for listening; write the peer's port`);
}

export function openSocket(address: Address, context: SecureContext | undefined, lookup: LookupFunction): Socket {
  if (address.scheme === "ipc") return connect({ path: address.path });
  const { host, port } = address;
  if (context === undefined) return connect({ host, port, lookup });
  // TLS accepts no IP address as a server name; the certificate must have it as an alternative name.
  const named = isIP(host) === 0 ? { servername: host } : {};
  return tlsConnect({ host, port, lookup, secureContext: context, rejectUnauthorized: true, ...named });
}
