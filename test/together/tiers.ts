/**
 * The tiers divide the tests by what their verdict depends on (test/README.md). Patterns are below `test/`, and lack
 * `.test.ts`. A file that is not named here is a quick test, unless it starts a node (selection.ts).
 */

/** Seeded and pure. Files in `together` take a few seconds, and share a process where groups.ts allows it. */
export const searches: { readonly alone: readonly string[]; readonly together: readonly string[] } = {
  alone: [
    "deals/simulation",
    "fuzz/targets",
    "hopper/run/hazards",
    "state-machine/ahead/both-paths",
    "state-machine/total/log-alone",
  ],
  together: [
    "actors/message-costs",
    "chaos/linearizability/check-linearizable",
    "cli/change/names-and-keys",
    "hopper/check/{bounds,conservation,forgery}",
    "hopper/finance/{open-items,state}",
    "hopper/run/{freeze,generated-code,generated-programs,hostile,laws,rows}",
    "hopper/std/{payments,records}",
    "hopper/values/{bounds,changed}",
    "ledger/{audit,prune}",
    "ledger/faults/crash-images",
    "liars/{liars,mutators/byzz-fuzz,twins/twins}",
    "sim/{beside-a-flood,broken-links,hand-overs,hard-elections,honest-leaders,idle,long-rounds,lost-results}",
    "sim/{lying-sources,member-names,partial-links,parts,schedules,silent-nodes,simulator,slow-source}",
    "sim/{stalled-disks,uneven-links,worst-leader}",
    "state-machine/{consortium,contracts,large-state}",
    "state-machine/demo/ledger-laws",
    "state-machine/total/{bounds,decoding,outcomes}",
    "wire/tampering",
  ],
};

/** The gate's only tests with real nodes. The list is closed, since each further file is a further chance to fail. */
export const journeys: readonly string[] = ["journeys/{console,kill-cycles,package,readme-*,releases*}"];

export const speed: readonly string[] = ["speed/*"];

/** A change below one of the paths in `after` calls for the area's tests. */
export type Area = { readonly files: readonly string[]; readonly after: readonly string[] };

/** The system tier. A file belongs to the first area that names it. */
export const areas: Readonly<Record<string, Area>> = {
  // These repeat other tests under other conditions, and take long.
  repeats: {
    files: [
      "cluster/ops/export/api-server",
      "e2e/{bench-against-loads,bench-all}",
      "hopper/run/flags",
      "monitoring/healthy-long",
      "package/npm-versions",
      "pages/benchmarking",
    ],
    after: [],
  },
  simulator: {
    files: ["liars/{canaries,old-backup}", "model/*", "mutants/*", "sim/{markers,overload,runner}"],
    after: ["consensus", "actors", "client", "wire", "test/sim"],
  },
  language: {
    files: [
      "cluster/application",
      "e2e/{application*,contracts}",
      "hopper/soundness/search",
      "hopper/std/deletion",
      "hopper/tools/editor",
      "pages/help/{contracts,hopper}",
    ],
    after: ["hopper", "state-machine", "examples", "cli/hopper", "cli/contract"],
  },
  gateway: {
    files: [
      "books/*",
      "chaos/http-flood",
      "deals/{gateways,host-limits,mishaps,parts}",
      "e2e/{gateway,payments,receipt-trust,receipts}",
      "gateway/{callers,calls,commands,damaged-results,exports,https,keys,lagging,listing,new-gateway}",
      "gateway/{oidc,other-cluster,reads,shared-signer,tables,typed-calls,wishes}",
      "gateway/console/{console,explorer,once,outages,reasons,token-form}",
      "history/history",
      "kept-history/{back-to-backup,gaps,generated,recovery}",
      "pages/clients",
      "sdk/ledger",
    ],
    after: ["gateway", "sdk", "deals", "client", "hopper/std", "cli/books", "cli/deal", "cli/gateway", "docs/clients"],
  },
  bench: {
    files: [
      "bench/{comparisons,cores,parts,peers,pictures,shaped}",
      "e2e/bench-*",
      "links/hosts",
      "pages/experiment",
      "pages/help/bench",
      "processes/bench",
    ],
    after: ["bench"],
  },
  operations: {
    files: [
      "cli/repl",
      "cluster/{outage,prometheus}",
      "cluster/files/key-file",
      "cluster/ops/export/{compose,kubernetes,running-pods,systemd}",
      "cluster/ops/launch/launcher",
      "e2e/{authority,configuration,demo,founding,lasting-names,members,new-cluster,protected-keys,recovery,up}",
      "monitoring/*",
      "operator/*",
      "pages/help/*",
      "pages/operating-*",
      "processes/{terminal,up-crashes}",
    ],
    after: ["cli", "cluster", "config", "ledger", "scripts", "docs/operating"],
  },
  nodes: {
    files: [
      "chaos/{abandoned-run,corruption,floods,link-proxy,repeats,scenario}",
      "client/{job-ends,one-node,signing-threads}",
      "cluster/replica/open-state",
      "cluster/threads/{ahead-pool,clients-link}",
      "e2e/*",
      "fuzz/listeners",
      "ledger/faults/{disk-faults,power-cuts}",
      "links/link-floods",
      "pools/{simd,verifier,wasm-build}",
      "processes/{neighbours,second-start}",
      "transport/{nngcat,tls}",
    ],
    after: ["consensus", "actors", "client", "wire", "ledger", "pools", "transport", "cluster", "config"],
  },
  releases: {
    files: ["package/*", "together/{output,watch-run}", "upgrades/*"],
    after: [
      "wire",
      "ledger",
      "hopper",
      "state-machine",
      "scripts",
      "examples",
      "docs",
      "README.md",
      "package.json",
      "test/upgrades",
      ".ci",
    ],
  },
};

/** The area of a file that starts a node, and that no list names. */
export const defaultArea = "nodes";
