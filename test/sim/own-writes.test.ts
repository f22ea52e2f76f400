/** Reads on uneven links, where f+1 validators lag and are the first to answer. */
import test from "ava";
import { ask } from "./client.ts";
import { createClosedLoopCluster } from "./closed-loop-cluster.ts";

for (const writer of ["itself", "another client"])
  test(`no answer is older than what its client has seen, with writes by ${writer}`, (t) => {
    const cluster = createClosedLoopCluster(2, () => 0.01);
    const [reader] = cluster.clients;
    if (reader === undefined) throw new Error("assert: there are clients");
    const leader = cluster.leader();
    let isLaggardFirst = true;
    for (const node of [0, 1, 2, 3]) {
      const lags = (node - leader + 4) % 4 >= 2;
      cluster.corrupt(node, ({ direction, other }) => {
        if ("client" in other) return lags === isLaggardFirst ? 0 : 2;
        if (!lags || direction === "out") return 0;
        return other.node === leader ? 40 : 100;
      });
    }
    const indexOf = (begin: (end: (index: number) => void) => void): number => {
      let found = -1;
      begin((index) => {
        found = index;
      });
      cluster.until(() => found >= 0, 10_000);
      return found;
    };
    const read = (): number => indexOf((end) => ask(reader, Uint8Array.of(1), ({ index }) => end(index)));
    for (let round = 0; round < 12; round++) {
      const client = writer === "itself" ? 0 : 1;
      const payloads = [Buffer.from(`CreateAccount A${round}`)];
      isLaggardFirst = false;
      const written = indexOf((end) => cluster.send(client, undefined, payloads, false, (_, index) => end(index)));
      const seen = client === 0 ? written : read();
      isLaggardFirst = true;
      t.true(read() >= seen, `round ${round}`);
    }
  });
