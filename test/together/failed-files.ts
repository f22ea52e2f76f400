/** Which test files have failed. ava names only the failed tests, and takes a group (groups.ts) for one file. */
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { currentFile, journal } from "./progress.ts";

/** The messages with which a test's process tells ava of a failure, apart from unhandled rejections. */
const failureTypes: readonly string[] = [
  "test-failed",
  "hook-failed",
  "uncaught-exception",
  "internal-error",
  "process-exit",
];

type Message = { readonly ava?: { readonly type: string; readonly title?: string } };

const listNextTo = (path: string): string => `${path}.failed`;

/** ava may send a message late, when a group has gone on to its next file. So the test's title comes first. */
function fileOf(title = ""): string {
  return /^(\S+\.test\.ts) › /.exec(title)?.[1] ?? currentFile();
}

/** Runs in each of ava's processes. A hook cannot do this: it sees no failure outside a test, and none of another hook. */
export function recordFailures(): void {
  if (journal === undefined || process.send === undefined) return;
  const list = listNextTo(journal);
  // ava reports unhandled rejections only after a group's last file.
  const rejected = new Map<Promise<unknown>, string>();
  process.on("unhandledRejection", (_, promise) => rejected.set(promise, currentFile()));
  process.on("rejectionHandled", (promise) => rejected.delete(promise));
  let hasRecorded = false;
  const record = (files: Iterable<string>): void => {
    hasRecorded = true;
    for (const file of files) appendFileSync(list, `${file}\n`);
  };
  process.send = new Proxy(process.send, {
    apply: (send, self, args: [Message]) => {
      const { ava } = args[0];
      if (ava?.type === "unhandled-rejection") record(rejected.values());
      else if (ava !== undefined && failureTypes.includes(ava.type)) record([fileOf(ava.title)]);
      return Reflect.apply(send, self, args);
    },
  });
  process.once("exit", (code) => code === 0 || hasRecorded || record([currentFile()]));
}

export function readFailures(path: string): string[] {
  return existsSync(listNextTo(path)) ? readFileSync(listNextTo(path), "utf8").split("\n").filter(Boolean) : [];
}
