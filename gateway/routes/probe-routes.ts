/** Health and metrics of the gateway itself. */
import { z } from "zod";
import { type ReadyCheck, readyText } from "../../cluster/http/readiness.ts";
import { plainText, type Route, route } from "../http/route.ts";

type Parts = {
  /** The conditions for a ready gateway. */
  readonly checks: () => readonly ReadyCheck[];
  readonly metrics: () => string;
};

export function probeRoutes({ checks, metrics }: Parts): readonly Route[] {
  const text = (about: string) => ({ about, type: "text/plain" });
  return [
    route({
      id: "getLiveness",
      method: "GET",
      path: "/livez",
      summary: "Whether the process works",
      about: "Use only this probe to decide on a restart: /readyz also fails when the cluster is down.",
      scope: "open",
      answers: { 200: text("It does.") },
      handle: async () => plainText("alive\n"),
    }),
    route({
      id: "getReadiness",
      method: "GET",
      path: "/readyz",
      summary: "Whether the gateway can do its work",
      scope: "open",
      query: { verbose: z.string().optional().describe("Lists every check.") },
      answers: { 200: text("It can."), 503: text("It cannot yet.") },
      handle: async (call) => {
        const known = checks();
        return plainText(readyText(known, call.query.verbose !== undefined), known.every(({ ok }) => ok) ? 200 : 503);
      },
    }),
    route({
      id: "getMetrics",
      method: "GET",
      path: "/metrics",
      scope: ["read"],
      summary: "The gateway's metrics, for Prometheus",
      answers: { 200: text("In Prometheus' text format.") },
      handle: async () => ({ status: 200, type: "text/plain; version=0.0.4; charset=utf-8", content: metrics() }),
    }),
  ];
}
