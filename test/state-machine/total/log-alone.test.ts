/** Outcomes and states depend on the log alone, and nothing throws. JUNO_LOGS says how many random logs, JUNO_SEED which ones. */
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import test from "ava";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { bytesOfText, head, textOfBytes } from "../../../hopper/run/codec/canonical.ts";
import { mulberry32 } from "../../../hopper/tools/mulberry32.ts";
import { firstStackKb } from "../../../pools/thread-memory.ts";
import { encodeContractCommand } from "../../../state-machine/contract-command.ts";
import { unansweredText } from "../../../state-machine/state-machine.ts";
import { Tape } from "../../hopper/run/tape.ts";
import { isLongForm } from "../../search-size.ts";
import { apply, ask, call, type Entry, many, publish, restore, sent, startHost } from "./host.ts";
import { chains, damaged, damagedText, type Log, randomLog } from "./random-log.ts";
import { type Habits, type Replayed, replay } from "./replay.ts";

const firstSeed = Number(process.env.JUNO_SEED ?? 1);
const allSeeds = Array.from({ length: Number(process.env.JUNO_LOGS ?? newestRules) }, (_, i) => firstSeed + i);
const rulesOf = (seed: number): number => 1 + (seed % newestRules);
const logOf = (seed: number): Log => randomLog(seed, rulesOf(seed), 30);
/** The long form has a log for each version of the rules, and the short form only for the newest. */
const hasAllLogs = isLongForm || process.env.JUNO_LOGS !== undefined;
const seeds = allSeeds.filter((seed) => hasAllLogs || rulesOf(seed) === newestRules);

function startThread(stackSizeMb: number): Worker {
  return new Worker(new URL("./replay-thread.ts", import.meta.url), { resourceLimits: { stackSizeMb } });
}

/** Node keeps 192 KiB of it, so this is less than any host has. */
const smallStack = startThread(1);
test.after.always(() => smallStack.terminate());

async function replayOn(thread: Worker, log: Log, habits: Habits): Promise<Replayed> {
  thread.postMessage([log, habits]);
  const [replayed] = await once(thread, "message");
  return replayed;
}

for (const seed of seeds) {
  test.serial(
    `queries, restores, the row cache, the evaluator and the stack change nothing (seed ${seed})`,
    async (t) => {
      const log = logOf(seed);
      const plain = replay(log, {});
      t.true(plain.entries.filter((one) => one.includes('"ok":true')).length > 5);
      const asked = await replayOn(smallStack, log, { asks: true, evaluator: "reference", openRowsMax: seed % 4 });
      t.deepEqual(asked.entries, plain.entries);
      t.deepEqual(replay(log, { asks: true, restores: true }), asked);
    },
  );

  test.serial(`no damaged command or query throws (seed ${seed})`, (t) => {
    const { setup, steps } = logOf(seed);
    const random = mulberry32(seed);
    const tape = new Tape(Array.from({ length: 5000 }, () => Math.floor(random() * 2 ** 30)));
    const host = startHost(setup);
    for (const {
      entry,
      question: [module, expression],
    } of steps) {
      for (let i = 0; i < 4 && entry.kind === "command"; i++) apply(host, damaged(tape, entry));
      apply(host, entry);
      const text = damagedText(tape, expression);
      t.not(ask(host, module, text), unansweredText, text);
    }
    t.notThrows(() => restore(host));
  });
}

async function textsOn(thread: Worker, rules: number, entries: readonly Entry[]): Promise<readonly string[]> {
  const steps = entries.map((entry) => ({ entry, question: ["a", "1"] as const }));
  const replayed = await replayOn(thread, { setup: { rules, validators: 1 }, steps }, { restores: true });
  return replayed.entries.map((one) => JSON.parse(one)[0].text);
}

test.serial("a signed command nested 8,000 deep is refused on a small stack", async (t) => {
  let bytes = textOfBytes(encodeContractCommand({ kind: "publish", path: "", source: "" }));
  for (let i = 0; i < 8000; i++) bytes = `\x85\x03${head(2, bytes.length)}${bytes}\x00\x80\x80`;
  t.deepEqual(await textsOn(smallStack, 1, [sent(bytesOfText(bytes))]), [
    "Error: not a command for contracts in its canonical form",
  ]);
});

test.serial("keys nested 10,000 deep are stored under rules 2 and fault under rules 3, on a small stack", async (t) => {
  const module = publish(
    "a",
    `${chains}\ntable t : Nat => Chain
command write (k, n : Nat) =\n  put t[0] = nested(k, n)
command same (k, n : Nat) = get t[0] == nested(k, n)`,
  );
  const old = await textsOn(smallStack, 2, [
    module,
    call("a", "write", 40, 250),
    call("a", "same", 40, 250),
    call("a", "write", 120, 250),
  ]);
  t.regex(old.join("\n"), /^Published.*\n\(\) for.*\ntrue for.*\nFault DepthExceeded/);
  const now = await textsOn(smallStack, 3, [
    module,
    call("a", "write", 1, 255),
    call("a", "same", 1, 255),
    call("a", "write", 2, 126),
    call("a", "write", 2, 127),
  ]);
  t.regex(now.join("\n"), /^Published.*\n\(\) for.*\ntrue for.*\n\(\) for.*\nFault DepthExceeded/);
});

const lists = (inner: string): string => `${"List(".repeat(200)}${inner}${")".repeat(200)}`;
/** The innermost type comes first, which takes the checker the fewest steps. */
const wrappers = (innermost: number, inside: string): string =>
  many(45, (i) => {
    const n = innermost - i;
    return `data D${n} (A : Data) = D${n} { f : ${i === 0 ? inside : `D${n + 1}`}(${lists("A")}) }`;
  });
/** Each field adds 200 levels to the type, without any inference. */
const deepField = (fields: number): readonly Entry[] => [
  publish("inner", wrappers(89, "List")),
  publish("outer", `use inner\n${wrappers(44, "inner.D45")}`),
  publish("a", `use outer\nfn g {A : Data} (d : outer.D0(A)) -> Nat = d${".f".repeat(fields)}`),
];
const deepTable = publish(
  "b",
  `${many(100, (i) => `data D${i} = E${i} | D${i}(${"(".repeat(100)}D${i + 1}${", ())".repeat(100)})`)}
data D100 = E\ntable t : Nat => D0\ncommand go () =\n  put t[0] = E0`,
);

if (isLongForm)
  test.serial(
    "deeply nested types have an outcome: under rules 3 on a small stack, and under rules 1 on that of any host",
    async (t) => {
      const now = await textsOn(smallStack, 3, [deepTable, call("b", "go"), ...deepField(90)]);
      t.regex(now[1] ?? "", /^\(\) for/);
      t.regex(now[4] ?? "", /takes too long to check/);
      const thread = startThread(firstStackKb / 1024);
      t.teardown(() => thread.terminate());
      const old = await textsOn(thread, 1, [...deepField(79), ...deepField(90).slice(2)]);
      t.regex(old[2]?.slice(0, 100) ?? "", /this is a D79\(List\(List/);
      t.regex(old[3] ?? "", /takes too long to check/);
    },
  );
