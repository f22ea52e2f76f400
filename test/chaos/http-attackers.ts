/**
 * Many connections that ask HTTP servers as fast as they can. A process of its own, at the lowest priority, since the cluster's nodes are
 * on the same machine: `node http-attackers.ts CONNECTIONS GATEWAY NODE...`. It prints a line at the first 200. It ends
 * with its input, and then prints how often it was answered what.
 */
import { Agent, request } from "node:http";
import { setPriority } from "node:os";

const [connections = "1", gateway = "", ...nodes] = process.argv.slice(2);
const agent = new Agent({ keepAlive: true });
const answers: Record<string, number> = {};
const begun = Promise.withResolvers<void>();
const count = (name: string): void => {
  if (name === "200") begun.resolve();
  answers[name] = (answers[name] ?? 0) + 1;
};

/** Of each connection, one after the other. Streams are read for a moment. */
const asked: readonly (readonly [path: string, body?: string])[] = [
  ["/v1/entries?from=1&limit=1000"],
  ["/v1/commands?wait=0", "transfer(Acct1->Acct2, 1%1000)"],
  ["/v1/accounts"],
  ["/v1/events?from=1"],
  ["/v1/query", '{"module":"demo/juno","expression":"get count[0]"}'],
  ["/v1/entries?from=-1000&text=1"],
  ["/v1/commands?wait=1", "ObserveAccount Acct1"],
];
const askedOfNodes = ["/livez", "/readyz?verbose", "/metrics", "/v1/status"];

function ask(url: string, body: string | undefined): Promise<void> {
  return new Promise((resolve) => {
    const asking = request(url, { agent, method: body === undefined ? "GET" : "POST", timeout: 5_000 }, (response) => {
      count(String(response.statusCode));
      if (url.includes("/events")) setTimeout(() => asking.destroy(), 500);
      response
        .on("error", () => undefined)
        .on("close", resolve)
        .resume();
    });
    asking.on("timeout", () => asking.destroy());
    asking.on("error", () => {
      count("refused");
      // A full server refuses at once.
      setTimeout(resolve, 100);
    });
    asking.end(body);
  });
}

for (let attacker = 0; attacker < Number(connections); attacker++) {
  // A quarter goes to the nodes.
  const node = attacker % 4 === 0 ? nodes[(attacker / 4) % nodes.length] : undefined;
  void (async () => {
    for (let turn = attacker; ; turn++) {
      const [path = "", body] = asked[turn % asked.length] ?? [];
      if (node === undefined) await ask(`${gateway}${path}`, body);
      else await ask(`${node}${askedOfNodes[turn % askedOfNodes.length]}`, undefined);
    }
  })();
}
await begun.promise;
// On a busy machine, a process that begins at this priority times out before it has sent its requests.
setPriority(19);
process.stdout.write("begun\n");
process.stdin.resume().on("end", () => {
  process.stdout.write(JSON.stringify(answers), () => process.exit());
});
