/** Logs of launched nodes, and the time between restarts. */
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { backOffDefault, nextWaitMs } from "../../../../cluster/ops/launch/back-off.ts";
import { childLog } from "../../../../cluster/ops/launch/child-log.ts";
import { lineMax, splitLines } from "../../../../cluster/ops/launch/line-splitter.ts";
import { openNodeLog } from "../../../../cluster/ops/launch/node-log.ts";
import fc from "../../../properties.ts";
import { temporaryFolder } from "../../temporary-folder.ts";

const record = '{"level":30,"time":1700000000000,"pid":7,"hostname":"h","node":"node1","term":3,"msg":"became leader"}';

test("outside of a terminal JSON lines are data as they are, everything else is talk with its node's name", (t) => {
  const { show } = childLog(["node0", "node10"], { pretty: false, colour: false });
  t.deepEqual(show(1, record), { kind: "data", text: `${record}\n` });
  t.deepEqual(show(0, "Warning: x"), { kind: "talk", text: "node0  | Warning: x\n" });
  t.deepEqual(show(1, "y"), { kind: "talk", text: "node10 | y\n" });
  t.deepEqual(show(undefined, "stopping"), { kind: "talk", text: "juno   | stopping\n" });
});

for (const line of ["{broken", "[1]", "42", '"text"', "null", " {}", ""]) {
  test(`"${line}" is talk`, (t) => {
    t.deepEqual(childLog(["n"], { pretty: false, colour: false }).show(0, line), {
      kind: "talk",
      text: `n    | ${line}\n`,
    });
  });
}

test("on a terminal records are written for people, in one line, without what the prefix says", (t) => {
  const { show } = childLog(["node0", "node1"], { pretty: true, colour: false });
  const { kind, text } = show(1, record);
  t.is(kind, "talk");
  t.regex(text, /^node1 \| \[\d\d:\d\d:\d\d\.\d{3}\] INFO: became leader \{"term":3\}\n$/);
});

test("each node has a colour of its own, the launcher bold", (t) => {
  const names = ["a", "b", "c", "d", "e", "f", "g"];
  const { show } = childLog(names, { pretty: true, colour: true });
  t.deepEqual(
    [0, 1, 6, undefined].map((index) => show(index, "x").text),
    [
      "\u001b[36ma    | \u001b[39mx\n",
      "\u001b[33mb    | \u001b[39mx\n",
      "\u001b[36mg    | \u001b[39mx\n",
      "\u001b[1mjuno | \u001b[22mx\n",
    ],
  );
});

test("what a node prints cannot move the cursor", (t) => {
  const { show } = childLog(["n"], { pretty: true, colour: false });
  t.is(show(0, "a\u001b[2Jb\u0007\tc\rd\u009bm").text, "n    | ab cd\n");
});

test("an error's stack is printed line by line, each with the node's name", (t) => {
  const { show } = childLog(["n"], { pretty: true, colour: false });
  const { text } = show(
    0,
    '{"level":50,"time":1,"msg":"failed","err":{"type":"Error","message":"m","stack":"Error: m\\n    at f"}}',
  );
  const lines = text.trimEnd().split("\n");
  t.true(lines.length > 1, text);
  for (const line of lines) t.true(line.startsWith("n    | "), line);
});

function split(parts: readonly string[]): string[] {
  const lines: string[] = [];
  const splitter = splitLines((line) => lines.push(line));
  for (const part of parts) splitter.push(part);
  splitter.end();
  return lines;
}

test("lines come out without their ends, an empty one too, and a last one without an end", (t) => {
  t.deepEqual(split(["a\n\nb\r\nc"]), ["a", "", "b", "c"]);
  t.deepEqual(split(["a\n"]), ["a"]);
  t.deepEqual(split([]), []);
  t.deepEqual(split(['"a\u2028b"\n']), ['"a\u2028b"']);
  t.deepEqual(split(["a\r", "\nb"]), ["a", "b"]);
});

test("how the text is cut into parts does not matter", async (t) => {
  const text = fc.array(fc.constantFrom("a", "b", "\n", "ü"), { maxLength: 60 }).map((all) => all.join(""));
  await fc.assert(
    fc.property(text, fc.array(fc.nat(60)), (whole, cuts) => {
      const at = [0, ...cuts.sort((a, b) => a - b), whole.length];
      t.deepEqual(split(at.map((from, i) => whole.slice(from, at[i + 1] ?? from))), split([whole]));
    }),
  );
});

test("a child without line ends does not fill our memory: what is too long is given at once", (t) => {
  const lines: string[] = [];
  const splitter = splitLines((line) => lines.push(line));
  splitter.push("x".repeat(3 * lineMax + 1));
  t.is(lines.length, 3);
});

test("nothing is given before a line ends, and an end is given once", (t) => {
  const lines: string[] = [];
  const splitter = splitLines((line) => lines.push(line));
  splitter.push("abc");
  t.deepEqual(lines, []);
  splitter.end();
  splitter.end();
  t.deepEqual(lines, ["abc"]);
});

for (const parts of [1, 7]) {
  test(`a longer line than the most is cut, in ${parts} parts`, (t) => {
    const length = Math.ceil((2 * lineMax + 5) / parts);
    const lines = split([...Array.from({ length: parts }, () => "x".repeat(length)), "\ny\n"]);
    t.is(lines.at(-1), "y");
    t.is(lines.slice(0, -1).join(""), "x".repeat(length * parts));
    t.deepEqual(
      lines.slice(0, 2).map((line) => line.length),
      [lineMax, lineMax],
    );
  });
}

test("a longer line that comes with its end is cut all the same", (t) => {
  const lines = split([`${"x".repeat(lineMax + 1)}\ny\n`, `${"z".repeat(lineMax)}\n`]);
  t.deepEqual(
    lines.map((line) => line.length),
    [lineMax, 1, 1, lineMax],
  );
});

test("a log goes on where it ended, and moves to a second file at its limit", (t) => {
  const path = join(temporaryFolder(t), "node.log");
  const none = () => t.fail();
  const first = openNodeLog(path, none, 30);
  first.write("the first line");
  first.close();
  const second = openNodeLog(path, none, 30);
  second.write("the second line");
  second.write("more");
  second.close();
  t.is(readFileSync(`${path}.1`, "utf8"), "the first line\n");
  t.is(readFileSync(path, "utf8"), "the second line\nmore\n");
  t.is(statSync(path).mode & 0o077, 0);
});

test("a disk that takes nothing is reported once", (t) => {
  const failures: unknown[] = [];
  const log = openNodeLog(join(temporaryFolder(t), "no", "such", "folder"), (error) => failures.push(error));
  log.write("one");
  log.write("two");
  log.close();
  t.is(failures.length, 1);
});

const backOff = { firstMs: 10, maxMs: 70, recoveredMs: 1000 };

test("each wait is twice the one before, up to the most", (t) => {
  const waits: number[] = [];
  for (let last = 0; waits.length < 5; waits.push(last)) last = nextWaitMs(backOff, last, 0);
  t.deepEqual(waits, [10, 20, 40, 70, 70]);
});

test("a process that lived long enough starts from the first wait again, one that lived a moment less does not", (t) => {
  t.is(nextWaitMs(backOff, 70, 1000), 10);
  t.is(nextWaitMs(backOff, 70, 999), 70);
  t.is(nextWaitMs(backOff, 20, 999), 40);
});

test("by default: 1 s, 30 s at most, recovered after a minute", (t) => {
  t.is(nextWaitMs(backOffDefault, 0, 0), 1000);
  t.is(nextWaitMs(backOffDefault, 16_000, 59_999), 30_000);
  t.is(nextWaitMs(backOffDefault, 30_000, 60_000), 1000);
});
