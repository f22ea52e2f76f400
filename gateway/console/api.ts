/** The gateway that this page comes from. */
import { openGateway } from "../../sdk/http.ts";
import { type HttpLedger, openLedger } from "../../sdk/index.ts";
import type { ClusterAnswer } from "./cluster-view.ts";
import type { FloodEvent } from "./flood.ts";

export type Module = {
  readonly path: string;
  readonly commands?: readonly string[];
  readonly tables?: readonly string[];
  readonly source?: string;
};

export type Api = {
  readonly ledger: HttpLedger;
  readonly cluster: () => Promise<ClusterAnswer>;
  readonly flood: (count: number, batched: boolean) => AsyncGenerator<FloodEvent, void, undefined>;
  readonly modules: () => Promise<readonly Module[]>;
  readonly module: (path: string) => Promise<Module>;
};

export function openApi(token: string | undefined): Api {
  // A proxy may serve the page under a path.
  const url = new URL(".", location.href).href;
  const gateway = openGateway(url, token);
  return {
    ledger: openLedger(url, token === undefined ? {} : { token }),
    cluster: () => gateway.json("/v1/cluster"),
    flood: async function* (count, batched) {
      const { body } = await gateway.request("/v1/flood", { method: "POST", body: { count, batched } });
      for await (const [name, data] of eventsOf(body)) yield { [name]: JSON.parse(data) };
    },
    modules: async () => (await gateway.json<{ modules: Module[] }>("/v1/modules")).modules,
    module: (path) => gateway.json(`/v1/modules/${path}`),
  };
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
