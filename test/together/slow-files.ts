/**
 * The files of `./scripts/test.sh --slow`, as patterns below `test/` and without `.test.ts`. They take several seconds or more, or use an
 * optional program. All files that are not named here are in the quick tier.
 */

/** Each file in `alone` gets its own process. Files in `together` take seconds, need no tools, and share one where groups.ts allows it. */
type Area = { readonly alone: readonly string[]; readonly together: readonly string[] };

/** A file belongs to the first area that names it. */
export const areas: Readonly<Record<string, Area>> = {
  simulator: {
    alone: [
      "actors/message-costs",
      "liars/{canaries,liars,old-backup}",
      "liars/mutators/byzz-fuzz",
      "model/*",
      "mutants/*",
      "sim/{beside-a-flood,hand-overs,hard-elections,honest-leaders,long-rounds,lost-results,markers,overload,partial-links,parts,runner,schedules,simulator,stalled-disks,worst-leader}",
    ],
    together: ["liars/twins/twins", "sim/{broken-links,idle,lying-sources,member-names,silent-nodes,slow-source}"],
  },
  language: {
    alone: [
      "e2e/{application*,contracts}",
      "hopper/check/{conservation,forgery}",
      "hopper/finance/{open-items,state}",
      "hopper/run/{costs,hazards}",
      "hopper/soundness/search",
      "hopper/std/{deletion,records}",
      "hopper/tools/editor",
      "hopper/values/changed",
      "pages/help/{contracts,hopper}",
      "state-machine/total/{bounds,log-alone,prices,stored-prices}",
    ],
    together: [
      "cluster/application",
      "hopper/check/speed",
      "hopper/run/{freeze,generated-code,generated-programs,hostile,laws,rows}",
      "hopper/std/payments",
      "hopper/values/bounds",
      "state-machine/{consortium,contracts,large-state,many-modules}",
      "state-machine/demo/ledger-laws",
      "state-machine/total/outcomes",
    ],
  },
  gateway: {
    alone: [
      "books/{banks,histories,organisation,overlaps,released-module,round-trips,routes,verbs}",
      "chaos/http-flood",
      "deals/{gateways,mishaps,simulation}",
      "e2e/{gateway,payments,receipt-trust,receipts}",
      "gateway/{callers,calls,exports,https,keys,lagging,listing,new-gateway,other-cluster,reads,tables,typed-calls,wishes}",
      "gateway/console/{console,explorer,once,reasons}",
      "history/history",
      "kept-history/{gaps,generated,recovery}",
      "pages/clients",
    ],
    together: [
      "books/{meanings,sheets}",
      "deals/{host-limits,parts}",
      "gateway/{commands,damaged-results,large-tables,oidc,shared-signer}",
      "sdk/ledger",
    ],
  },
  bench: {
    alone: ["bench/{peers,shaped}", "e2e/bench-*", "pages/experiment", "pages/help/bench", "processes/bench"],
    together: ["bench/{comparisons,cores,parts,pictures}"],
  },
  operations: {
    alone: [
      "cluster/{outage,prometheus}",
      "cluster/files/key-file",
      "cluster/ops/export/{compose,kubernetes,systemd}",
      "e2e/{authority,configuration,demo,founding,members,new-cluster,protected-keys,recovery,up}",
      "monitoring/{faults,healthy,parts}",
      "operator/*",
      "pages/help/*",
      "pages/operating-*",
      "processes/{terminal,up,up-crashes}",
    ],
    together: ["cli/repl", "cluster/ops/launch/launcher"],
  },
  nodes: {
    alone: [
      "chaos/{abandoned-run,corruption,floods,repeats,scenario}",
      "client/job-ends",
      "e2e/*",
      "fuzz/targets",
      "ledger/faults/{disk-faults,power-cuts}",
      "pools/{simd,wasm-build}",
      "processes/neighbours",
      "processes/second-start",
      "transport/{nngcat,tls}",
    ],
    together: [
      "chaos/linearizability/check-linearizable",
      "client/{one-node,signing-threads}",
      "cluster/replica/open-state",
      "cluster/threads/clients-link",
      "fuzz/listeners",
      "ledger/{audit,prune}",
      "ledger/faults/crash-images",
      "pools/verifier",
      "wire/tampering",
    ],
  },
  releases: {
    alone: ["package/*", "upgrades/*"],
    together: ["together/{output,watch-run}"],
  },
};

/** These slow files use a program that a machine may lack. `.ci/run release` also runs them without it. */
export const withTools: readonly string[] = [
  "bench/{peers,shaped}",
  "books/{round-trips,banks}",
  "cluster/{outage,prometheus}",
  "cluster/files/key-file",
  "cluster/ops/export/{compose,kubernetes,systemd}",
  "e2e/{bench-against,bench-ssh,bench-stops,bench-tools,demo,disk-faults,payments,protected-keys,sick-disks,stalled-disks}",
  "gateway/{callers,https}",
  "gateway/console/{console,explorer,once,reasons}",
  "hopper/tools/editor",
  "ledger/faults/{disk-faults,power-cuts}",
  "monitoring/parts",
  "package/package",
  "pages/clients",
  "pages/experiment",
  "pages/operating-ledger",
  "processes/terminal",
  "transport/{nngcat,tls}",
  "upgrades/{going-back,mixed-cluster,under-load}",
];

/** The quick tier runs these too, with fewer cases. */
export const inBoth: readonly string[] = ["liars/liars"];

/** These searches and benchmarks have a short form in the slow tier. `--repeats` runs them again, with all their cases (`isLongForm`). */
export const withLongForm: readonly string[] = [
  "books/histories",
  "e2e/bench-{faults,refusals,regions,ssh,sweeps,tools,verbs}",
  "e2e/lasting-loads",
  "liars/liars",
  "liars/mutators/byzz-fuzz",
  "sim/schedules",
  "sim/{hand-overs,overload,partial-links,worst-leader}",
  "state-machine/total/{log-alone,stored-prices}",
];

/** These repeat other tests under other conditions. They are in neither tier: `.ci/run release` runs them. */
export const repeats: readonly string[] = [
  "cluster/ops/export/api-server",
  "e2e/bench-against-loads",
  "e2e/bench-all",
  "hopper/run/flags",
  "monitoring/healthy-long",
  "package/npm-versions",
  "pages/benchmarking",
];
