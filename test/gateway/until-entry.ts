/** For tests that send a command to the nodes, and then use its effect through a gateway. */
import type { Ledger } from "../../client/index.ts";
import { eventually } from "../eventually.ts";

/** Waits until the gateway at `url` has applied this entry. */
export async function untilEntry(url: string, index: number): Promise<void> {
  await eventually(
    `entry ${index} at ${url}`,
    async () => (await fetch(`${url}/v1/modules?atLeast=${index}`)).ok || undefined,
  );
}

/** The same client, whose results come only once the gateway has them. A test that wants lag uses the plain client. */
export function waitingForGateway(client: Ledger, url: () => string): Ledger {
  const settled = async <Result extends { readonly index: number }>(result: Result): Promise<Result> => {
    await untilEntry(url(), result.index);
    return result;
  };
  return {
    ...client,
    send: (...args) => client.send(...args).then(settled),
    call: (...args) => client.call(...args).then(settled),
    sendAll: async (...args) => {
      const results = await client.sendAll(...args);
      await untilEntry(
        url(),
        results.reduce((last, { index }) => Math.max(last, index), 0),
      );
      return results;
    },
  };
}
