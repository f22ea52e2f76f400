/** A gateway without nodes or a key: it answers reads on loopback from the history that was imported into its folder. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Trust } from "../cluster/replica/known-log.ts";
import { because } from "../config/files/because.ts";
import { idleSecondsDefault } from "../config/gateway-config.ts";
import { formatHttpAddress } from "../config/http-address.ts";
import { closeCallers, identify, openCallers, type SharedToken } from "./callers/callers.ts";
import { serve } from "./http/server.ts";
import { withoutNodes } from "./replica/history/follow-files.ts";
import { companionsIn, linkFile, moveDatabase, resultsName } from "./replica/history/volume-files.ts";
import { replicaRoutes, startReplicaWith } from "./replica/start-replica.ts";
import { memberRoutes } from "./routes/member-routes.ts";

type Options = Trust & {
  readonly data: string;
  /** The volume with the last entries. */
  readonly newest: string;
  readonly port: number;
  /** Without it, only this user and root are answered. */
  readonly token: SharedToken | undefined;
  readonly warn: (text: string) => void;
};

/** Resolves when all can be answered. Throws an error of one line. */
export async function serveOffline(options: Options): Promise<AsyncDisposable & { readonly url: string }> {
  const { data, newest, port, token, warn } = options;
  for (const name of companionsIn(newest)) linkFile(join(newest, name), join(data, name));
  moveDatabase(join(newest, resultsName), join(data, resultsName));
  await using opened = new AsyncDisposableStack();
  const replica = startReplicaWith({ ...withoutNodes(options), folder: data, onNote: (_, text) => warn(text) });
  opened.defer(replica.close);
  while (!replica.progress().isReady || replica.books.isFilling) {
    const { failure } = replica.progress();
    if (failure !== undefined) throw new Error(failure);
    await sleep(20);
  }
  const refuse = (): Promise<never> =>
    Promise.reject(new Error("this needs the validators, and the gateway is offline"));
  // The imported history is all that there is.
  const askMembersIndex = async (): Promise<number> => 0;
  const callers = opened.adopt(await openCallers({}, undefined, warn), closeCallers);
  const host = "127.0.0.1";
  const server = await serve({
    address: { host, port },
    guards: { host, scheme: "http", hosts: [], origins: [] },
    idleMs: idleSecondsDefault * 1000,
    tls: undefined,
    identify: (request) => identify(callers, token, request),
    routes: [
      ...memberRoutes(replica),
      ...replicaRoutes(replica, { query: refuse, completeReceipt: refuse }, askMembersIndex),
    ],
    onAccess: () => undefined,
    onAnswered: () => undefined,
    onFailure: (error) => warn(`a request failed: ${because(error)}`),
  }).catch((error: unknown) => {
    throw new Error(`cannot listen on port ${port}: ${because(error)}; choose another --port`);
  });
  opened.defer(server.close);
  const running = opened.move();
  return { url: formatHttpAddress(server.address), [Symbol.asyncDispose]: () => running.disposeAsync() };
}
