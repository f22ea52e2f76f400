/**
 * Each Node that is here, with flags by which V8 runs code in another tier: the same hashes, the same gas, the same ends of deep
 * calls. A tier whose flags a Node does not know is skipped, saying so.
 */
import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import test from "ava";
import { tooOldNode } from "../../../client/node-version.ts";
import { cases } from "../../search-size.ts";
import { otherNodes, runPlain, writePlainJavaScript } from "./plain-javascript.ts";

/** Each row is one way to run code; of the flags of a row, the first is used that this version of V8 knows. */
const tiers: readonly (readonly string[])[] = [
  // Interpreted code uses the most stack. This is 0.75 of what Node gives its first thread; other threads have 4 MiB.
  ["--jitless --stack-size=740"],
  ["--stress-maglev"],
  ["--stress-opt", "--invocation-count-for-turbofan=5", "--interrupt-budget=500"],
];
const commands = String(cases(1000));
const scripts = [
  ["agree", "compiled", commands],
  ["agree", "reference", commands],
  ["corpus", "compiled"],
  ["deep-calls"],
] as const;
/** Node 20 has all that is asked of an older one; what comes before it has not. */
const oldestMajor = 20;

const folder = writePlainJavaScript();
test.after.always(() => rmSync(folder, { recursive: true }));

type How = { readonly node: string; readonly flags: readonly string[] };

/** The output of each script. */
async function printed(how: How): Promise<readonly string[]> {
  const runs = scripts.map(([script, ...args]) => runPlain(folder, args, { ...how, script }));
  return (await Promise.all(runs)).map(({ stdout }) => stdout);
}

function flagsOf(node: string): ReadonlySet<string> {
  const listed = execFileSync(node, ["--v8-options"], { encoding: "utf8", maxBuffer: 1 << 24 });
  return new Set(Array.from(listed.matchAll(/^\s+(--[\w-]+) \(/gm), ([, flag = ""]) => flag));
}

const here = { node: process.execPath, version: process.version };
const nodes = [here, ...otherNodes().filter(({ version }) => Number(version.slice(1).split(".")[0]) >= oldestMajor)];
let first: Promise<readonly string[]> | undefined;
const wanted = (): Promise<readonly string[]> => {
  first ??= printed({ node: here.node, flags: [] });
  return first;
};

test.serial("what is compared says something", async (t) => {
  const [agree = "", reference, corpus = "", deep = ""] = await wanted();
  const [, done, total] =
    /^state [0-9a-f]{64} outcomes [0-9a-f]{64} done (\d{3,}) of (\d+) gas \d{6,}\n$/.exec(agree) ?? [];
  t.is(total, commands, agree);
  t.true(Number(done) < Number(total), "some commands fail");
  t.is(reference, agree);
  t.not((await runPlain(folder, ["compiled", commands, "2"])).stdout, agree, "another seed gives another state");
  t.true(corpus.split("\n").filter((line) => /^module std\/\w+ [0-9a-f]{64}$/.test(line)).length >= 11);
  t.regex(corpus, /^test .*: ok, rows [0-9a-f]{16}, gas \d{4}$/m);
  t.regex(corpus, /^refused rejected\/drop_let [0-9a-f]{16}$/m);
  t.regex(corpus, /^bound 499 either: [0-9a-f]{64}$/m);
  t.regex(corpus, /^bound 500 either: [0-9a-f]{16}$/m);
  t.notRegex(corpus, /^test (?!.*: ok, )/m);
  t.regex(deep, /^10000 DepthExceeded \d+$/m);
});

for (const { node, version } of nodes) {
  const known = flagsOf(node);
  if (node !== here.node) {
    test.serial(`Node ${version} comes to the same`, async (t) => {
      t.deepEqual(await printed({ node, flags: [] }), await wanted());
    });
  }
  // Other versions show that results depend on no version. Those that can run a node also have to fit its stack.
  const otherTiers = tooOldNode(version.slice(1)) === undefined ? tiers.slice(0, 1) : [];
  for (const tier of node === here.node ? tiers : otherTiers) {
    const given = tier
      .map((flag) => flag.split(" "))
      .find((flag) => flag.every((one) => known.has(one.replace(/=.*/, ""))));
    if (given === undefined) {
      test.skip(`Node ${version} ${tier.join(" or ")}: its V8 knows none of these flags`, (t) => t.fail());
      continue;
    }
    test.serial(`Node ${version} ${given.join(" ")} comes to the same`, async (t) => {
      t.deepEqual(await printed({ node, flags: given }), await wanted());
    });
  }
}
if (nodes.length === 1) test.skip("another major version of Node: there is none on PATH", (t) => t.fail());
