/** The verbs of `juno`, and the text of `juno --help`, which loads none of them. */

export const briefs = {
  up: "Run a cluster on this machine",
  repl: "Open the prompt, hopper>>",
  send: "Send commands and print their results",
  status: "Show the state of a cluster's nodes",
  down: "Stop the cluster that up runs",
  new: "Copy an example application: a contract, a service, a page and a Python caller",
  hopper: "Write contracts: check, test and run Hopper modules, without a cluster",
  contract: "Publish and call contracts",
  books: "Keep double-entry books: import postings, print statements and receipts",
  deal: "Private deals: contracts and documents that only their parties see",
  entries: "List the commands in the log with their times and results, from a gateway",
  mirror: "Keep the tables and events of all contracts in SQLite",
  receipt: "Print the receipt of a past entry, with its result and its time, from a gateway",
  verify: "Check a receipt against the genesis and your configuration, without a network",
  audit: "Check a ledger file against the genesis alone",
  init: "Write the files of a new cluster",
  found: "Start a cluster with other organisations; each keeps its own keys",
  start: "Run one node",
  gateway: "Run the HTTP gateway, and manage its callers",
  config: "Check or print a configuration",
  export: "Write files for other programs that run or watch a cluster",
  member: "Add, replace and remove nodes of a running cluster",
  client: "Add and remove clients of a running cluster",
  admin: "Add and remove the admins, who approve changes",
  keys: "Make, show and replace keys",
  change: "Show, sign and submit a change that several admins approve",
  rules: "Show the rules version, which decides the outcomes of commands, or switch to a newer one",
  application: "Show or upgrade the module of a cluster that runs its own state machine",
  publishers: "Set who may publish the first version of a module",
  quota: "Show or set how many bytes each client may add to the state",
  demo: "Turn the demo's ownerless accounts off and on",
  readonly: "Stop all commands in an emergency",
  backup: "Copy a node's log and state into one file",
  restore: "Make a new node from a backup, and its card for an admin",
  rejoin: "Let a node rejoin after its state has diverged twice",
  recover: "Create a new cluster when too few nodes are left for a quorum",
  bench: "Measure Juno on this machine, or a running cluster",
  version: "Print the version",
} as const;

export type Verb = keyof typeof briefs;

const tasks: Readonly<Record<string, readonly Verb[]>> = {
  "Get started": ["up", "repl", "send", "status", "down", "bench"],
  "Write and use contracts": ["new", "hopper", "contract", "books", "deal"],
  "Read and check the ledger": ["entries", "mirror", "receipt", "verify", "audit"],
  "Set up and run nodes": ["init", "found", "start", "gateway", "config", "export", "version"],
  "Manage members and keys": ["member", "client", "admin", "keys", "change"],
  "Set what the cluster allows": ["rules", "application", "publishers", "quota", "demo", "readonly"],
  "Back up and recover": ["backup", "restore", "rejoin", "recover"],
};

export const about = "A replicated ledger that survives Byzantine faults";

export function helpText(): string {
  const line = (verb: Verb): string => `  ${verb.padEnd(12)}${briefs[verb]}\n`;
  const groups = Object.entries(tasks).map(([task, verbs]) => `${task}\n${verbs.map(line).join("")}`);
  return `${about}

Usage:    juno VERB ...
Example:  juno up -n 4        four nodes on this machine
          juno repl           in another terminal: the prompt
          juno send 'CreateAccount Acct1'

${groups.join("\n")}
Flags
  -h --help     Print this help; after a verb, print its flags and examples
  -v --version  Print the version
     --         Treat everything after it as arguments

Data goes to stdout, everything else to stderr.
Exit codes: 0 ok, 1 failed, 2 usage error, 4 timed out but still pending, 5 verification failed.
`;
}
