import { type ExitCode, exitCodes } from "./exit-codes.ts";

/** Ends a verb with this message and exit code. */
export class Stop extends Error {
  readonly code: ExitCode;

  constructor(message: string, code: ExitCode = exitCodes.usage) {
    super(message);
    this.code = code;
  }
}

/** The gateway is of version 0.4, and lacks a route. */
export class OldGateway extends Stop {
  constructor() {
    super("this needs a gateway of version 0.5; upgrade it", exitCodes.failed);
  }
}
