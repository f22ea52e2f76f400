/** A thread that runs an application prints straight to the output of its process. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import test from "ava";

test("a thread still prints after time limits have ended it in the middle of a line", async (t) => {
  const thread = `
    import { printDirectly } from "${new URL("../../cluster/direct-output.ts", import.meta.url)}";
    import { withTimeLimit } from "${new URL("../../cluster/replica/time-limit.ts", import.meta.url)}";
    printDirectly();
    for (let query = 0; query < 10; query++)
      try {
        withTimeLimit(10, () => { for (;;) console.log(""); });
      } catch {}
    console.log("afterwards");
    process.stderr.write("6869", "hex", () => process.stderr.write(Buffer.from("!")));`;
  const program = "new worker_threads.Worker(new URL(process.argv[1]))";
  const args = ["-e", program, `data:text/javascript,${encodeURIComponent(thread)}`];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { maxBuffer: Infinity });
  t.is(stdout.trim(), "afterwards");
  t.regex(stderr, /hi!/);
});
