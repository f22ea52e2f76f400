/**
 * Loaded into a node before its own code (by `importing`): ends the process by SIGKILL at a named step of the way to the next
 * configuration. It watches what the node's threads do with Node's own modules, so the node runs the code that it always runs.
 *
 * The steps are named in actors/configured.ts: a mail or a write that goes from one actor to the next. The threads need the layout `spread`.
 * The step is in the file that DIE_AT names; the file is removed when the step is reached, so that the next start gets further.
 */
import { readFileSync, rmSync } from "node:fs";
import { Socket } from "node:net";
import { type SQLInputValue, StatementSync } from "node:sqlite";
import { MessagePort, threadName } from "node:worker_threads";

const actor = threadName?.split("/").at(-1) ?? "";
const file = process.env.DIE_AT ?? "";

function reach(step: string): void {
  let wanted = "";
  try {
    wanted = readFileSync(file, "utf8");
  } catch {
    return;
  }
  if (wanted !== step) return;
  rmSync(file);
  process.kill(process.pid, "SIGKILL");
  // The signal ends other threads first.
  for (;;);
}

/** How often this actor has sent `configured` for the newest change. */
let told = { index: 0, times: 0 };
let isWaiting = false;

const post = MessagePort.prototype.postMessage;
MessagePort.prototype.postMessage = function (this: MessagePort, message: unknown, ...rest: never[]): void {
  const mails = typeof message === "object" && message !== null && "mails" in message ? message.mails : undefined;
  for (const mail of Array.isArray(mails) ? mails : []) {
    if (mail.kind === "write" && mail.write.configured !== undefined) reach(`${actor} writes`);
    if (mail.kind !== "configured") continue;
    const { index } = mail.origin;
    told = { index, times: told.index === index ? told.times + 1 : 1 };
    reach(`${actor} tells ${told.times}`);
    isWaiting = actor === "sender";
  }
  post.call(this, message, ...rest);
};

let isChange = false;
const run = StatementSync.prototype.run;
StatementSync.prototype.run = function (this: StatementSync, ...values: never[]) {
  const sql = this.sourceSQL;
  if (/^INSERT.* configuration/i.test(sql)) isChange = true;
  if (sql === "COMMIT" && isChange) reach("log commits");
  const done = (run as (...values: SQLInputValue[]) => ReturnType<typeof run>).apply(this, values);
  if (sql === "COMMIT" && isChange) {
    isChange = false;
    reach("log has committed");
  }
  return done;
};

const write = Socket.prototype.write;
Socket.prototype.write = function (this: Socket, ...values: Parameters<typeof write>) {
  if (isWaiting) reach("sender speaks");
  isWaiting = false;
  return write.apply(this, values);
} as typeof write;
