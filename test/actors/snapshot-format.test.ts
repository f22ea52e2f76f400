/**
 * The state after a fixed log. Validators compare the hashes of their states, also between versions of Juno and with
 * hashes from long ago. If this test fails, this version gets another state or other answers from the same log, and
 * nodes of two versions would consider each other broken.
 */
import test from "ava";
import { snapshotFormat } from "../../actors/applier/snapshot.ts";
import { receive, start } from "../../actors/applier.ts";
import { createNodeStateMachine } from "../../cluster/replica/node-state-machine.ts";
import { encodeInt } from "../../hopper/run/codec/canonical.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { configurationOf } from "../../wire/configuration.ts";
import type { Digest, LogIndex } from "../../wire/types.ts";
import { commandOf } from "../wire/cluster.ts";
import { entriesOf } from "../wire/judge.ts";
import { idleIo, sinkInto } from "./echo-machine.ts";

const source = `module till
data Item = Item { name : Text, price : Rat }
event Sold { name : Text }
table stock : Nat => Item
command fill (n : Nat) = put stock[n] = Item(showInt(n), 7 / 2)
command sell (n : Nat) =
  let item = take stock[n] else NoItem
  emit Sold { name = item.name }
  item.price
`;
const call = (command: string, n: number) =>
  encodeContractCommand({ kind: "call", module: "till", command, args: [encodeInt(n)], gasLimit: 9_000, expect: [] });
const log = [
  "CreateAccount Acct1",
  "CreateAccount Acct2",
  "AdjustAccount Acct1 1000%3",
  "transfer(Acct1->Acct2, 1%1)",
  "transfer(Acct2->Acct1, 5%1)",
  "ObserveAccounts",
  "nothing at all",
  encodeContractCommand({ kind: "publish", path: "till", source }),
  call("fill", 1),
  call("fill", 2),
  call("sell", 1),
  call("sell", 1),
];

test("a fixed log gives the same state as in earlier versions: otherwise raise snapshotFormat, and put the new hash here", (t) => {
  const member = (id: number) => [{ id, name: `${id}`, publicKey: new Uint8Array(32) }];
  const genesis = { name: "fixed", validators: member(0), clients: member(7), admins: [] };
  const machine = createNodeStateMachine(new Uint8Array(32) as Digest, configurationOf(genesis));
  let hash = "";
  const checkpoint = () => sinkInto((_, of) => (hash = Buffer.from(of).toString("hex")));
  const state = start({ checkpointEvery: log.length }, { ...idleIo, machine, checkpoint });
  const signed = log.map((text, i) => commandOf(7, i + 1, typeof text === "string" ? Buffer.from(text) : text));
  const entries = entriesOf(
    signed,
    signed.map(() => 1),
  );
  // Signatures do not matter here, so neither do the leaf hashes over them.
  entries.leaves.fill(1);
  const segment = { first: 1 as LogIndex, entries, hashes: new Uint8Array(32 * log.length) };
  receive(state, { kind: "apply", segments: [segment] });
  while (state.checkpoints.underWay !== undefined) receive(state, { kind: "later" });
  t.deepEqual(
    { snapshotFormat, hash },
    { snapshotFormat: 1, hash: "6affd701fe40c3902a2b2bb0121dadce72a17ab7cb5fa507a26cafb1134dc08c" },
  );
});
