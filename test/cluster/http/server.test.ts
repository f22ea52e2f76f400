/** Health, metrics and status over HTTP, asked as probes, Prometheus and browsers ask. */
import { request } from "node:http";
import test, { type ExecutionContext } from "ava";
import { requestsPerSecondMax } from "../../../cluster/http/limits.ts";
import { serveHttp } from "../../../cluster/http/node-routes.ts";
import type { NodeStatus } from "../../../cluster/status/node-status.ts";
import { formatHttpAddress, parseHttpAddress } from "../../../config/http-address.ts";
import { ownClock } from "../../own-clock.ts";
import { sampleStatus } from "../sample-status.ts";

const facts = { version: "0.1.0", cluster: "abcd" };

async function served(t: ExecutionContext, status: () => NodeStatus, host = "127.0.0.1", token?: string) {
  ownClock(t);
  let asked = 0;
  const server = await serveHttp({
    address: { host, port: 0 },
    token,
    facts,
    status: async () => {
      asked++;
      return status();
    },
  });
  t.teardown(server.close);
  const get = (path: string, headers: Record<string, string> = {}, method = "GET") =>
    new Promise<{ code: number | undefined; text: string }>((resolve, reject) => {
      const asking = request({ host: "127.0.0.1", port: server.address.port, path, method, headers }, (response) => {
        let text = "";
        response.setEncoding("utf8").on("data", (part: string) => {
          text += part;
        });
        response.on("end", () => resolve({ code: response.statusCode, text }));
      });
      asking.on("error", reject).end();
    });
  return { get, asked: () => asked, port: server.address.port };
}

test.serial(
  "a node is alive at once, and ready when its log is replayed, a leader known and a quorum connected",
  async (t) => {
    const { get } = await served(t, () => sampleStatus());
    t.deepEqual(await get("/livez"), { code: 200, text: "alive\n" });
    t.deepEqual(await get("/readyz"), { code: 200, text: "ready\n" });
    t.is(
      (await get("/readyz?verbose")).text,
      "[+] log: replayed\n[+] leader: node 1\n[+] quorum: 3 of 4 connected, 3 needed\nready\n",
    );

    const catchUp = { stage: "syncing", knownIndex: 80_000, isBehind: false, isStarting: true } as const;
    const returned = await (await served(t, () => sampleStatus({ catchUp }))).get("/readyz?verbose");
    t.is(returned.code, 503);
    t.regex(returned.text, /\[-\] behind: catching up after the start, at index \d+ of 80000/);
    for (const [appliedIndex, activity] of [
      [100, "catching up"],
      [79_990, "waiting to hear a leader"],
      [80_000, "waiting to hear a leader"],
    ] as const) {
      const unled = await served(t, () => sampleStatus({ catchUp, leader: null, appliedIndex }));
      const { code, text } = await unled.get("/readyz?verbose");
      t.is(code, 503);
      t.true(text.includes(`[-] behind: ${activity} after the start, at index ${appliedIndex} of 80000`), text);
    }
    const standby = await served(t, () => sampleStatus({ catchUp, membership: "standby", leader: null }));
    t.notRegex((await standby.get("/readyz?verbose")).text, /behind/);
    t.deepEqual([(await standby.get("/readyz")).code, (await standby.get("/readyz?standby")).code], [503, 200]);
    for (const change of [
      { membership: "validator" },
      { membership: "removed" },
      { catchUp: { ...catchUp, isBehind: true } },
      { catchUp: { ...catchUp, knownIndex: undefined } },
    ] as const) {
      const other = await served(t, () => sampleStatus({ catchUp, membership: "standby", leader: null, ...change }));
      t.is((await other.get("/readyz?standby")).code, 503, JSON.stringify(change));
    }

    const away = { id: 1, connected: false, queuedBytes: 0, dropped: 0 };
    const lonely = sampleStatus({ leader: null, starting: { applied: 45, total: 100 }, peers: [away, away, away] });
    const starting = await served(t, () => lonely);
    t.is((await starting.get("/livez")).code, 200);
    t.deepEqual(await starting.get("/readyz?verbose"), {
      code: 503,
      text:
        "[-] log: 45 of 100 entries replayed\n[-] leader: none is known\n" +
        "[-] quorum: 1 of 4 connected, 3 needed\nnot ready\n",
    });
  },
);

test.serial("metrics say what the status says, and any number of scrapes in a second ask the node once", async (t) => {
  const durations = { log_sync_duration: { bounds: [0.5, 1], counts: [3, 1, 2], sum: 7.5 } };
  const { get, asked } = await served(t, () => sampleStatus({ durations, rejects: { 'odd "one"\n': 2 } }));
  const all = await Promise.all(Array.from({ length: 5 }, () => get("/metrics")));
  t.is(asked(), 1);
  const lines = (all[0]?.text ?? "").split("\n");
  for (const line of [
    'juno_build_info{version="0.1.0",node="node0",cluster="abcd"} 1',
    "juno_quorum 3",
    "juno_commit_index 1200",
    'juno_peer_connected{peer="3"} 0',
    'juno_mailbox_capacity{mailbox="consensus"} 100',
    'juno_frames_refused_total{reason="odd \\"one\\"\\n"} 2',
    'juno_debug_events_total{actor="log",event="written"} 1300',
    'juno_log_sync_duration_seconds_bucket{le="1"} 4',
    'juno_log_sync_duration_seconds_bucket{le="+Inf"} 6',
    "juno_log_sync_duration_seconds_sum 7.5",
    "process_cpu_seconds_total 45",
  ]) {
    t.true(lines.includes(line), line);
  }
  t.deepEqual(JSON.parse((await get("/v1/status")).text).logHash, "aaaaaaaabbbbbbbb");
});

test.serial("pages of other origins get nothing, and neither do other machines without the token", async (t) => {
  const { get, port } = await served(t, () => sampleStatus());
  t.is((await get("/v1/status", { Host: "evil.example" })).code, 403);
  t.is((await get("/v1/status", { Origin: "http://evil.example" })).code, 403);
  t.is((await get("/v1/status", { Origin: `http://127.0.0.1:${port}` })).code, 200);
  t.is((await get("/v1/status", {}, "POST")).code, 405);
  t.is((await get("/other")).code, 404);

  const open = await served(t, () => sampleStatus(), "0.0.0.0", "secret");
  t.is((await open.get("/metrics")).code, 200);
  t.is((await open.get("/v1/status")).code, 401);
  t.is((await open.get("/v1/status", { Authorization: "Bearer other" })).code, 401);
  t.is((await open.get("/v1/status", { Authorization: "Bearer secret" })).code, 200);
  const closed = await served(t, () => sampleStatus(), "0.0.0.0");
  t.is((await closed.get("/v1/status", { Authorization: "Bearer undefined" })).code, 401);
});

test.serial("more readers than it serves in a second are refused with the reason", async (t) => {
  const { get } = await served(t, () => sampleStatus());
  for (let i = 0; i < requestsPerSecondMax; i++) t.is((await get("/livez")).code, 200);
  t.deepEqual(await get("/livez"), { code: 429, text: "too many requests\n" });
  ownClock(t).jump(1000);
  t.is((await get("/livez")).code, 200);
});

test("addresses are read and written alike", (t) => {
  for (const url of ["http://127.0.0.1:10200", "http://[::1]:1", "http://a.example:80"]) {
    const parsed = parseHttpAddress(url);
    t.is(parsed.ok ? formatHttpAddress(parsed.address) : parsed.reason, url);
  }
  for (const url of ["https://a:1", "http://a", "tcp://a:1", "on"]) t.false(parseHttpAddress(url).ok, url);
});
