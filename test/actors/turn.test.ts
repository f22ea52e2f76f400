import { spawnSync } from "node:child_process";
import test from "ava";
import { runAtEnd, runSlow, runSoon } from "../../transport/turn.ts";

const oneTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test("jobs run in order with the jobs they add, then the final ones, all within one turn", async (t) => {
  const done: string[] = [];
  runAtEnd(() => {
    done.push("end");
    runSoon(() => done.push("asked at the end"));
  });
  runSoon(() => {
    done.push("first");
    runSoon(() => done.push("asked by the first"));
  });
  runAtEnd(() => done.push("end of the end"));
  runSoon(() => done.push("second"));
  t.deepEqual(done, [], "none inside the call that asks");
  await oneTurn();
  t.deepEqual(done, ["first", "second", "asked by the first", "end", "asked at the end", "end of the end"]);
});

test("slow jobs run after all others, one in each turn", async (t) => {
  const done: string[] = [];
  for (const name of ["first", "second"]) {
    runSlow(() => {
      done.push(`${name} slow one`);
      runSoon(() => done.push(`asked by the ${name}`));
    });
  }
  runAtEnd(() => done.push("end"));
  runSoon(() => done.push("soon"));
  await oneTurn();
  t.deepEqual(done.splice(0), ["soon", "end", "first slow one", "asked by the first"]);
  await oneTurn();
  t.deepEqual(done, ["second slow one", "asked by the second"]);
});

test("a job that throws does not stop the others", (t) => {
  // In a separate process, since the test runner would report the error as a failure.
  const turn = new URL("../../transport/turn.ts", import.meta.url);
  const script = `
    import { runAtEnd, runSlow, runSoon } from ${JSON.stringify(turn.href)};
    process.on("uncaughtException", ({ message }) => console.log(message));
    runSoon(() => { throw new Error("thrown"); });
    runAtEnd(() => console.log("end"));
    runSoon(() => console.log("next"));`;
  const { stdout } = spawnSync(process.execPath, ["--input-type=module", "--eval", script], { encoding: "utf8" });
  t.deepEqual(stdout.trimEnd().split("\n"), ["thrown", "next", "end"]);
});
