/** The reasons why commands fail: a closed list, whose numbers never change. */

export const faultNumbers = {
  Fail: 1,
  OutOfGas: 2,
  DepthExceeded: 3,
  TooLarge: 4,
  DivByZero: 5,
  NotSigned: 6,
  Missing: 7,
  Exists: 8,
  MovesViolated: 9,
  ExpectViolated: 10,
  Expired: 11,
  BadArgument: 12,
  Negative: 13,
  Unsafe: 14,
} as const;

export type FaultKind = keyof typeof faultNumbers;

/** Ends a command. Evaluators throw it, and only the machine catches it. `fault` is the kind, or the program's own name for a `Fail`. */
export class Fault extends Error {
  readonly kind: FaultKind;
  readonly fault: string;
  /** The function and the position in its module's source. Filled in while the error propagates. */
  place: { readonly start: number; readonly end: number } | undefined;
  where: string | undefined;

  constructor(kind: FaultKind, fault: string = kind) {
    super(fault);
    this.kind = kind;
    this.fault = fault;
  }
}

/** Capturing a stack takes longer than a whole transfer, and no gas pays for it. Platforms without this setting ignore it. */
const errors: { stackTraceLimit?: number | undefined } & ErrorConstructor = Error;

export function fault(kind: FaultKind, name?: string): never {
  const limit = errors.stackTraceLimit;
  errors.stackTraceLimit = 0;
  const made = new Fault(kind, name);
  errors.stackTraceLimit = limit;
  throw made;
}
