/** Loads that keep one validator as busy as it can be. */
import type { JunoClient } from "../../client/client.ts";
import { encodeInt, encodeText } from "../../hopper/run/codec/canonical.ts";
import { readOutcome } from "../../sdk/outcome.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { example } from "./application-cluster.ts";

export type Load = {
  readonly name: string;
  /** The source of an application; otherwise the cluster runs contracts. */
  readonly application?: string;
  readonly stateMegabytes?: number;
  /** Brings checkpoints close enough for a short run. Without it, gas does. */
  readonly checkpointEntries?: number;
  /** Only the soak is long enough for checkpoints that are far apart. */
  readonly isOnlyInSoak?: true;
  /** So many rounds are in flight. */
  readonly open: number;
  readonly round: (client: JunoClient) => Promise<unknown>;
};

const source = `module load
table rows : Nat => Text
pub fn work (n : Nat) -> Nat = for i in range(n), a = 0 { for j in range(1000), b = a { b + i + j } }
command fill (from : Nat, text : Text) = for i in range(1000) { put rows[from + i] = text }
command spin () = work(10000)
command large (text : Text) = [${Array(10).fill("text").join(", ")}]
command clock () = now
`;

/** The key-value store, with some milliseconds of work in each command. */
const slowStore = `${example}\nexport const commandMs = 5;`.replace(
  "apply(payload, context) {",
  `$& let sum = 0;
  for (let i = 0; i < 1_000_000; i++) sum = (sum * 31 + i) % 1_000_003;
  rows.set("sum", sum);`,
);

const kilobyte = encodeText("x".repeat(1000));

function call(command: string, gasLimit: number, ...args: string[]): Uint8Array {
  return encodeContractCommand({ kind: "call", module: "load", command, args, gasLimit, expect: [] });
}

async function accepted(answer: Promise<{ readonly outcome: Uint8Array }>): Promise<string> {
  const { ok, text } = readOutcome((await answer).outcome);
  if (!ok) throw new Error(text);
  return text;
}

const spin = (client: JunoClient): Promise<unknown> => client.send(call("spin", 1_000_000));
const fetchLarge = (client: JunoClient): Promise<unknown> =>
  Promise.all(client.sendMany(Array(4).fill(call("large", 1_000_000, kilobyte))).map(accepted));

export const loads: readonly Load[] = [
  {
    name: "small commands",
    checkpointEntries: 10_000,
    open: 8,
    round: (client) => Promise.all(client.sendBatch(Array(500).fill("AdjustAccount a 1%1"))),
  },
  { name: "expensive calls on 5 MB", stateMegabytes: 5, open: 32, round: spin },
  { name: "expensive calls on 50 MB", stateMegabytes: 50, open: 32, round: spin },
  { name: "large results alone", isOnlyInSoak: true, open: 16, round: fetchLarge },
  {
    name: "large results between expensive calls",
    checkpointEntries: 500,
    open: 16,
    // Kept results can make the state large, so that further checkpoints are over 100,000 entries apart unless gas is used.
    round: (client) => Promise.all([spin(client), fetchLarge(client)]),
  },
  {
    name: "queries",
    checkpointEntries: 100,
    open: 16,
    round: (client) => accepted(client.query("load\nwork(20)")),
  },
  {
    name: "an application's commands",
    application: slowStore,
    checkpointEntries: 200,
    open: 64,
    round: (client) => accepted(client.send("set key value")),
  },
];

/** Builds the state that the load needs. */
export async function prepare(client: JunoClient, { application, stateMegabytes = 0 }: Partial<Load>): Promise<void> {
  if (application !== undefined) return;
  await accepted(client.send("CreateAccount a"));
  await accepted(client.send(encodeContractCommand({ kind: "publish", path: "load", source })));
  for (let i = 0; i < stateMegabytes; i++) {
    const text = encodeText("x".repeat(1000 * Math.min(1, stateMegabytes - i)));
    await accepted(client.send(call("fill", 10_000_000, encodeInt(1000 * i), text)));
  }
}

/** The time that a command sees. */
export async function ledgerTime(client: JunoClient): Promise<number> {
  if (!client.hasApplication) return Number.parseInt(await accepted(client.send(call("clock", 10_000))), 10);
  await accepted(client.send("set clock 0"));
  return JSON.parse(await accepted(client.send("get clock"))).time;
}
