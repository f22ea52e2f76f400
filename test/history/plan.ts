/** Everything that happens to a run's processes and connections. It follows from the seed alone. */
import type { Weather } from "../chaos/link-proxy.ts";
import { describeFault, type Fault } from "../chaos/scenario.ts";
import { seeded } from "../chaos/seeded.ts";
import type { Random } from "../sim/random.ts";

type Happening =
  | { readonly on: "nodes"; readonly fault: Fault }
  | { readonly on: "program"; readonly name: string; readonly signal: "SIGKILL" | "SIGTERM" | "SIGSTOP" }
  /** One of the HTTP links, counted over the gateways and the balancer. Without `weather`, all HTTP connections break. */
  | { readonly on: "http"; readonly link: number; readonly weather?: Weather }
  | { readonly on: "module" }
  | { readonly on: "members"; readonly replaced: number };

export type Step = Happening & { readonly atMs: number; readonly forMs: number };

/** Each period has every kind of step once. */
const periodMsMax = 20_000;

export function planOf(seed: number, lengthMs: number): Step[] {
  const random = seeded(seed, "plan");
  const periods = Math.ceil(lengthMs / periodMsMax);
  const periodMs = Math.floor(lengthMs / periods);
  const steps = Array.from({ length: periods }, (_, period) =>
    happeningsOf(random, () => random.between(200, periodMs / 6)).map((one) => ({
      ...one,
      atMs: period * periodMs + random.between(0, periodMs - one.forMs),
    })),
  );
  const change = { atMs: random.between(0, lengthMs / 2), forMs: 0, replaced: random.between(0, 3) };
  return [...steps.flat(), { on: "members" as const, ...change }].sort((a, b) => a.atMs - b.atMs);
}

function happeningsOf(random: Random, duration: () => number): (Happening & { readonly forMs: number })[] {
  const target = () => random.pick(["any", "leader", "follower"] as const);
  const time = () => ({ atMs: 0, forMs: duration() });
  const delay = (): Weather => ({ kind: "delay", ms: random.between(5, 700), jitterMs: random.between(0, 300) });
  const weather = (): Weather => (random.chance(0.5) ? delay() : { kind: "blackHole" });
  const faults: Fault[] = [
    { ...time(), kind: random.pick(["kill", "kill", "terminate"]), target: target() },
    { ...time(), kind: random.pick(["pause", "isolate", "mute", "deafen"]), target: target() },
    { ...time(), kind: "cutClients" },
    { ...time(), kind: "weather", target: target(), clients: true, weather: weather() },
  ];
  const gateway = (): string => `gateway${random.between(0, 1)}`;
  const payer = (): string => `payer${random.between(0, 2)}`;
  const link = (): number => random.between(0, 2);
  const others: Happening[] = [
    { on: "program", name: gateway(), signal: random.pick(["SIGKILL", "SIGKILL", "SIGTERM"]) },
    { on: "program", name: gateway(), signal: "SIGSTOP" },
    { on: "program", name: payer(), signal: "SIGKILL" },
    { on: "program", name: payer(), signal: "SIGSTOP" },
    { on: "program", name: "reader", signal: "SIGSTOP" },
    { on: "program", name: "mirror", signal: random.pick(["SIGKILL", "SIGSTOP"]) },
    { on: "http", link: link(), weather: delay() },
    { on: "http", link: link(), weather: { kind: "blackHole" } },
    { on: "module" },
  ];
  return [
    ...faults.map((fault) => ({ on: "nodes" as const, fault, forMs: fault.forMs })),
    ...others.map((one) => ({ ...one, forMs: duration() })),
    ...[0, 1].map(() => ({ on: "http" as const, link: 0, forMs: random.between(0, 200) })),
  ];
}

/** One line for a person. */
export function describeStep({ atMs, forMs, ...step }: Step): string {
  if (step.on === "nodes") return describeFault({ ...step.fault, atMs });
  return `${(atMs / 1000).toFixed(1)} s: ${JSON.stringify(step)} for ${(forMs / 1000).toFixed(1)} s`;
}
