// @ts-nocheck
/** Two state machines get the same random commands. One of them also gets the records of calls that ran ahead, on rows of any age. */
import { checkModule } from "../../../hopper/check/module.ts";
import { newestRules, rulesOf } from "../../../hopper/ir/rules.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { newCopy } from "../../../hopper/run/codec/byte-strings.ts";
import { encode, encodeInt, encodePrincipal, encodeText } from "../../../hopper/run/codec/canonical.ts";
import { quotaPolicy, quotaRole } from "../../../hopper/run/quota.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { beginAhead, endAhead, nextPages } from "../../../state-machine/ahead/begin-ahead.ts";
import { addPage, createCallRunner, runAhead } from "../../../state-machine/ahead/call-runner.ts";
import { encodeContractCommand } from "../../../state-machine/contract-command.ts";
import { decodeOutcome } from "../../../state-machine/outcome-bytes.ts";
import { seeded } from "../../chaos/seeded.ts";
import { generateProgram, libSource } from "../../hopper/run/generated-programs.ts";
import { tapeOf } from "../../hopper/run/smallest.ts";
import { Tape } from "../../hopper/run/tape.ts";
import { tapeValue } from "../../hopper/run/tape-values.ts";
import { keyedLedger, keyOf, membersWith, publicKeyNamed, publish, signedBy } from "../keyed-ledger.ts";

const [bank, eve, validator] = [0, 1, 2];
const accounts = 60;

/** Each version charges another fee. From version 1 on, its accounts have a further field. */
export function shopSource(version: number): string {
  const isWide = version > 0;
  const account = (amount) => (isWide ? `Account(${amount}, true)` : `Account(${amount})`);
  return `module shop upgrade by @bank
data Account = Account { amount : Nat${isWide ? ", isOpen : Bool" : ""} }
data Share = Share { part : Rat }
table accounts : Nat => Account
table notes : Text => Note
table shares : Nat => Share
data Note = Note { text : Text, count : Nat }
event Paid { from, to, n : Nat }
${version === 1 ? "data Old = Old { amount : Nat }\nmigrate table accounts (old : Old) = Account(old.amount, true)" : ""}
command open (at, n : Nat) = put accounts[at] = ${account("n")}
command close (at : Nat) =
  let _ = take accounts[at] else NoAccount
  ()
command pay (from, to, n : Nat) =
  let source = get accounts[from] else NoAccount
  put accounts[from] = ${account(`source.amount - n - ${version}`)}
  put accounts[to] = ${account("(get accounts[to] else NoAccount).amount + n")}
  emit Paid { from, to, n }
command look (who : Principal, at : Nat) signed by who = (get accounts[at] else NoAccount).amount
command stamp (at : Nat) = ((get accounts[at] else NoAccount).amount, now)
command first (most : Nat) = scan accounts limit most
command note (name, text : Text, count : Nat) = put notes[name] = Note(text, count)
command read (name : Text) = get notes[name] else NoNote
command keep (at : Nat, share : Share) = put shares[at] = share
command both (at : Nat) = ((get accounts[at] else NoAccount).amount, get shares[at] else NoShare)
command share (at : Nat) = get shares[at] else NoShare
`;
}

export function shopCall(command: string, args: readonly unknown[], gasLimit = 100_000): object {
  const encoded = args.map((arg) => {
    if (typeof arg === "number") return encodeInt(arg);
    return typeof arg === "string" ? encodeText(arg) : (arg.raw ?? encodePrincipal(arg));
  });
  return { kind: "call", module: "shop", command, args: encoded, gasLimit, expect: [] };
}

/** A command for each table of a random module that writes its arguments there, since the module's own commands seldom change a row. */
function settersOf(source) {
  const setters = source.matchAll(/^table (t\d) : (.*?) => (.*)$/gm).filter(([, , , value]) => !value.includes("->"));
  return Array.from(setters, ([, table, key, value]) => {
    const [params, columns] = key.startsWith("(a : ") ? [key.slice(1, -1), "a, b"] : [`a : ${key}`, "a"];
    return `\ncommand set${table} (${params}, value : ${value}) = put ${table}[${columns}] = value\n`;
  }).join("");
}

/** A random module, with some calls of it. They are sent again and again, so that their rows exist. */
function randomModule(seed) {
  const program = generateProgram(new Tape(tapeOf(seed, 700))).source;
  const source = program + settersOf(program);
  const lib = checkModule(libSource, "lib", () => undefined, newestRules).module;
  const ir = lowerModule(checkModule(source, "a", () => lib, newestRules).module, rulesOf(newestRules));
  const values = new Tape(tapeOf(seed + 1, 4000));
  const calls = Array.from({ length: 24 }, (_, i) => {
    const { name, params } = ir.commands[i % ir.commands.length];
    const argumentOf = (shape) => {
      if (shape.of === "Int" || shape.of === "Nat") return 1 + values.below(3);
      return shape.of === "Principal" ? keyOf("bank") : tapeValue(values, shape, ir.shapes);
    };
    const args = params.map(({ shape }) => encode(argumentOf(shape), shape, ir.shapes));
    return { kind: "call", module: "a", command: name, args, gasLimit: i % 4 === 0 ? 400 : 20_000, expect: [] };
  });
  return { source, calls };
}

function randomCall(random, run) {
  const account = () => random.between(0, accounts);
  const pick = (items) => items[random.between(0, items.length - 1)];
  const name = () => pick(["a", "b", "k".repeat(600)]);
  // Texts and numbers whose lengths make up for each other, so that a row's weight changes and its bytes are as many.
  const note = () =>
    pick([
      ["abc", 1],
      ["ab", 24],
      ["a", 256],
      ["abc", 2],
      ["é".repeat(40), 1],
    ]);
  return pick([
    ...Array(8).fill(() =>
      shopCall("pay", [account(), account(), pick([1, 2, 3, 150, 900])], pick([100_000, 100_000, 180])),
    ),
    () => shopCall("open", [account(), pick([100, 300, 300, 400])]),
    () => shopCall(random.chance(0.3) ? "close" : "stamp", [account()]),
    () => shopCall("look", [keyOf(pick(["bank", "eve"])), account()]),
    () => shopCall("first", [3]),
    () => shopCall("note", [name(), ...note()]),
    () => shopCall("read", [name()], pick([100_000, random.between(1, 400)])),
    () => shopCall(pick(["pay", "none"]), ["text"]),
    ...Array(4).fill(() => pick(run.module.calls)),
  ])();
}

/** A command with its client, or a change of both machines. */
function randomStep(random, run) {
  const pick = (items) => items[random.between(0, items.length - 1)];
  if (!random.chance(0.03))
    return { client: random.chance(0.02) ? validator : pick([bank, eve]), command: randomCall(random, run) };
  const clock = () => ({ client: validator, command: { kind: "clock", time: 1000 * ++run.seconds } });
  const quota = { kind: "policy", who: quotaRole(sha256), policy: quotaPolicy(pick([0, 1e9, 1e9])) };
  const policy = { kind: "policy", who: keyOf("bank"), policy: keyOf(pick(["bank", "eve"])) };
  const byBoth = (command) => ({ client: bank, command: signedBy(["bank", "eve"], command, 1000 + ++run.signed) });
  const swapped = new Map(
    pick([
      ["eve", "bank"],
      ["bank", "eve"],
    ])
      .concat("validator")
      .map((key, id) => [id, publicKeyNamed(key)]),
  );
  return pick([
    clock,
    clock,
    () => ({ client: bank, command: signedBy(["ada", "ben"], quota, 1000 + ++run.signed) }),
    () => byBoth(policy),
    () => byBoth(randomCall(random, run)),
    () => ({ client: bank, command: publish(shopSource(run.version + 1)), isUpgrade: true }),
    () => ({
      change: (machine) => machine.changeMembers({ ...membersWith(["ada", "ben", "cy"], 2), clients: swapped }, []),
    }),
  ])();
}

/** Repeated calls write the values that their rows have. After this, such a write is a change of the same length. */
function disturbRows({ contracts: { machine } }) {
  const other = (value) => {
    if (typeof value === "boolean") return !value;
    if (typeof value === "number") return value >= 0 && value < 2 ** 30 ? value ^ 1 : value;
    return Array.isArray(value) ? value.map((part, i) => (i === 0 ? part : other(part))) : value;
  };
  const { tables } = machine.modules.get(machine.names.get("a").current).linked;
  for (const { table } of tables) for (const { key, value } of table.sortedRows()) table.set(key, other(value));
}

const allocate = (bytes) => new SharedArrayBuffer(bytes);

/** `counts` says how often each thing has happened. */
export function createPaths(counts: object = {}): object {
  const [serial, helped] = [keyedLedger(newestRules).machine, keyedLedger(newestRules).machine];
  return { serial, helped, counts, index: 0, ahead: undefined, runner: undefined };
}

function tally({ counts }, name) {
  counts[name] = (counts[name] ?? 0) + 1;
}

export function startAhead(paths: object): void {
  if (paths.ahead !== undefined) endAhead(paths.ahead);
  paths.ahead = beginAhead(paths.helped, allocate);
  paths.runner = paths.ahead && createCallRunner(structuredClone(paths.ahead.setting), sha256);
  for (let pass = 0; pass < 2; pass++) share(paths, Number.POSITIVE_INFINITY);
}

function share({ ahead, runner }, calls) {
  if (ahead !== undefined) for (const page of nextPages(ahead, calls)) addPage(runner, structuredClone(page));
}

export function recordOf(
  { ahead, runner, helped }: object,
  { client, command }: object,
  room = 8192,
): object | undefined {
  if (ahead === undefined || command === undefined) return undefined;
  const copy = newCopy(room + 1000);
  const call = { payload: encodeContractCommand(command), client, now: helped.knownTime() };
  const end = runAhead(runner, call, { ...copy, start: 8, end: room });
  if (copy.bytes.subarray(room).some((byte) => byte !== 0)) throw new Error("a record is longer than its room");
  return end && { ...copy, start: 8, pages: ahead.pages, revision: ahead.revision, isTaken: false };
}

/** Throws if the paths differ. Returns the outcome's text. */
export function applyBoth(paths: object, { client, command, change }: object, record?: object): string | undefined {
  const { serial, helped } = paths;
  if (change !== undefined) return void [serial, helped].forEach(change);
  const payload = encodeContractCommand(command);
  const expected = Buffer.from(serial.apply(payload, client, ++paths.index));
  const outcome = Buffer.from(helped.apply(payload, client, paths.index, undefined, record));
  if (!outcome.equals(expected))
    throw new Error(`entry ${paths.index} has the outcome ${outcome}, and not ${expected}`);
  if (serial.lastGas() !== helped.lastGas()) throw new Error(`entry ${paths.index} has other gas`);
  const { ok, text, diff } = decodeOutcome(expected).outcome;
  if (record?.isTaken)
    tally(paths, `taken, ${command.module}, ${ok ? (diff.length > 0 ? "changes" : "no change") : "refused"}`);
  else if (record !== undefined) tally(paths, "conflicts");
  if (/^Published shop/.test(text) && paths.ahead !== undefined) tally(paths, "upgrades");
  tally(paths, /^^Policy set|QuotaExceeded|NotSigned/.exec(text)?.[0] ?? "other");
  return text;
}

function requireSame(what, actual, expected) {
  if (Buffer.compare(actual, expected) !== 0) throw new Error(`${what} differs`);
}

/** Reads a few pieces of a frozen state, and compares it at its end. */
function readFrozen(paths, run, random) {
  if (run.frozen === undefined) {
    if (random.chance(0.3))
      run.frozen = { expected: paths.serial.snapshot(), pieces: paths.helped.freeze().pieces, read: [] };
    return;
  }
  const { expected, pieces, read } = run.frozen;
  for (let left = random.between(0, 6); left > 0; left--) {
    const { value, done } = pieces.next();
    if (!done) read.push(value);
    else {
      requireSame("a frozen state", Buffer.concat(read), expected);
      tally(paths, "freezes");
      run.frozen = undefined;
      return;
    }
  }
}

/** Throws if the paths differ. */
export function runBothPaths(seed: number, counts?: object): void {
  const random = seeded(seed);
  const paths = createPaths(counts);
  Object.assign(paths.helped.contracts.machine.home.openRows, {
    pageRowsMax: random.chance(0.5) ? 6 : 1024,
    max: random.chance(0.5) ? 8 : 1000,
  });
  const run = { module: randomModule(seed), seconds: 0, signed: 0, version: 0, frozen: undefined };
  const sources = [
    ["lib", libSource],
    ["a", run.module.source],
  ].map(([path, source]) => ({ kind: "publish", path, source }));
  const openings = Array.from({ length: accounts }, (_, at) => shopCall("open", [at, 300]));
  for (const command of [...sources, publish(shopSource(0)), ...openings, ...run.module.calls])
    applyBoth(paths, { client: bank, command });
  startAhead(paths);
  for (let batch = 0; batch < 60; batch++) {
    // A runner of an earlier revision stays for a while.
    if (paths.ahead?.revision !== paths.helped.contracts.revision && random.chance(0.5)) startAhead(paths);
    if (random.chance(0.3)) applyBoth(paths, { change: disturbRows });
    share(paths, random.between(0, 600));
    const steps = Array.from({ length: random.between(1, 20) }, () => randomStep(random, run));
    const records = steps.map((step) => recordOf(paths, step, random.chance(0.1) ? 60 : 8192));
    for (const [i, step] of steps.entries()) {
      const text = applyBoth(paths, step, records[i]);
      if (step.isUpgrade && text.startsWith("Published")) run.version++;
      if (random.chance(0.02)) share(paths, 600);
    }
    readFrozen(paths, run, random);
    if (batch % 10 === 9) requireSame("the state", paths.helped.snapshot(), paths.serial.snapshot());
  }
}
