/** Flags that several benchmarks share, and the parsers of their values. */
import { processesFlag } from "../../../cli/cluster/processes-flag.ts";
import { textOf, wholeNumberIn } from "../../../cli/flags.ts";
import { type EngineName, engineNames } from "../../../pools/engine.ts";
import { nodesMax, runsMax, workloadNames } from "../../data/axes.ts";
import type { ExtentFlags } from "../../load/load-flags.ts";

type Parsed<Value> = {
  readonly kind: "parsed";
  readonly parse: (text: string) => Value;
  readonly brief: string;
  readonly placeholder: string;
};
type Optional = { readonly optional: true };
export const commandsMax = 1_000_000;

/** Parses a list of distinct whole numbers in [min, max], such as `4,7,10`. */
export function listIn(min: number, max: number): (text: string) => readonly number[] {
  const one = wholeNumberIn(min, max);
  return (text) => {
    const values = text.split(",").map((part) => one(part.trim()));
    if (new Set(values).size === values.length) return values;
    throw new RangeError("must name each value once");
  };
}

export function countFlag(brief: string, min: number, max: number): Parsed<number> & Optional {
  return { kind: "parsed", parse: wholeNumberIn(min, max), brief, placeholder: "count", optional: true };
}

export function listFlag(brief: string, min: number, max: number): Parsed<readonly number[]> & Optional {
  return { kind: "parsed", parse: listIn(min, max), brief, placeholder: "list", optional: true };
}

/** Commands in each flood; `defaults` describes the default. */
export function commandsFlag(defaults: string): Parsed<number> & Optional {
  return countFlag(`Commands in each flood (${defaults})`, 1, commandsMax);
}

export function secondsFlag(brief: string): Parsed<number> & Optional {
  return countFlag(brief, 1, 3600);
}

export const nodesFlag: Parsed<number> & { readonly default: string } = {
  kind: "parsed",
  parse: wholeNumberIn(1, nodesMax),
  brief: "Nodes of the cluster",
  placeholder: "count",
  default: "4",
};

export const threadsFlag: Parsed<number> & Optional = countFlag(
  "Verifying threads of each node; half of the processors, shared by all nodes, unless given",
  1,
  256,
);

export const workloadFlags: {
  readonly workload: Parsed<string> & Optional;
  readonly application: Parsed<string> & Optional;
  readonly keys: Parsed<number> & Optional;
  readonly accounts: Parsed<number> & Optional;
} = {
  workload: {
    kind: "parsed",
    parse: (text) => {
      if (/\.m?[jt]s$/.test(text) || workloadNames.some((name) => name === text)) return text;
      throw new RangeError(`must be one of ${workloadNames.join(", ")}, or a file that ends in .mjs`);
    },
    brief: "money (the default), balances, demo, or your own FILE.mjs",
    placeholder: "name",
    optional: true,
  },
  application: {
    kind: "parsed",
    parse: textOf,
    brief: "Run this state machine instead of contracts; needs --workload FILE.mjs",
    placeholder: "file",
    optional: true,
  },
  keys: countFlag("Clients that send, each with its own key (256; for the demo, one for each generator)", 1, 1000),
  accounts: countFlag("Accounts of std/money (100000)", 2, 10_000_000),
};

export const coresPartNames = ["validator", "cluster", "pool", "threads"] as const;
/** The run of `cores` that shows scaling in five minutes. */
export const shortCoresFlags = "--only validator,pool --workload demo --set threads.layout=spread";
export type CoresPart = (typeof coresPartNames)[number];

export const ratioGroupNames = [
  "engines",
  "keys",
  "batching",
  "overheads",
  "messages",
  "size",
  "clients",
  "library",
  "gateway",
  "deals",
  "money",
  "signed",
  "queries",
  "application",
  "leader",
  "links",
  "flood",
] as const;
export type RatioGroupName = (typeof ratioGroupNames)[number];

/** A list of some of these names, such as `a,c`. */
export function namesFlag<Name extends string>(
  brief: string,
  names: readonly Name[],
): Parsed<readonly Name[]> & Optional {
  const parse = (text: string): Name[] => {
    const given = text.split(",").map((part) => part.trim());
    const found = names.filter((name) => given.includes(name));
    if (found.length === given.length) return found;
    throw new RangeError(`must name some of ${names.join(", ")}, each once`);
  };
  return { kind: "parsed", parse, brief: `${brief}: ${names.join(", ")}`, placeholder: "list", optional: true };
}

type Toggle = {
  readonly kind: "boolean";
  readonly brief: string;
  readonly default: false;
  readonly withNegated: false;
};

export const toggle = (brief: string): Toggle => ({ kind: "boolean", brief, default: false, withNegated: false });

export const commonFlags: {
  readonly runs: Parsed<number> & Optional;
  readonly engine: {
    readonly kind: "enum";
    readonly values: readonly EngineName[];
    readonly brief: string;
  } & Optional;
  readonly out: Parsed<string> & Optional;
  readonly seed: Parsed<number> & { readonly default: string };
  readonly json: Toggle;
  readonly quick: Toggle;
} = {
  runs: countFlag("How many times each measurement runs", 1, runsMax),
  engine: {
    kind: "enum",
    values: engineNames,
    brief: "Signature engine; a node's default unless given",
    optional: true,
  },
  out: {
    kind: "parsed",
    parse: textOf,
    brief:
      "Folder for figures and pictures; VERB-TIME in bench/results of a checkout, else in ./juno-bench, unless given",
    placeholder: "folder",
    optional: true,
  },
  seed: {
    kind: "parsed",
    parse: wholeNumberIn(0, 0xffff_ffff),
    brief: "Order of measuring",
    placeholder: "number",
    default: "1",
  },
  json: toggle("Print the run file, not a table"),
  quick: toggle("Few runs of small sizes, to see that it works"),
};

/** Of every verb that starts nodes. */
export const nodeFlags: typeof commonFlags & { readonly set: Parsed<string> & Optional & { readonly variadic: true } } =
  {
    set: {
      kind: "parsed",
      parse: textOf,
      brief:
        "A setting of all nodes, in verifier, consensus, threads, limits or log; flood, throughput and latency compare a list",
      placeholder: "key=value",
      optional: true,
      variadic: true,
    },
    ...commonFlags,
  };

export const extentFlags: Readonly<Record<keyof ExtentFlags, Parsed<number> & Optional>> = {
  seconds: secondsFlag("Seconds of each flood (10)"),
  commands: commandsFlag("instead of a time"),
  warmUp: countFlag(
    "Seconds of load before the measurement (until the cost of a command is steady, at most 120)",
    0,
    3600,
  ),
};

type List = Parsed<readonly number[]> & Optional;

export const sweepFlags: Readonly<Record<"nodes" | "down" | "payload" | "delay", List>> & {
  readonly threads: typeof threadsFlag;
  readonly processes: typeof processesFlag;
  readonly generators: Parsed<number> & Optional;
  readonly regions: Parsed<string> & Optional;
  readonly against: Parsed<string> & Optional;
  readonly otherClient: Omit<Toggle, "default"> & Optional;
  readonly hosts: Parsed<string> & Optional;
  readonly audit: Omit<Toggle, "default"> & Optional;
} = {
  nodes: listFlag("Sizes of clusters (4)", 1, nodesMax),
  down: listFlag("Members that are down all the time (0)", 0, nodesMax),
  payload: listFlag("Bytes of text in each command, which a contract discards", 0, 60_000),
  delay: listFlag("Milliseconds by which relays delay every connection, one way (0)", 0, 1000),
  regions: {
    kind: "parsed",
    parse: textOf,
    brief: "Place nodes and clients in regions, with the round trips in this TOML file",
    placeholder: "file",
    optional: true,
  },
  threads: threadsFlag,
  processes: processesFlag,
  generators: countFlag(
    "Threads that send the load (one for every two processors, up to 8; for your own workload 1)",
    1,
    64,
  ),
  against: {
    kind: "parsed",
    parse: textOf,
    brief: "Take turns with the nodes of this installed checkout, 10 runs unless given, and say which is faster",
    placeholder: "checkout",
    optional: true,
  },
  otherClient: {
    kind: "boolean",
    brief: "With --against: the other checkout's nodes get their commands from its own client",
    optional: true,
    withNegated: false,
  },
  hosts: {
    kind: "parsed",
    parse: textOf,
    brief: "Run nodes and load generators on these machines, through ssh",
    placeholder: "file",
    optional: true,
  },
  audit: {
    kind: "boolean",
    brief: "Audit each cluster's log, and fail unless it has exactly the commands counted",
    optional: true,
    withNegated: false,
  },
};

export const clientFlags: Readonly<Record<"open" | "batch", List>> = {
  open: listFlag("Messages in flight, of all clients together (256)", 1, 100_000),
  batch: listFlag("Commands in each of a client's batches (16)", 1, 1000),
};
