/** The system gives each outgoing connection a port from one range, its ephemeral ports. A server cannot listen on a port that one of them holds. */
import { readFileSync } from "node:fs";

type Range = readonly [first: number, last: number];

export type OutgoingPorts = { readonly range: Range; readonly reserved: readonly Range[] };

/** The default of macOS and Windows. */
const otherSystems: OutgoingPorts = { range: [49_152, 65_535], reserved: [] };

export function readOutgoingPorts(): OutgoingPorts {
  const read = (name: string): string => readFileSync(`/proc/sys/net/ipv4/${name}`, "utf8");
  try {
    const range = rangeOf(read("ip_local_port_range"));
    return { range, reserved: (read("ip_local_reserved_ports").match(/[\d-]+/g) ?? []).map(rangeOf) };
  } catch {
    return process.platform === "linux" ? { range: [32_768, 60_999], reserved: [] } : otherSystems;
  }
}

function rangeOf(text: string): Range {
  const [first = 0, last = first] = (text.match(/\d+/g) ?? []).map(Number);
  return [first, last];
}

export function isOutgoingPort(port: number, { range, reserved }: OutgoingPorts): boolean {
  const hasPort = ([first, last]: Range): boolean => first <= port && port <= last;
  return hasPort(range) && !reserved.some(hasPort);
}

export function outgoingPortsText({ range: [first, last] }: OutgoingPorts): string {
  return `this system gives the ports ${first} to ${last} to outgoing connections`;
}

/** For the end of a message that a port is taken; empty for a port outside the range. */
export function takenPortHint(port: number, outgoing: OutgoingPorts = readOutgoingPorts()): string {
  return isOutgoingPort(port, outgoing) ? ` (${outgoingPortsText(outgoing)}, so one of those may hold it)` : "";
}
