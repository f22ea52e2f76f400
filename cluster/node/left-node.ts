/**
 * A node that has left the others, because its state differed twice. It keeps its files and says why, but neither votes nor answers
 * commands. It stays up, since a supervisor would start it again and again, until a person runs `juno rejoin`.
 */
import { dirname, join } from "node:path";
import { commandLine } from "../../config/juno-command.ts";
import { type Difference, readLeft } from "../files/left-file.ts";
import { leftStatus } from "../status/idle-status.ts";
import type { NodeSetup, Note } from "../threads/boot.ts";
import type { RunningNode } from "./start-node.ts";

const lookMs = 500;
const noteMs = 60_000;

export function startLeftNode(setup: NodeSetup, left: Difference, onNote: (note: Note) => void): RunningNode {
  const { promise: failed, reject } = Promise.withResolvers<never>();
  // Without this handler a rejection that nobody awaits would crash the process.
  failed.catch(() => undefined);
  const note = (): void => onNote({ level: "warn", text: whyLeft(left, setup.keyFile), facts: left });
  const noting = setInterval(note, noteMs).unref();
  // Keeps the process running.
  const looking = setInterval(() => {
    if (readLeft(setup.dataFolder) !== undefined) return;
    stop();
    // The next process may be another version of the program.
    reject(new Error("juno rejoin was run: the next start rebuilds this node's state from the log"));
  }, lookMs);
  const stop = (): void => {
    clearInterval(noting);
    clearInterval(looking);
  };
  note();
  return {
    addresses: { peers: "", clients: "" },
    status: async () => leftStatus(setup, left),
    failed,
    stop: async () => stop(),
  };
}

function whyLeft({ index, dump }: Difference, keyFile: string): string {
  const kept = dump === "" ? "" : ` (kept in ${dump})`;
  const next = commandLine("rejoin", "--config", join(dirname(keyFile), "config.toml"));
  return (
    `this node has left the cluster: its state differed from the agreed one twice, most recently at index ${index}${kept}. ` +
    `Replace this machine or its version of Juno. Next: ${next}`
  );
}
