import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import type { ExecutionContext } from "ava";

/** Leads a member's links through relays. The result counts their connections so far, and `onAnswer` sees the bytes that come back. */
export async function watchLinks(
  t: ExecutionContext,
  config: string,
  onAnswer?: (bytes: Buffer) => void,
): Promise<() => number> {
  let count = 0;
  let text = readFileSync(config, "utf8");
  for (const [line, port] of text.matchAll(/^url = "tcp:.*:(\d+)"/gm)) {
    const relay = createServer((socket) => {
      count++;
      const onward = connect(Number(port), "127.0.0.1");
      if (onAnswer !== undefined) onward.on("data", onAnswer);
      pipeline(socket, onward, socket, () => undefined);
    });
    await once(relay.listen(0, "127.0.0.1"), "listening");
    t.teardown(() => relay.close());
    text = text.replace(line, `url = "tcp://127.0.0.1:${(relay.address() as AddressInfo).port}"`);
  }
  writeFileSync(config, text);
  return () => count;
}
