/**
 * Warms up the demo's nodes, whose folder is the argument. Otherwise the kind of batching that runs first would be measured while V8 still
 * compiles. Each transfer is undone by another, so the balances stay.
 */
import { join } from "node:path";
import type { JunoClient } from "../client/client.ts";
import { floodCommand } from "../client/flood.ts";
import { openClientOf } from "../client/open-client.ts";
import { saysOk } from "../state-machine/outcome-bytes.ts";

/** After so many, both kinds of batching have about the same rate in either order. */
const commandsMax = 30_000;
/** No further round begins after this time. */
const startsWithinMs = 8000;
const roundMs = 1000;
const reverseCommand = "transfer(Acct2->Acct1, 1%1)";

async function transfer(client: JunoClient, command: string, count: number, batched: boolean): Promise<void> {
  const payloads = Array<Uint8Array>(count).fill(new TextEncoder().encode(command));
  let refused = 0;
  await client.flood(payloads, {
    batched,
    short: true,
    onReceipt: ({ outcome }) => {
      if (!saysOk(outcome)) refused++;
    },
  });
  if (refused > 0) throw new Error(`${refused} transfers of the warm-up were refused`);
}

const opened = await openClientOf(join(process.argv[2] ?? "", "client0", "config.toml"), process.env);
if (!opened.ok) throw new Error(opened.reason);
const { client } = opened.value;
let sent = 0;
let count = 100;
while (sent < commandsMax && performance.now() < startsWithinMs) {
  const startedAt = performance.now();
  await transfer(client, floodCommand, count, true);
  await transfer(client, reverseCommand, count, false);
  sent += 2 * count;
  count = Math.min(Math.ceil((count * roundMs) / (performance.now() - startedAt)), (commandsMax - sent) / 2);
}
await client.close();
