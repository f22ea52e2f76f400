/** The gateway that this page comes from. */

import { changesOf, openGateway } from "../../sdk/http.ts";
import {
  type Command,
  GatewayError,
  type HttpLedger,
  openLedger,
  Refused,
  type Result,
  StillPending,
} from "../../sdk/index.ts";
import { pageOf, type RowOptions, type RowPage } from "../../sdk/rows.ts";
import type { ModuleSummary, PublishedModule } from "../../sdk/types.ts";
import type { ClusterAnswer } from "./cluster-view.ts";
import type { FloodEvent } from "./flood.ts";

export type Member = {
  readonly role: "validator" | "standby" | "client" | "admin";
  readonly id: number;
  readonly name: string;
  readonly principal: string;
  readonly former: readonly string[];
};

export type Api = {
  readonly ledger: HttpLedger;
  readonly cluster: () => Promise<ClusterAnswer>;
  readonly flood: (count: number, batched: boolean) => AsyncGenerator<FloodEvent, void, undefined>;
  readonly modules: () => Promise<readonly ModuleSummary[]>;
  readonly module: (path: string) => Promise<PublishedModule>;
  readonly members: () => Promise<readonly Member[]>;
  /** Signed proofs of the changes of the members. */
  readonly changes: () => Promise<readonly string[]>;
  readonly page: (table: string, options: RowOptions) => Promise<RowPage>;
  /** Begins with the gateway's first entry if it no longer has `from`. */
  readonly entriesFrom: HttpLedger["entries"];
  /** A command whose effect is unknown keeps its key, so sending it again pays once. Calls get a receipt. */
  readonly send: (command: Command) => Promise<Result>;
};

const patienceMs = 15_000;

export function openApi(token: string | undefined): Api {
  // A proxy may serve the page under a path.
  const url = new URL(".", location.href).href;
  const gateway = openGateway(url, token);
  const ledger = openLedger(url, token === undefined ? {} : { token });
  const openKeys = new Map<string, string | undefined>();
  return {
    ledger,
    send: (command) => sendOnce(ledger, openKeys, command),
    members: async () => (await gateway.json<{ members: Member[] }>("/v1/members")).members,
    changes: () => changesOf(gateway),
    page: (table, options) => pageOf(gateway, table, options),
    entriesFrom: (from, ...rest) =>
      ledger.entries(from, ...rest).catch((error: unknown) => {
        if (!(error instanceof GatewayError) || error.code !== "gone") throw error;
        return ledger.entries(Number(error.problem.first), ...rest);
      }),
    cluster: () => gateway.json("/v1/cluster"),
    flood: async function* (count, batched) {
      const { body } = await gateway.request("/v1/flood", { method: "POST", body: { count, batched } });
      for await (const [name, data] of eventsOf(body)) yield { [name]: JSON.parse(data) };
    },
    modules: async () => (await gateway.json<{ modules: ModuleSummary[] }>("/v1/modules")).modules,
    module: (path) => gateway.json(`/v1/modules/${path}`),
  };
}

async function sendOnce(
  ledger: HttpLedger,
  openKeys: Map<string, string | undefined>,
  command: Command,
): Promise<Result> {
  const id = JSON.stringify(command);
  try {
    const options = {
      key: openKeys.get(id),
      receipt: typeof command !== "string",
      signal: AbortSignal.timeout(patienceMs),
    };
    const result = await ledger.send(command, options);
    openKeys.delete(id);
    return result;
  } catch (error) {
    if (error instanceof StillPending) openKeys.set(id, error.key);
    if (error instanceof Refused) openKeys.delete(id);
    throw error;
  }
}

/** Server-sent events, each with its name and one line of data. */
async function* eventsOf(body: Response["body"]): AsyncGenerator<readonly [string, string], void, undefined> {
  if (body === null) return;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    const events = (rest + value).split("\n\n");
    rest = events.pop() ?? "";
    for (const event of events) {
      const [, name, data] = /^event: (\w+)\ndata: (.*)$/.exec(event) ?? [];
      if (name !== undefined && data !== undefined) yield [name, data];
    }
  }
}
