/** `juno hopper run`: runs one command of a module on a fresh machine. */

import { readSource, sourceFinder } from "../../client/find-source.ts";
import { runLine } from "../../hopper/tools/run-line.ts";
import { startSession, takeWarnings } from "../../hopper/tools/session.ts";
import { showCalled } from "../../hopper/tools/show-called.ts";
import { namesIn } from "../../hopper/tools/show-effects.ts";
import { sha256 } from "../../pools/sha256.ts";
import { type Context, failInColor, hasColors } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { principalOf } from "./signers.ts";

export type HopperRunFlags = {
  /** Names, or expressions. */
  readonly as?: readonly string[];
  readonly at?: string;
  /** Lines before the command, whose effects are not shown. */
  readonly first?: readonly string[];
};

export function hopperRun(
  this: Context,
  { as: signers = [], at, first = [] }: HopperRunFlags,
  file: string,
  command: string,
  ...args: readonly string[]
): void {
  const { stdout, stderr } = this.process;
  const source = readSource(file);
  if (!source.ok) {
    failInColor(this, exitCodes.usage, source.reason);
    return;
  }
  const session = startSession({ sha256, find: sourceFinder(), color: hasColors(stderr) }, source.value);
  if ("refused" in session) {
    failInColor(this, exitCodes.failed, session.refused);
    return;
  }
  stderr.write(takeWarnings(session));
  for (const line of first) {
    const ran = runLine(session, line);
    stderr.write(takeWarnings(session));
    const why = "refused" in ran ? ran.refused : "called" in ran ? ran.called.outcome.failure?.name : undefined;
    if (why === undefined) continue;
    failInColor(this, "refused" in ran ? exitCodes.usage : exitCodes.failed, `${line}\n${why}`);
    return;
  }
  session.signers = signers.map(principalOf);
  session.time = at;
  const line = command.includes("(") && args.length === 0 ? command : `${command}(${args.join(", ")})`;
  const ran = runLine(session, line);
  stderr.write(takeWarnings(session));
  if ("refused" in ran) {
    failInColor(this, exitCodes.usage, ran.refused);
    return;
  }
  if ("defined" in ran) {
    failInColor(this, exitCodes.usage, `${line} is a definition; give a command of the module`);
    return;
  }
  const names = namesIn([source.value.text, line, ...first, ...session.signers].join("\n"), sha256);
  stdout.write(`${showCalled(session.machine, ran.type, ran.called, names)}\n`);
  if (ran.called.outcome.failure !== undefined) this.process.exitCode = exitCodes.failed;
}
