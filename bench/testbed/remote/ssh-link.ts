/**
 * One connection of the system's `ssh` to a host. It carries lines of JSON: files, and calls of host-process.ts.
 *
 * Rule  the process on the host ends, with its nodes and files, when the connection closes or stays silent
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { type Endpoint, type Remote, wrap } from "comlink";
import { tooOldNode } from "../../../client/node-version.ts";
import { unlessAborted } from "../../../pools/unless-aborted.ts";
import { moduleFile, ownRoot } from "../../data/installation.ts";
import { type Copy, copiedRoot, installationCopies } from "./copied-files.ts";
import type { HostCalls } from "./host-process.ts";
import type { HostEntry } from "./hosts-file.ts";

export type Link = AsyncDisposable & {
  /** Resolves if the host can be reached, can write its folder, and has a Node.js that is new enough. */
  readonly check: () => Promise<void>;
  readonly install: () => Promise<void>;
  /** Later calls find the files. */
  readonly copy: (copies: readonly Copy[]) => Promise<void>;
  /** Errors name the host. Rejects if the connection ends. */
  readonly call: <Result>(work: (host: Remote<HostCalls>) => Promise<Result>) => Promise<Result>;
};

const beatSeconds = 5;
/** Both ends give up after so many beats without a sign of the other. */
const silentBeats = 6;
/** Sets our lines apart from whatever a login script or a workload prints. */
const mark = "juno-bench:";

/** Runs before the host has any of our files, on any version of Node.js. */
const bootstrap = `
const fs = require("fs"), path = require("path");
const dir = path.resolve(fs.mkdtempSync(path.join(process.argv[1] || require("os").tmpdir(), "juno-bench-")));
const end = () => process.exit(), post = (data) => console.log("${mark}" + JSON.stringify(data));
process.on("exit", () => fs.rmSync(dir, { recursive: true, force: true, maxRetries: 5 }));
for (const name of ["SIGHUP", "SIGINT", "SIGTERM"]) process.on(name, end);
let silent = 0, served;
setInterval(() => ++silent > ${silentBeats} && end(), ${beatSeconds * 1000});
process.stdin.on("data", () => { silent = 0; });
require("readline").createInterface({ input: process.stdin }).on("close", end).on("line", (line) => {
  const { to, bytes, serve, call } = JSON.parse(line);
  if (to) fs.mkdirSync(path.dirname(path.join(dir, to)), { recursive: true, mode: 0o700 });
  if (to) fs.writeFileSync(path.join(dir, to), bytes, { encoding: "base64", mode: 0o600 });
  if (serve) served = import(require("url").pathToFileURL(path.join(dir, serve))).then((it) => it.serve(dir, post));
  if (call) served.then((receive) => receive(call));
});
post({ version: process.versions.node, platform: process.platform + "-" + process.arch });
`.replaceAll("\n", " ");

/** One word for the host's shell, in which a leading `~` is the home folder there. */
function quoted(text: string): string {
  if (/^~(\/|$)/.test(text)) return `"$HOME"${quoted(text.slice(1))}`;
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** Lets Comlink talk through `post`; `receive` takes the other side's messages. */
export function endpointOf(
  post: (message: unknown) => void,
): Endpoint & EventTarget & { readonly receive: (data: unknown) => void } {
  const target = new EventTarget();
  return Object.assign(target, {
    postMessage: post,
    receive: (data: unknown) => void target.dispatchEvent(new MessageEvent("message", { data })),
  });
}

export function openLink({ ssh, nodejs, folder }: HostEntry, sshConfig: string | undefined, given: AbortSignal): Link {
  const options = [
    "BatchMode=yes",
    "ConnectTimeout=30",
    `ServerAliveInterval=${beatSeconds}`,
    `ServerAliveCountMax=${silentBeats}`,
  ];
  const command = [nodejs, "-e", bootstrap, "--", folder].map(quoted).join(" ");
  const args = [
    ...(sshConfig ? ["-F", sshConfig] : []),
    ...options.flatMap((one) => ["-o", one]),
    "-T",
    "--",
    ssh,
    command,
  ];
  // In a process group of its own, so that it outlives Ctrl-C until the host has cleaned up.
  const child = spawn("ssh", args, { detached: true });
  const lost = new AbortController();
  const signal = AbortSignal.any([given, lost.signal]);
  let said = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    said = (said + text).slice(-4000);
  });
  const advice = `Check that "ssh ${ssh}" logs in without a question, and check nodejs and folder in the hosts file`;
  const closed = once(child, "close").then(
    () =>
      lost.abort(
        new Error(
          `the connection ended: ${/^\w*Error\b.*/m.exec(said)?.[0] ?? said.trim().split("\n").at(-1)}\n${advice}`,
        ),
      ),
    () => lost.abort(new Error("ssh is not installed (Debian: apt-get install openssh-client)")),
  );
  // The end of the process reports the reason.
  child.stdin.on("error", () => undefined);
  const send = (line: object): boolean => child.stdin.write(`${JSON.stringify(line)}\n`);
  const beat = setInterval(() => send({}), beatSeconds * 1000);
  const endpoint = endpointOf((call) => send({ call }));
  const greeting = Promise.withResolvers<{ readonly version: string; readonly platform: string }>();
  createInterface({ input: child.stdout }).on("line", (line) => {
    if (!line.includes(mark)) return;
    try {
      const message = JSON.parse(line.slice(line.indexOf(mark) + mark.length));
      greeting.resolve(message);
      endpoint.receive(message);
    } catch {
      lost.abort(new Error("the connection ended in the middle of an answer"));
    }
  });
  const host = wrap<HostCalls>(endpoint);
  const call: Link["call"] = (work) =>
    unlessAborted(work(host), signal).catch((error: unknown) => {
      throw new Error(`${ssh}: ${error instanceof Error ? error.message : String(error)}`);
    });
  const copy: Link["copy"] = (copies) =>
    call(async () => {
      for (const { from, to } of copies)
        if (!send({ to, bytes: readFileSync(from, "base64") }))
          await new Promise((drained) => child.stdin.once("drain", drained));
    });
  return {
    call,
    copy,
    check: async () => {
      const tooOld = tooOldNode((await call(() => greeting.promise)).version);
      if (tooOld !== undefined) throw new Error(`${ssh}: ${tooOld}. Name a newer one as nodejs in the hosts file`);
    },
    install: async () => {
      await copy(installationCopies((await greeting.promise).platform));
      send({ serve: moduleFile("bench/testbed/remote/host-process").replace(ownRoot, `${copiedRoot}/`) });
    },
    [Symbol.asyncDispose]: async () => {
      clearInterval(beat);
      child.stdin.end();
      const late = setTimeout(() => child.kill(), silentBeats * beatSeconds * 1000);
      await closed.finally(() => clearTimeout(late));
    },
  };
}
