/** The time of a command does not depend on the number of published modules. */
import test from "ava";
import { sha256 } from "../../pools/sha256.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { type Contracts, createContracts } from "../../state-machine/contracts.ts";
import { applyContractCommand, given, signatures, stepBy } from "../state-machine/step-contracts.ts";
import { medianOf, processorMs } from "./processor-time.ts";

function publish(contracts: Contracts, path: string, source: string): void {
  const { ok, text } = stepBy(contracts, [], { kind: "publish", path, source: `module ${path}\n${source}` });
  if (!ok) throw new Error(text);
}

/** Processor time of the commands in milliseconds: the median of seven runs, since the first ones include compiling. */
function timeOf(contracts: Contracts, command: string, times: number): number {
  const expect: readonly never[] = [];
  const bytes = encodeContractCommand({ kind: "call", module: "a", command, args: [], gasLimit: 10_000_000, expect });
  const run = () => {
    for (let i = 0; i < times; i++) applyContractCommand(contracts, bytes, given([]));
  };
  return medianOf(7, () => processorMs(run));
}

test("a command among 3,000 modules takes less than 4 times as long as one alone", (t) => {
  const contracts = createContracts({ sha256, signatures });
  publish(contracts, "a", "table t : Nat => Nat\ncommand go () =\n  put t[0] = (get t[0] or 0) + 1");
  const alone = timeOf(contracts, "go", 3000);
  for (let i = 0; i < 3000; i++) publish(contracts, `m${i}`, "command go () = 1");
  const among = timeOf(contracts, "go", 3000);
  t.true(among < 4 * alone, `${alone} and ${among} ms`);
});

test("a call into the last of 2,000 modules takes less than 4 times as long as one into the first", (t) => {
  const contracts = createContracts({ sha256, signatures });
  const paths = Array.from({ length: 2000 }, (_, i) => `m${i}`);
  for (const path of paths) publish(contracts, path, "pub fn f (n : Nat) -> Nat = n");
  const all = `  let fs = [${paths.map((path) => `${path}.f`).join(", ")}]\n  let a = for f in fs, a = 0 { f(a) }\n`;
  const calls = (path: string): string => `${all}  for i in range(100000), a = 0 { ${path}.f(a) }\n`;
  const uses = paths.map((path) => `use ${path}\n`).join("");
  publish(contracts, "a", `${uses}command first () =\n${calls("m1")}command last () =\n${calls("m1999")}`);
  const [first, last] = ["first", "last"].map((command) => timeOf(contracts, command, 2));
  t.true((last ?? 0) < 4 * (first ?? 0), `${first} and ${last} ms`);
});
