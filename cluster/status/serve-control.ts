/** The control socket of a node: each reader gets one JSON document, the node's status, and is disconnected. */
import { chmod, rm, writeFile } from "node:fs/promises";
import { createServer, type Socket } from "node:net";
import { inheritOwner } from "../../ledger/inherit-owner.ts";
import { bind } from "../../transport/bind.ts";
import { pathToListenOn, requests, standInFile, usesPipes } from "./control-path.ts";
import type { Wanted } from "./node-status.ts";

export type Closable = { readonly close: () => Promise<void> };

const readersMax = 32;
/** A reader that takes longer to send its request, or to read its document, is disconnected. */
const readerMs = 5_000;

/**
 * Serves the document that `status` resolves to, or the reason if it rejects. Rejects with one line that says what to correct if the
 * socket cannot be opened. Replaces the socket of a dead process; a path that is too long for a socket gets a short stand-in.
 */
export async function serveControl(path: string, status: (wanted: Wanted) => Promise<object>): Promise<Closable> {
  const readers = new Set<Socket>();
  const server = createServer((socket) => {
    readers.add(socket);
    socket.once("close", () => readers.delete(socket));
    socket.on("error", () => socket.destroy());
    void documentFor(socket, status).then((document) => {
      socket.setTimeout(readerMs, () => socket.destroy());
      socket.end(document);
    });
  });
  server.maxConnections = readersMax;
  const own = pathToListenOn(path);
  await bind(server, { scheme: "ipc", path: own });
  if (!usesPipes) {
    await chmod(own, 0o600);
    inheritOwner(own);
  }
  // A reader may know the folder by another path, or have another TMPDIR.
  if (own === path) await rm(standInFile(path), { force: true });
  else {
    await writeFile(standInFile(path), own);
    inheritOwner(standInFile(path));
  }
  const close = async (): Promise<void> => {
    // Another user could take the name of a closed pipe.
    if (usesPipes) await rm(standInFile(path), { force: true }).catch(() => undefined);
    await new Promise((resolve) => {
      server.close(resolve);
      for (const socket of readers) socket.destroy();
    });
  };
  let closing: Promise<void> | undefined;
  return {
    close: () => {
      closing ??= close();
      return closing;
    },
  };
}

/** A request for the brief status counts whenever it arrives. */
async function documentFor(reader: Socket, status: (wanted: Wanted) => Promise<object>): Promise<string> {
  const wantsBrief = Promise.withResolvers<Wanted>();
  const wantsMore = Promise.withResolvers<Wanted>();
  // Every user may read from a pipe, but only its owner and administrators may write to it. So a silent reader gets nothing.
  const timer = setTimeout(() => reader.destroy(), readerMs).unref();
  reader.on("data", (data: Buffer) => {
    if (data.toString("latin1") === requests.brief) wantsBrief.resolve("brief");
    else wantsMore.resolve("everything");
  });
  const wanted = await Promise.race([wantsBrief.promise, wantsMore.promise]);
  clearTimeout(timer);
  const brief = () => documentOf(() => status("brief"));
  if (wanted === "brief" || reader.destroyed) return brief();
  return Promise.race([documentOf(() => status("everything")), wantsBrief.promise.then(brief)]);
}

async function documentOf(status: () => Promise<object>): Promise<string> {
  try {
    return `${JSON.stringify(await status())}\n`;
  } catch (error) {
    return `${JSON.stringify({ error: error instanceof Error ? error.message : String(error) })}\n`;
  }
}
