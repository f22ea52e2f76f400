/** Contracts in the state machine of a node: published, called, exported and restored, all through the bytes of commands. */
import { readFileSync } from "node:fs";
import test from "ava";
import { rulesOf } from "../../hopper/ir/rules.ts";
import { encode, textOfBytes } from "../../hopper/run/codec/canonical.ts";
import { moduleNamed } from "../../hopper/run/machine.ts";
import type { Value } from "../../hopper/run/value.ts";
import { nobleEngine } from "../../pools/noble.ts";
import { publicKeyOf } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import {
  type ContractCommand,
  decodeContractCommand,
  encodeContractCommand,
  isContractCommand,
  signingBytes,
} from "../../state-machine/contract-command.ts";
import { type Contracts, createContracts, exportContracts, importContracts } from "../../state-machine/contracts.ts";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { checkAhead } from "../../state-machine/publish-command.ts";
import { createStateMachine } from "../../state-machine/state-machine.ts";
import fc from "../properties.ts";
import { isLongForm, seededRuns } from "../search-size.ts";
import { demoSource } from "./demo/start-front.ts";
import { signatures, stepBy } from "./step-contracts.ts";

const coin = readFileSync(new URL("../../hopper/std/coin.hop", import.meta.url), "utf8");
const keys = new Map([1, 2, 3].map((id) => [id, new Uint8Array(32).fill(id)]));
const hashOf = (client: number): string => textOfBytes(sha256(keys.get(client) ?? new Uint8Array()));
const signedBy = (client: number): ReadonlySet<string> => new Set([hashOf(client)]);
const principal = (client: number): Value => [0, { bytes: hashOf(client) }];
const accountOf = (client: number): Value => [0, principal(client), "main"];
/** Client 1 is the bank. */
const usd: Value = [0, principal(1), "USD"];

function call(contracts: Contracts, command: string, args: readonly Value[], gasLimit = 100_000): ContractCommand {
  const linked = moduleNamed(contracts.machine, "std/coin");
  const shapes = linked?.ir.commands.find(({ name }) => name === command)?.params ?? [];
  const bytes = shapes.map(({ shape }, i) => encode(args[i] ?? 0, shape, linked?.ir.shapes ?? []));
  return { kind: "call", module: "std/coin", command, args: bytes, gasLimit, expect: [] };
}

function withCoin(evaluator: "compiled" | "reference" = "compiled"): Contracts {
  const contracts = createContracts({ sha256, evaluator, signatures });
  const published = step(contracts, 1, { kind: "publish", path: "std/coin", source: coin });
  if (!published.ok) throw new Error(published.text);
  return contracts;
}

const step = (contracts: Contracts, client: number, command: ContractCommand) =>
  stepBy(contracts, signedBy(client), command);

test("a coin is issued and transferred; the outcome reports value, gas, event and rows", (t) => {
  const contracts = withCoin();
  const issued = step(contracts, 1, call(contracts, "issue", [usd, accountOf(2), 100]));
  t.true(issued.ok, issued.text);
  const moved = step(contracts, 2, call(contracts, "transfer", [usd, accountOf(2), accountOf(3), 30]));
  t.true(moved.ok, moved.text);
  t.regex(moved.text, /^\(\) for \d+ gas\nstd\/coin\.Moved \{ u = .*, n = 30 \}$/);
  t.is(moved.diff.length, 2);
  t.true(moved.diff.every(({ key }) => key.startsWith("std/coin.purse[Unit { ")));
  const amounts = moved.diff.map(({ before, after }) =>
    [before, after].map((side) => /amount = (\d+)/.exec(side ?? "")?.[1]),
  );
  t.true(amounts.some(([before, after]) => before === "100" && after === "70"));
  t.true(amounts.some(([before, after]) => before === undefined && after === "30"));
});

test("a command without the owner's signature moves nothing", (t) => {
  const contracts = withCoin();
  step(contracts, 1, call(contracts, "issue", [usd, accountOf(2), 100]));
  const before = exportContracts(contracts);
  for (const [client, command, fault] of [
    [3, call(contracts, "transfer", [usd, accountOf(2), accountOf(3), 1]), /^Fault NotSigned/],
    [2, call(contracts, "transfer", [usd, accountOf(2), accountOf(3), 101]), /^Fault Insufficient in split/],
    [2, call(contracts, "transfer", [usd, accountOf(2), accountOf(3), 1], 10), /^Fault OutOfGas/],
    [
      2,
      { kind: "call", module: "std/coin", command: "transfer", args: [], gasLimit: 1000, expect: [] },
      /^Fault WrongNumberOfArguments/,
    ],
    [2, { kind: "call", module: "std/none", command: "x", args: [], gasLimit: 1, expect: [] }, /^Fault/],
  ] as const) {
    const outcome = step(contracts, client, command as ContractCommand);
    t.false(outcome.ok);
    t.regex(outcome.text, fault);
    t.deepEqual(outcome.diff, []);
  }
  t.deepEqual(exportContracts(contracts), before);
});

test("a module with errors is refused with their position; only the authority publishes a second version", (t) => {
  const contracts = createContracts({ sha256, signatures });
  const publish = (client: number, source: string) => step(contracts, client, { kind: "publish", path: "x", source });
  t.regex(publish(1, "module x\nfn f (a : Int) -> Int = b\n").text, /^Error: module x does not check at 2:\d+: /);
  const owner = `key("${Buffer.from(hashOf(2), "latin1").toString("hex")}")`;
  const first = `module x upgrade by ${owner}\ntable t : (k : Nat) => Nat\ncommand set (k, v : Nat) = put t[k] = v\n`;
  t.true(publish(1, first).ok);
  t.regex(publish(2, first).text, /^Published already/);
  const second = `${first}command clear (k : Nat) = put t[k] = 0\n`;
  t.regex(publish(1, second).text, /^Fault NotSigned/);
  const pin = `module x #"${contracts.machine.names.get("x")?.current}"`;
  const upgraded = publish(2, second.replace("module x", pin));
  t.true(upgraded.ok, upgraded.text);
  t.regex(publish(2, "module x\n").text, /^Error: module x cannot follow its version before/);
  t.is(contracts.machine.modules.size, 2, "the first version is still there");
});

test("each contract command has one encoding, and no text is one", async (t) => {
  await fc.assert(
    fc.property(
      fc.string({ unit: "grapheme" }),
      fc.string({ unit: "grapheme" }),
      fc.nat(),
      (path, source, gasLimit) => {
        for (const command of [
          { kind: "publish", path, source },
          { kind: "call", module: path, command: source, args: ["\x01", ""], gasLimit, expect: [] },
        ] as const) {
          const bytes = encodeContractCommand(command);
          t.true(isContractCommand(bytes));
          t.deepEqual(decodeContractCommand(bytes), command);
          for (let cut = 0; cut < bytes.length; cut += 7)
            t.is(decodeContractCommand(bytes.subarray(0, cut)), undefined);
        }
        t.false(isContractCommand(new TextEncoder().encode(source)));
      },
    ),
    seededRuns(40),
  );
});

test("both evaluators give the same bytes for random commands, and a restored state continues like the original", (t) => {
  const compiled = withCoin("compiled");
  const reference = withCoin("reference");
  let restored = withCoin();
  let random = 7;
  const next = (bound: number): number => {
    random = (Math.imul(random, 1_103_515_245) + 12_345) & 0x7fff_ffff;
    return (random >>> 8) % bound;
  };
  for (let i = 0; i < 2000; i++) {
    const client = 1 + next(3);
    const [from, to] = [accountOf(1 + next(3)), accountOf(1 + next(3))];
    const command =
      next(4) === 0
        ? call(compiled, "issue", [usd, to, next(1000)])
        : call(compiled, "transfer", [usd, from, to, next(60)], next(10) === 0 ? next(2000) : 100_000);
    const outcomes = [compiled, reference, restored].map((contracts) => step(contracts, client, command));
    t.deepEqual(outcomes[0], outcomes[1]);
    t.deepEqual(outcomes[0], outcomes[2]);
    if (i % 400 === 0) {
      const read = importContracts(exportContracts(restored), {
        sha256,
        signatures,
        evaluator: i % 800 === 0 ? "reference" : "compiled",
      });
      if (!read.ok) throw new Error(read.reason);
      restored = read.contracts;
    }
  }
  t.deepEqual(exportContracts(compiled), exportContracts(reference));
  t.deepEqual(exportContracts(compiled), exportContracts(restored));
});

test("a damaged state is refused", (t) => {
  const contracts = withCoin();
  step(contracts, 1, call(contracts, "issue", [usd, accountOf(2), 100]));
  const bytes = exportContracts(contracts);
  let refused = 0;
  for (let at = 0; at < bytes.length; at += isLongForm ? 13 : 5 * 13) {
    const damaged = Uint8Array.from(bytes);
    damaged[at] = (damaged[at] ?? 0) ^ 0x41;
    const read = importContracts(damaged, { sha256, signatures });
    if (!read.ok) refused++;
    // Any other state has another hash.
    else t.notDeepEqual(exportContracts(read.contracts), bytes);
  }
  t.true(refused > 0);
});

test("texts run the demo's ledger, and the state hash covers it and the contracts", (t) => {
  const stateMachine = createStateMachine({
    sha256,
    demo: demoSource,
    clients: keys,
    signatures,
    validators: new Map(),
    faulty: 0,
  });
  const alone = createStateMachine({
    sha256,
    demo: demoSource,
    clients: keys,
    signatures,
    validators: new Map(),
    faulty: 0,
  });
  const text = new TextEncoder().encode("CreateAccount a");
  t.deepEqual(stateMachine.apply(text, 1, 1).slice(), alone.apply(text, 1, 1).slice());
  t.deepEqual(stateMachine.stateHash(), alone.stateHash());
  const publish = encodeContractCommand({ kind: "publish", path: "std/coin", source: coin });
  const decoded = decodeOutcome(stateMachine.apply(publish, 1, 2).slice());
  t.true(decoded.ok && decoded.outcome.ok);
  t.notDeepEqual(stateMachine.stateHash(), alone.stateHash());
});

test("checks ahead change no outcome and no state, whatever is published between check and command", async (t) => {
  const publication = fc.constantFrom(
    ...[
      ["a", "pub fn one () -> Nat = 1"],
      ["a", "pub fn one () -> Nat = 2"],
      ["b", "use a (one)\ncommand two () = one() + 1"],
      ["b", "command two () = nothing"],
    ].map(([path = "", text]): ContractCommand => ({ kind: "publish", path, source: `module ${path}\n${text}\n` })),
  );
  let used = 0;
  await fc.assert(
    fc.property(fc.array(fc.tuple(publication, fc.boolean(), fc.nat(6)), { maxLength: 10 }), (steps) => {
      const [plain, ahead] = [createContracts({ sha256, signatures }), createContracts({ sha256, signatures })];
      for (const [command, isApplied, stages] of steps) {
        const payload = encodeContractCommand(command);
        for (let left = stages; left > 0; left--) if (checkAhead(ahead, payload, 1, () => true)) used++;
        if (stages === 6) t.false(checkAhead(ahead, payload, 1, () => true));
        if (isApplied) t.deepEqual(step(ahead, 1, command), step(plain, 1, command));
      }
      t.deepEqual(exportContracts(ahead), exportContracts(plain));
    }),
    seededRuns(30),
  );
  t.true(used > 0);
});

test("a signed publication of any length is checked ahead, unless it is refused unread", (t) => {
  const seed = new Uint8Array(32).fill(9);
  for (const rules of [2, 3].map(rulesOf)) {
    for (const letters of [0, 100, 1000]) {
      const options = { sha256, signatures, rules };
      const [plain, ahead] = [createContracts(options), createContracts(options)];
      const inner = { kind: "publish", path: "a", source: `module a${"\n".repeat(letters)}` } as const;
      const unsigned = { kind: "signed", inner, until: 5, keys: [textOfBytes(publicKeyOf(seed))] } as const;
      const signature = textOfBytes(nobleEngine.sign(signingBytes(signatures.cluster, unsigned), seed));
      const command = { ...unsigned, signatures: [signature] };
      const isChecked = (one: ContractCommand, index: number) =>
        checkAhead(ahead, encodeContractCommand(one), index, () => false);
      t.false(isChecked(command, 6), "expired");
      t.false(isChecked({ ...command, until: 6 }, 1), "forged");
      t.true(isChecked(command, 1));
      t.false(isChecked(command, 1), "checked already");
      const outcome = step(ahead, 1, command);
      t.true(outcome.ok);
      t.deepEqual(outcome, step(plain, 1, command));
      t.false(isChecked(command, 2), "spent");
      t.deepEqual(exportContracts(ahead), exportContracts(plain));
    }
  }
});
