/** The console's flood: thousands of transfers from Acct1 to Acct2, with their progress. */

import { setTimeout as sleep } from "node:timers/promises";
import { z } from "zod";
import type { JunoClient } from "../../client/client.ts";
import { type FloodReport, floodCommand, floodCountMax, runFlood } from "../../client/flood.ts";
import type { Caller } from "../callers/callers.ts";
import { problem } from "../http/problems.ts";
import { eventText, type Route, route } from "../http/route.ts";

type Parts = {
  readonly client: JunoClient;
  /** Why there are no floods; undefined if they are allowed. */
  readonly refusal: string | undefined;
};

type FloodRequest = { readonly count: number; readonly batched: boolean };

/** Time between two reports of progress to a caller. */
const progressMs = 100;

export function floodRoutes({ client, refusal }: Parts): readonly Route[] {
  return [
    route({
      id: "flood",
      method: "POST",
      path: "/v1/flood",
      scope: ["demo"],
      summary: `Sends many commands, each ${floodCommand}, and reports the rate`,
      about:
        "Both accounts must exist, and Acct1 must hold enough. The flood ends when the caller disconnects. Each command counts against the caller's rate when it is sent. For measurements and demonstrations only: it needs flood = true in [gateway].",
      body: {
        about: "`batched` sends them in few messages, otherwise each has its own.",
        schema: z.object({ count: z.int().min(1).max(floodCountMax), batched: z.boolean().default(true) }),
      },
      answers: {
        200: {
          about:
            "Server-sent events: `progress` with `done` and `count`, about ten a second; finally `report` with `count`, `seconds`, `p50Ms`, `p99Ms`, `failed` and `firstFailure`, or `failure` with `reason`.",
          type: "text/event-stream",
        },
      },
      handle: async ({ body, signal, caller }) => {
        if (refusal !== undefined) return problem("off", refusal);
        return { status: 200, type: "text/event-stream", content: progressOf(client, caller, body, signal) };
      },
    }),
  ];
}

async function* progressOf(
  client: JunoClient,
  caller: Caller,
  request: FloodRequest,
  signal: AbortSignal,
): AsyncGenerator<string> {
  let done = 0;
  let end: { readonly report: FloodReport } | { readonly reason: string } | undefined;
  const onProgress = (count: number): void => {
    done = count;
  };
  // A caller that stops its flood does not pay for the commands that were never sent.
  const onSend = (): void => void caller.spend(1, true);
  const over = runFlood(client, request, signal, onProgress, onSend).then(
    (report) => {
      end = { report };
    },
    (error: unknown) => {
      end = { reason: error instanceof Error ? error.message : String(error) };
    },
  );
  while (end === undefined) {
    yield eventText("progress", { done, count: request.count });
    await Promise.race([over, sleep(progressMs)]);
  }
  yield "report" in end ? eventText("report", end.report) : eventText("failure", end);
}
