/** The one way in which a gateway's stores, listeners and certificates report their health. `/readyz`, metrics and alerts follow from it. */
import type { Gauges } from "../cluster/http/catch-up-gauges.ts";
import { type ReadyCheck, sickHelp } from "../cluster/http/readiness.ts";

/**
 * | state      | ready | alert                             |
 * | `waiting`  | no    | none: the cluster has its own     |
 * | `degraded` | yes   | JunoGatewayDegraded, with `name`  |
 * | `sick`     | no    | JunoSick                          |
 */
export type Health = {
  /** Unique in a gateway. */
  readonly name: string;
  readonly state: (typeof states)[number];
  /** Anyone can read it in `/readyz?verbose`. */
  readonly detail: string;
};

const states = ["ok", "waiting", "degraded", "sick"] as const;

/** By the name of a certificate: when it expires, in milliseconds since 1970. */
export type Expiries = Readonly<Record<string, number>>;

/** A part that works unless it has a `failure`. */
export function healthOf(name: string, failure: string | undefined, state: Health["state"] = "sick"): Health {
  return failure === undefined ? { name, state: "ok", detail: "" } : { name, state, detail: failure };
}

/** Leaves out the parts that have nothing to say. */
export function checksOf(parts: readonly Health[]): ReadyCheck[] {
  return parts
    .filter(({ state, detail }) => state !== "ok" || detail !== "")
    .map(({ name, state, detail }) =>
      state === "degraded" ? { name, ok: true, detail: `degraded: ${detail}` } : { name, ok: state === "ok", detail },
    );
}

export function healthGauges(parts: readonly Health[], expiries: Expiries): Gauges {
  return {
    juno_sick: { help: sickHelp, samples: [[{}, Number(parts.some(({ state }) => state === "sick"))]] },
    juno_gateway_health: {
      help: "1 for the state of each store and listener.",
      samples: parts.flatMap((one) =>
        states.map((state) => [{ part: one.name, state }, Number(one.state === state)] as const),
      ),
    },
    juno_tls_expiry_timestamp_seconds: {
      help: "When each certificate expires.",
      samples: Object.entries(expiries).map(([certificate, ms]) => [{ certificate }, ms / 1000]),
    },
  };
}
