/** `juno up` in a real terminal that has too few lines for its nodes. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { runJunoHere } from "../cli/juno-here.ts";
import { temporaryFolder } from "../cli/juno-process.ts";
import { junoEntry } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { findProgram } from "../find-program.ts";

const hasTmux = findProgram("tmux") !== undefined;
const inTmux = hasTmux ? test : test.skip;
const skipped = hasTmux ? "" : " (skipped: tmux is not installed)";

inTmux(
  `80 by 24 shows that the cluster is ready, who leads, and that its last nodes have failed${skipped}`,
  async (t) => {
    const { path, remove } = temporaryFolder();
    const dir = join(path, "cluster");
    const tmux = (...args: string[]): string =>
      execFileSync("tmux", ["-f", "/dev/null", "-S", join(path, "tmux"), ...args], { encoding: "utf8" });
    const screenWith = (pattern: RegExp): Promise<string> =>
      eventually(String(pattern), async () => pattern.exec(tmux("capture-pane", "-p"))?.input);
    t.teardown(() => runJunoHere(["down", "--dir", dir]).then(remove));
    const up = ["up", "-n", "16", "--processes", "2", "--base-port", "0", "--dir", dir];
    tmux("new-session", "-d", "-x", "80", "-y", "24", process.execPath, junoEntry, ...up);

    const ready = await screenWith(
      /16 of 16 nodes answer, leader .*\n.*\nThe cluster is ready\. Ctrl-C stops all nodes/,
    );
    t.regex(ready, /^node\d+ +leader/m);
    t.regex(ready, /^\.\.\. and \d+ .*\nCPU and MEMORY are those of shared processes/m);
    t.true((await fetch(new URL("/livez", /In a browser: (\S+)/.exec(ready)?.[1]))).ok);

    // The launcher does not restart a process that stops in order.
    process.kill(Number(readFileSync(join(dir, "node15", "data", "node.pid"), "utf8")), "SIGTERM");
    const stopped = await screenWith(/node15 +down.*NO QUORUM: 8 of 16.*8 of 16 nodes answer/s);
    t.regex(stopped, /In a browser: .*, 0 commands\/s\nCtrl-C stops all nodes/s);
  },
);
