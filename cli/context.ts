/** Passed to each verb: the process's streams, and its exit code to set. */
import type { CommandContext } from "@stricli/core";
import type { ExitCode } from "./exit-codes.ts";
import { visible } from "./print-data.ts";

export type Context = CommandContext & {
  readonly process: {
    readonly stdin: NodeJS.ReadStream;
    /** For data. */
    readonly stdout: NodeJS.WriteStream;
    /** For messages. */
    readonly stderr: NodeJS.WriteStream;
    readonly env: Readonly<NodeJS.ProcessEnv>;
    exitCode?: number | string | null;
  };
};

/** Prints the line to stderr and sets the exit code. The line may quote a stranger's text, so control codes are escaped. */
export function fail(context: Context, code: ExitCode, line: string): void {
  failInColor(context, code, line.replaceAll(/[^\P{Cc}\n\t]/gu, visible));
}

/** The same for a text with Juno's own colour codes. */
export function failInColor(context: Context, code: ExitCode, text: string): void {
  context.process.stderr.write(`${text}\n`);
  context.process.exitCode = code;
}

/** Whether the stream is a terminal with colours, and the user has not turned them off. */
export function hasColors(stream: NodeJS.WriteStream): boolean {
  return stream.isTTY === true && stream.hasColors();
}
