/** Planted faults that leave the log intact: the audit after a benchmark's fault must still fail the run. */
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { writeMutatedActors } from "../loading/bundle.ts";
import { benchFolders, runBenchHere } from "./bench-process.ts";
import { importing } from "./cluster-processes.ts";

/** Floods an application, and returns all that the benchmark prints. Delayed links keep the flood from using all processors. */
async function failedFlood(t: ExecutionContext, application: string, flags: string): Promise<string> {
  const folders = benchFolders(t);
  const file = (name: string, source: string): string => {
    writeFileSync(join(dirname(folders.out), name), source);
    return join(dirname(folders.out), name);
  };
  const { code, stdout, stderr } = await runBenchHere(folders, [
    ...`flood --quick --keys 4 --open 64 --delay 10 ${flags}`.split(" "),
    ...["--application", file("application.mjs", application), "--out", folders.out],
    ...["--workload", file("add.mjs", 'export const next = () => "add";')],
  ]);
  t.is(code, 1, stdout + stderr);
  return stdout + stderr;
}

test.serial("an application that stores the time gives each node another state", async (t) => {
  const clock = `export function create(snapshot) {
    let last = snapshot ? new TextDecoder().decode(snapshot) : "";
    return {
      apply: () => ((last = String(performance.now())), { ok: true, text: "stored" }),
      query: () => ({ ok: true, text: last }),
      snapshot: () => new TextEncoder().encode(last),
    };
  }`;
  t.regex(
    await failedFlood(t, clock, "--fault equivocate --warm-up 0"),
    /DIFFERENT STATES at index \d+: node\d \w{8}, node\d /,
  );
});

test.serial("an application that ignores its snapshot fails a restart, and no deleted folder is named", async (t) => {
  const forgetful = `export function create() {
    let count = 0;
    return {
      apply: () => (count++, { ok: true, text: "added" }),
      query: () => ({ ok: true, text: String(count) }),
      snapshot: () => new TextEncoder().encode(String(count)),
    };
  }`;
  const printed = await failedFlood(t, forgetful, "--fault restart --warm-up 2 --set consensus.checkpointEntries=100");
  t.regex(printed, /differs from the one that validators agree on|DIFFERENT STATES/);
  t.notRegex(printed, /kept in|next start/);
});

test.serial("nodes that all run each transfer twice agree, but on a wrong balance", async (t) => {
  const find = "addResult(client.results, request, tagAt(";
  const again =
    "if (Buffer.from(payloadAt(entries, row)).includes('transfer(')) state.io.machine.apply(payloadAt(entries, row), id, index);";
  const twice = {
    name: "each-transfer-twice",
    breaks: "exactly once",
    file: "actors/applier/apply-segment.ts",
    find,
    replace: again + find,
  };
  const { NODE_OPTIONS = "" } = process.env;
  t.teardown(() => void Object.assign(process.env, { NODE_OPTIONS }));
  Object.assign(process.env, importing(await writeMutatedActors([twice])));
  const folders = benchFolders(t);
  const line = `recovery --quick --rate 50 --warm-up 0 --fault equivocate --out ${folders.out}`;
  const { code, stderr } = await runBenchHere(folders, line.split(" "));
  t.is(code, 1, stderr);
  const [, answered, growth] = /(\d+) transfers of 1 were answered, but Acct2 grew by (\d+)/.exec(stderr) ?? [];
  t.is(Number(growth) / Number(answered), 2, stderr);
});
