import { type ExitCode, exitCodes } from "./exit-codes.ts";

/** Ends a verb with this message and exit code. */
export class Stop extends Error {
  readonly code: ExitCode;

  constructor(message: string, code: ExitCode = exitCodes.usage) {
    super(message);
    this.code = code;
  }
}
