/** Describes a run's load and length, for the headings of pictures and tables. */
import type { Settings } from "../data/run-file.ts";

/** The workload of a run, for titles. Settings that name none mean the demo's load. */
export function workloadTitle({ workload = "demo", keys = 1, accounts }: Settings): string {
  const from = `${keys} ${keys === 1 ? "key" : "keys"}`;
  if (workload === "demo") return `the demo's transfers from ${from}`;
  if (workload === "payload") return `texts that a contract discards, from ${from}`;
  if (workload !== "money" && workload !== "balances") return `the commands of ${workload} from ${from}`;
  const what = workload === "money" ? "transfers of std/money among" : "balances of";
  return `${what} ${Number(accounts).toLocaleString("en")} accounts from ${from}`;
}

/** The workload, and the choices that all series of a run share. */
export function loadTitle(settings: Settings): string {
  const single = ["generators", "down", "payload", "open", "batch", "delay"].filter(
    (name) => typeof settings[name] === "number" && !(name === "open" && settings.open === settings.inFlight),
  );
  const set = [settings.set ?? []].flat().filter((one) => !String(one).includes(","));
  const commands =
    settings.inFlight === 1 ? "one command" : `up to ${settings.inFlight?.toLocaleString("en")} commands`;
  const inFlight = settings.inFlight === undefined ? [] : [`${commands} in flight`];
  const { nodes } = settings;
  const target = typeof nodes === "number" ? `, on ${nodes} ${nodes === 1 ? "node" : "nodes"}` : "";
  const regions = Array.isArray(settings.regions)
    ? [`in ${settings.regions.length} emulated ${settings.regions.length === 1 ? "region" : "regions"}`]
    : [];
  const layout = settings.sharedLayout === undefined ? [] : [`all sizes in the layout ${settings.sharedLayout}`];
  const down = settings.regionsDown === undefined ? [] : [`down: ${[settings.regionsDown].flat().join(", or ")}`];
  const choices = [
    ...regions,
    ...down,
    ...layout,
    ...inFlight,
    ...single.map((name) => `${name}=${settings[name]}`),
    ...set,
  ];
  return `${[workloadTitle(settings) + target, ...choices].join(", ")}; ${runsTitle(settings)}`;
}

/** Such as `3 runs of 10 s`. */
export function runsTitle({ runs = 1, seconds, secondsMax, commands }: Settings): string {
  const extent = [
    seconds && `${seconds}${secondsMax ? ` to ${secondsMax}` : ""} s`,
    commands && `${commands.toLocaleString("en")} commands`,
  ]
    .filter(Boolean)
    .join(" or ");
  return `${runs} ${runs === 1 ? "run" : "runs"}${extent && ` of ${extent}`}`;
}
