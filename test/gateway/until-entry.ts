/** For tests that send a command to the nodes, and then use its effect through a gateway. */
import { eventually } from "../eventually.ts";

/** Waits until the gateway at `url` has applied this entry. */
export async function untilEntry(url: string, index: number): Promise<void> {
  await eventually(
    `entry ${index} at ${url}`,
    async () => (await fetch(`${url}/v1/modules?atLeast=${index}`)).ok || undefined,
  );
}
