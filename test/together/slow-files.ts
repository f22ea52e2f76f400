/** The files of `./scripts/test.sh --slow`, as patterns below `test/` and without `.test.ts`. All other files are in the quick tier. */

/** These take too long for the quick tier. `./scripts/test.sh --times` shows the time of each file. */
const long = [
  "actors/message-costs",
  "books/{organisation,overlaps,released-module,routes,verbs}",
  "chaos/{abandoned-run,corruption,floods,http-flood,repeats,scenario}",
  "deals/{gateways,mishaps,simulation}",
  "e2e/*",
  "fuzz/targets",
  "gateway/{calls,exports,keys,new-gateway,reads,tables,wishes}",
  "history/history",
  "hopper/check/{conservation,forgery}",
  "hopper/finance/{open-items,state}",
  "hopper/run/{costs,flags,hazards}",
  "hopper/soundness/search",
  "hopper/std/{deletion,records}",
  "hopper/values/changed",
  "kept-history/{gaps,generated,recovery}",
  "liars/{canaries,old-backup}",
  "liars/mutators/byzz-fuzz",
  "model/*",
  "mutants/*",
  "operator/*",
  "package/*",
  "pages/operating-*",
  "pages/benchmarking",
  "pages/help/*",
  "pools/{simd,wasm-build}",
  "sim/{beside-a-flood,hand-overs,honest-leaders,markers,overload,runner,simulator,worst-leader}",
  "state-machine/total/{bounds,log-alone,prices}",
  "upgrades/*",
];

/** These use a program that a machine may lack. `.ci/run release` also runs them without it. */
const withTools = [
  "bench/{peers,shaped}",
  "books/{round-trips,banks}",
  "cluster/{outage,prometheus}",
  "cluster/files/key-file",
  "cluster/ops/export/{compose,kubernetes,systemd}",
  "e2e/{bench-ssh,bench-stops,bench-tools,demo,disk-faults,payments,protected-keys,sick-disks}",
  "gateway/{callers,https}",
  "gateway/console/{console,explorer}",
  "hopper/tools/editor",
  "ledger/faults/{disk-faults,power-cuts}",
  "package/package",
  "pages/clients",
  "pages/operating-ledger",
  "transport/{nngcat,tls}",
  "upgrades/{data-of-0.3,going-back,mixed-cluster,under-load,under-load-older}",
];

/** The quick tier runs these too, with fewer cases. */
const inBoth = ["liars/liars", "sim/schedules"];

export const slowFiles: Readonly<Record<"long" | "withTools" | "inBoth", readonly string[]>> = {
  long,
  withTools,
  inBoth,
};
