/** The demo in tmux. journeys/readme-demo.test.ts plays its acts. */
import { execFile, execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import test from "ava";
import { eventually } from "../eventually.ts";

const demo = fileURLToPath(new URL("../../scripts/demo.sh", import.meta.url));

const tmux = has("tmux");
const inTmux = tmux ? test : test.skip;

inTmux(`lays out the prompt and the nodes in panes${tmux ? "" : " (skipped: tmux is not installed)"}`, async (t) => {
  const running = execFile("bash", [demo, "--tmux"], {
    env: { ...process.env, JUNO_DEMO_NODES: "2" },
  });
  let session = "";
  running.stdout?.on("data", (data) => {
    session += data;
  });
  const ended = new Promise<number | null>((resolve) => running.once("exit", resolve));
  const name = await eventually("the session", async () => (session.includes("\n") ? session.trim() : undefined));
  const pane = (number: number): string =>
    execFileSync("tmux", ["capture-pane", "-p", "-J", "-t", `${name}:0.${number}`], { encoding: "utf8" });
  t.is(execFileSync("tmux", ["list-panes", "-t", name], { encoding: "utf8" }).trim().split("\n").length, 3);
  await eventually("the prompt", async () => (pane(0).includes("hopper>>") ? true : undefined));
  execFileSync("tmux", ["send-keys", "-t", `${name}:0.0`, "CreateAccount Acct1", "Enter"]);
  await eventually("the answer", async () => (pane(0).includes('Created Account: "Acct1"') ? true : undefined));
  // Ctrl-C drops a half-typed line, and the prompt stays.
  execFileSync("tmux", ["send-keys", "-t", `${name}:0.0`, "CreateAcc", "C-c", "?", "Enter"]);
  await eventually("the help", async () => (pane(0).includes("Commands of the ledger:") ? true : undefined));
  execFileSync("tmux", ["send-keys", "-t", `${name}:0.0`, "C-d"]);
  t.is(await ended, 0);
});

function has(command: string): boolean {
  try {
    execFileSync("which", [command], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}
