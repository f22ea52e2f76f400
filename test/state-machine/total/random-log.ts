/** Random logs: publications, upgrades, calls, clocks and changes, some with damaged bytes or sources, and a query after each entry. */
import { newestRules } from "../../../hopper/ir/rules.ts";
import { encode } from "../../../hopper/run/codec/canonical.ts";
import { moduleNamed } from "../../../hopper/run/machine.ts";
import { mulberry32 } from "../../../hopper/tools/mulberry32.ts";
import { decodeContractCommand } from "../../../state-machine/contract-command.ts";
import { generateProgram, libSource } from "../../hopper/run/generated-programs.ts";
import { Tape } from "../../hopper/run/tape.ts";
import { tapeValue } from "../../hopper/run/tape-values.ts";
import { apply, call, clock, type Entry, type Host, publish, type Sent, type Setup, sent, startHost } from "./host.ts";

export type Step = { readonly entry: Entry; readonly question: readonly [module: string, expression: string] };
export type Log = { readonly setup: Setup; readonly steps: readonly Step[] };

/** A type of each form that values have at run time, and a value of it that depends on `n`. */
export type RowType = readonly [type: string, value: string];
export const rowTypes: readonly RowType[] = [
  ["Nat", "n * 9007199254740993"],
  ["Rat", "rat(n) / 7"],
  ["Text", 'showInt(n) ++ "é😀"'],
  ["Bytes", "utf8(showInt(n))"],
  ["List(Nat)", "range(n)"],
  ["(Bool, Principal)", '(true, for i in range(n), p = key("a") { role(p, "r") })'],
  ["Map(Nat, Nat)", "insert(emptyMap(), n, 1)"],
  ["Map(Chain, Nat)", "insert(emptyMap(), longer(End, n), 1)"],
  ["Chain", "nested(3, n)"],
  ["(Nat) -> Nat", "(x) => x + n"],
];

export const chains = `data Chain = End | Link(Chain) | Keys(Map(Chain, Nat))
fn longer (from : Chain, n : Nat) -> Chain = for i in range(n), c = from { Link(c) }
fn nested (k, n : Nat) -> Chain = for i in range(k), c = longer(End, 0) { Keys(insert(emptyMap(), longer(c, n), 1)) }`;

/** A version of the module `store`, which migrates rows of the type `before`. */
export function store([type, value]: RowType, version: number, before?: RowType): Sent {
  const migration = before === undefined ? "" : `migrate table rows (old : ${before[0]}) = made(${version})`;
  return publish(
    "store",
    `${chains}
table rows : Nat => ${type}
table marks : (chain : Chain, n : Nat) => Time
fn made (n : Nat) -> ${type} = ${value}
${migration}
command write (n : Nat) =\n  put rows[n] = made(n)
command fill (n : Nat) = for i in range(n) { put rows[i] = made(1) }
command drop (n : Nat) =\n  let _ = take rows[n]
command mark (n : Nat) =\n  put marks[nested(2, n), n] = now`,
  );
}

/** Needs rules 4. Its scans meet rows that are open, packed, borrowed, and restored by a fault. */
const queue = publish(
  "queue",
  `table jobs : (rank : Int, n : Nat) => Nat
command add (n : Nat) = for i in range(min(n + 3, 60)) { put jobs[mod(7 * (i + n), 23) - 11, i] = n }
command work (n : Nat) =
  let sum = for key in scan jobs after (int(n) - 2, 0) down limit 9, sum = 0 { sum + take jobs[key] }
  if n == 2 then fail Undone
  (sum, find jobs[0, n], scan jobs limit 3)`,
);

type Writer = { readonly tape: Tape; readonly host: Host; readonly programs: string[]; rowType: RowType };

/** Throws if an entry makes the state machine throw. */
export function randomLog(seed: number, rules: number, length: number): Log {
  const random = mulberry32(seed);
  const tape = new Tape(Array.from({ length: 2000 * length }, () => Math.floor(random() * 2 ** 30)));
  const setup = { rules, validators: tape.one(1, 4) };
  const writer: Writer = { tape, host: startHost(setup), programs: [], rowType: tape.of(rowTypes) };
  const first = [
    sent({ kind: "publish", path: "lib", source: libSource }),
    store(writer.rowType, 0),
    program(writer),
    clock(0, 500),
    queue,
  ];
  const steps = Array.from({ length }, (_, i): Step => {
    const entry = first[i] ?? tape.of(entryMakers)(writer);
    apply(writer.host, entry);
    return { entry, question: question(tape) };
  });
  return { setup, steps };
}

/** Small, or around the limit of nesting. */
const size = (tape: Tape): number => tape.one(0, 1, 2, 125, 253, 254, 255, 256);

const entryMakers: readonly ((writer: Writer) => Entry)[] = [
  callStore,
  callStore,
  callStore,
  callProgram,
  callProgram,
  callQueue,
  callQueue,
  callQueue,
  program,
  upgrade,
  change,
  ({ tape, host }) => clock(tape.below(host.setup.validators), 100 * host.index + tape.below(1000)),
  ({ tape }) =>
    sent(Buffer.from(tape.one("CreateAccount a", "CreateAccount b", "AdjustAccount a 3%2", "transfer(a->b, 1%3)"))),
  (writer) => damaged(writer.tape, writer.tape.one(callStore, callProgram, program)(writer)),
];

function callStore({ tape }: Writer): Sent {
  return call("store", tape.one("write", "write", "fill", "drop", "mark"), size(tape));
}

function callQueue({ tape, host }: Writer): Sent {
  if (moduleNamed(host.machine.contracts.machine, "queue") === undefined) return queue;
  return call("queue", tape.one("add", "work"), size(tape));
}

function program({ tape, programs, host }: Writer): Sent {
  const path = `p${programs.length}`;
  programs.push(path);
  return publish(path, generateProgram(tape, host.setup.rules).source.replace("module a\n", ""));
}

function callProgram(writer: Writer): Sent {
  const { tape, host, programs } = writer;
  const ir = moduleNamed(host.machine.contracts.machine, tape.of(programs))?.ir;
  if (ir === undefined || ir.commands.length === 0) return callStore(writer);
  const { name, params } = tape.of(ir.commands);
  const args = params.map(({ shape }) => encode(tapeValue(tape, shape, ir.shapes), shape, ir.shapes));
  return sent({ kind: "call", module: ir.path, command: name, args, gasLimit: tape.one(100_000, 300), expect: [] });
}

function upgrade(writer: Writer): Sent {
  const before = writer.rowType;
  writer.rowType = writer.tape.of(rowTypes);
  return store(writer.rowType, writer.host.index, before);
}

/** Under rules 1 and 2 a state does not hold the time after a change of f, so f changes only under later rules. */
function change({ tape, host: { setup } }: Writer): Entry {
  const rules = Math.min(setup.rules + tape.below(2), newestRules);
  const validators = setup.rules >= 3 ? tape.one(1, 2, 4, 7) : (setup.validators < 4 ? 1 : 4) + tape.below(3);
  return { kind: "change", rules, validators };
}

function question(tape: Tape): Step["question"] {
  const n = size(tape);
  const text = tape.one(
    `get rows[${n}]`,
    `made(${n})`,
    `(now, get marks[nested(2, ${n}), ${n}])`,
    `take rows[${n}]`,
    `(scan rows after ${n} down limit 3, find marks[End, ${n}])`,
    `longer(End, ${100 * n})`,
    `range(${1024 * n})`,
  );
  return ["store", tape.below(3) === 0 ? damagedText(tape, text) : text];
}

/** A publication with a mistake in its source, or another command with a wrong byte. */
export function damaged(tape: Tape, entry: Sent): Sent {
  const command = decodeContractCommand(entry.payload);
  if (command?.kind === "publish") return sent({ ...command, source: damagedText(tape, command.source) });
  const { payload } = entry;
  return { ...entry, payload: payload.with(tape.below(payload.length), tape.below(256)) };
}

/** One word is left out, or replaced by another word of the text. */
export function damagedText(tape: Tape, text: string): string {
  const words = text.match(/\w+ ?|\n *|. ?/gu) ?? [""];
  const at = tape.below(words.length);
  const kindOf = (word = ""): number => [/^[a-z]/, /^[A-Z]/, /^\d/].findIndex((kind) => kind.test(word));
  const alike = tape.of(words.filter((word) => kindOf(word) === kindOf(words[at])));
  return words.with(at, tape.one(alike, alike, alike, "", "_ ", "(fail No) ", tape.of(words))).join("");
}
