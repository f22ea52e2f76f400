/**
 * Finds out whether a connection on loopback comes from this process's user or from root. Linux lists each TCP socket
 * with the user who opened it (proc_net(5)).
 *
 * Rule  a connection whose other end is not in that list belongs to a stranger
 */
import { readFile } from "node:fs/promises";
import { isIPv4, type Socket } from "node:net";
import { endianness } from "node:os";
import { socketLists } from "../../config/gateway-token.ts";

/** Linux shows this for every user that a container does not map, and many services share it. */
const overflowUser = 65_534;
/** The list is read in pieces, and a row can be skipped if other sockets close between two of them. */
const triesMax = 3;

const readers = { tcp: sharedReader(socketLists.tcp), tcp6: sharedReader(socketLists.tcp6) };
const verdicts = new WeakMap<Socket, Promise<boolean>>();

/** Those for whom `isOwnUser` is true, as words of a refusal. */
export function ownUsersText(): string {
  return process.geteuid?.() === overflowUser
    ? "root, since it runs as nobody, a user that many services share"
    : "its own user and root";
}

/** Reads the list once for each connection. Its answer holds only where `knowsUsers` is true. */
export function isOwnUser(socket: Socket): Promise<boolean> {
  const verdict =
    verdicts.get(socket) ??
    userOf(socket).then(
      (user) => user === 0 || (user !== undefined && user !== overflowUser && user === process.geteuid?.()),
    );
  verdicts.set(socket, verdict);
  return verdict;
}

async function userOf(socket: Socket): Promise<number | undefined> {
  const { remoteAddress = "", remotePort = 0, localAddress = "", localPort = 0 } = socket;
  for (let tries = 0; tries < triesMax; tries++) {
    // Some programs, such as Java's, reach an IPv4 address from an IPv6 socket.
    for (const list of ["tcp", "tcp6"] as const) {
      const from = endpointIn(list, remoteAddress, remotePort);
      const to = endpointIn(list, localAddress, localPort);
      if (from === undefined || to === undefined) continue;
      const user = userIn(await readers[list](), `: ${from} ${to} `);
      // After a reset, the same ports may belong to a new connection.
      if (user !== undefined) return socket.destroyed ? undefined : user;
    }
  }
  return undefined;
}

/** An address of loopback and a port as the list has them; undefined if it cannot have that address. */
function endpointIn(list: keyof typeof readers, address: string, port: number): string | undefined {
  const version4 = address.replace(/^::ffff:/, "");
  let bytes: Buffer;
  if (isIPv4(version4)) {
    const prefix = list === "tcp" ? [] : [...Buffer.alloc(10), 0xff, 0xff];
    bytes = Buffer.from([...prefix, ...version4.split(".").map(Number)]);
  } else if (address === "::1" && list === "tcp6") bytes = Buffer.from([...Buffer.alloc(15), 1]);
  else return undefined;
  if (endianness() === "LE") bytes.swap32();
  return `${bytes.toString("hex")}:${port.toString(16).padStart(4, "0")}`.toUpperCase();
}

function userIn(list: string, endpoints: string): number | undefined {
  const at = list.indexOf(endpoints);
  if (at < 0) return undefined;
  const row = list.slice(at + endpoints.length, list.indexOf("\n", at));
  const [_state, _queues, _timer, _retries, user, _timeouts, inode] = row.split(/ +/);
  // A socket that its program has closed is listed as root's, without an inode.
  return Number(inode) > 0 ? Number(user) : undefined;
}

/** A read takes milliseconds, so all who ask during one read share the next. A missing file is an empty list. */
function sharedReader(file: string): () => Promise<string> {
  let running = Promise.resolve("");
  let next: Promise<string> | undefined;
  return () => {
    next ??= running.then(() => {
      next = undefined;
      running = readFile(file, "latin1").catch(() => "");
      return running;
    });
    return next;
  };
}
