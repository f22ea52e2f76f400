/** The combinations of flags that benchmarks refuse. A check that needs a file or the machine stands where those are read. */

import { Stop } from "../../cli/stop.ts";
import { applicationsApart, oneThreadForAll } from "../../cluster/node/flaw-of-sharing.ts";
import { layouts } from "../../config/layouts.ts";
import { type Fault, faultNames, type Via, workloadNames } from "../data/axes.ts";
import { faultKinds, isAudited, isPossibleHere } from "../faults/fault-kinds.ts";
import type { ExtentFlags, SweepFlags, WorkloadFlags } from "../load/load-flags.ts";
import type { NodeSettings } from "../testbed/node-settings.ts";
import { windowMs } from "./faults/answer-rates.ts";

/** The flags of any verb. Some verbs take one value where others take a list. */
export type GivenFlags = Pick<SweepFlags, "generators" | "payload" | "against"> &
  WorkloadFlags &
  Pick<ExtentFlags, "seconds"> & {
    readonly nodes?: number | readonly number[];
    readonly down?: number | readonly number[];
    readonly fault?: readonly Fault[];
    readonly via?: readonly Via[];
    readonly only?: readonly string[];
  };

/** Words of `factsOf` that must not all hold. In place of a word, a list stands for any of its words. */
type Refusal = readonly [combination: readonly (string | readonly string[])[], reason: string];

const quiet = "the quiet client needs a healthy cluster with contracts on this machine; leave out --quiet-client or";
const anyFault = ["--fault", "bench recovery"];
const anyGateway = ["--via gateway", "--via keyed"];

/** The first row that fits gives the message. */
const refusals: readonly Refusal[] = [
  [["--engine", "verifier.engine"], "verifier.engine is set too; leave out --engine"],

  [["--hosts", "--regions"], "the relays of --regions run on this machine only; leave out --regions or --hosts"],
  [["--hosts", "--delay"], "the relays of --delay run on this machine only; leave out --delay or --hosts"],
  [["--hosts", "--fault"], "faulty members run on this machine only; leave out --fault or --hosts"],
  [["--hosts", "--against"], "hosts get only this checkout's code; leave out --against or --hosts"],
  [["--hosts", "--generators"], "the hosts file lists the generators; leave out --generators"],
  [["--regions", "--delay"], "the file of --regions gives all delays; leave out --delay or --regions"],

  [
    ["--processes", "--fault"],
    "nodes of one process fail together, so a fault cannot hit one member; leave out --fault or --processes",
  ],
  [["--processes", "--hosts"], "only nodes on this machine can share a process; leave out --hosts or --processes"],
  [["--processes", "--application"], `${applicationsApart}; leave out --application or --processes`],
  ...layouts
    .filter((layout) => layout !== "single")
    .map((layout) => `threads.layout=${layout}`)
    .map((setting): Refusal => [["--processes", setting], `${oneThreadForAll}; leave out ${setting} or --processes`]),

  [["--other-client", "no --against"], "--other-client needs --against CHECKOUT"],
  [
    ["--other-client", "several generators"],
    "further generators load only this checkout's client; leave out --generators or --other-client",
  ],

  ...["--fault", "--hosts", "--application"].map((flag): Refusal => [["--quiet-client", flag], `${quiet} ${flag}`]),

  [[anyFault, "fewer than 4 nodes"], "a cluster of fewer than 4 nodes tolerates no faulty node; use --nodes 4 or more"],
  [
    [anyFault, "--workload balances"],
    "queries pass neither the leader nor the log; a fault needs a workload that has commands",
  ],
  ...faultsThat((fault) => faultKinds[fault].needsDemo).map(
    (fault): Refusal => [
      [`--fault ${fault}`, "--application"],
      `${fault} sends commands of the demo, which an application does not know; leave it out of --fault`,
    ],
  ),
  ...faultsThat((fault) => !isPossibleHere(fault)).map(
    (fault): Refusal => [
      [`--fault ${fault}`],
      `${fault} suspends a process, which needs Linux or macOS; leave it out of --fault, or use WSL`,
    ],
  ),
  [["--fault", "nodes down"], "a fault needs all nodes running; leave out --down or --fault"],
  [["--fault", "--commands"], "a fault lasts for a time; use --seconds instead of --commands"],
  [["--fault", "less than a window"], "--fault reports the worst five seconds; use --seconds 5 or more"],
  [["an audited fault", "log.keepEntries"], "the audit after a fault needs the whole log; leave out log.keepEntries"],

  [["bench cluster", "--application"], "a running cluster has its application; leave out --application"],
  [
    ["bench cluster", "--rates", ["--commands", "--open", "--batch", "--warm-up"]],
    "--rates sends single commands for a time; leave out --commands, --open, --batch and --warm-up",
  ],
  [["bench peers", "--workload balances"], "etcd gets writes only; use --workload money or demo"],
  [["bench peers", "own workload"], "etcd cannot run your workload; use --workload money or demo"],
  [["bench peers", "--workload", "a fixed load"], "with --workload, --only can name only clients and steady"],
  [["bench peers", "--rates", "no steady load"], "--rates is for the load steady; add that to --only"],
  [["--processors", "no validator"], "--processors is for the part validator; add that to --only"],

  [["--application", "no own workload"], "an application has commands of its own; give them with --workload FILE.mjs"],
  ...workloadNames.map(
    (name): Refusal => [
      ["--payload", `--workload ${name}`],
      `the commands of ${name} have a fixed size; leave out --workload or --payload`,
    ],
  ),
  [["the demo", "--accounts"], "the demo has two accounts; leave out --accounts"],
  [["--workload balances", "--audit"], "queries leave nothing in the log; leave out --audit"],
  [["--workload balances", "only keyed"], "queries have no idempotency keys; use --via gateway"],
  [
    [anyGateway, ["own workload", "--payload", "--hosts", "--audit"]],
    "the gateway is measured only with money, balances or demo, and without --hosts or --audit; use --via library",
  ],
];

function faultsThat(holds: (fault: Fault) => boolean | undefined): Fault[] {
  return faultNames.filter(holds);
}

/** The verb, each flag and setting both alone and with each of its values, and facts about those values. */
function factsOf(verb: string, flags: GivenFlags, settings: NodeSettings): Set<string> {
  const { workload, payload, fault = [], nodes = [], down = [], generators = 1, seconds = Infinity } = flags;
  const isOwn = workload !== undefined && !workloadNames.some((name) => name === workload);
  const derived = {
    "own workload": isOwn,
    "no own workload": !isOwn,
    "the demo": workload === "demo" || (verb === "recovery" && (workload ?? payload) === undefined),
    "no --against": flags.against === undefined,
    "several generators": generators > 1,
    "fewer than 4 nodes": [nodes].flat().some((count) => count < 4),
    "nodes down": [down].flat().some((count) => count > 0),
    "less than a window": 1000 * seconds < windowMs,
    "an audited fault": fault.some((name) => verb !== "recovery" || isAudited(name)),
    "no steady load": flags.only?.includes("steady") === false,
    "a fixed load": flags.only?.some((name) => name !== "clients" && name !== "steady"),
    "no validator": flags.only?.includes("validator") === false,
    "only keyed": flags.via?.join() === "keyed",
  };
  const ofFlags = Object.entries<unknown>(flags)
    .filter(([, value]) => value !== undefined && value !== false)
    .flatMap(([name, value]) => {
      const flag = `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
      return [flag, ...[value].flat().map((item) => `${flag} ${item}`)];
    });
  const ofSettings = [...settings].flatMap(([key, values]) => [key, ...values.map((value) => `${key}=${value}`)]);
  const ofValues = Object.entries(derived).filter(([, holds]) => holds);
  return new Set([`bench ${verb}`, ...ofFlags, ...ofSettings, ...ofValues.map(([fact]) => fact)]);
}

function findRefusal(facts: ReadonlySet<string>): string | undefined {
  const holds = (words: string | readonly string[]): boolean => [words].flat().some((word) => facts.has(word));
  return refusals.find(([combination]) => combination.every(holds))?.[1];
}

export function requireCompatible(verb: string, flags: GivenFlags, settings: NodeSettings): void {
  const reason = findRefusal(factsOf(verb, flags, settings));
  if (reason !== undefined) throw new Stop(reason);
}

/** Whether `throughput` would accept `--processes` next to these flags. */
export function allowsSharedProcesses(flags: GivenFlags, settings: NodeSettings): boolean {
  return findRefusal(factsOf("throughput", flags, settings).add("--processes")) === undefined;
}
