/**
 * The costs of rules 1 (rules.ts) in gas: whole numbers, about 5 ns each on the machine where they were measured. The table's hash is part
 * of every state, which reveals a node with another table (docs/decisions/0016). This table never changes: new costs are a new table, for
 * new rules. Sizes are bytes of the canonical form; limbs are 64 bits of |x|.
 */
export const costTable = {
  /** For a literal, a variable, a field or a `let`. */
  simple: 1,
  branch: 2,
  /** For each value that the patterns of a match test or bind, beyond the first eight. */
  pattern: 1,
  construct: 2,
  constructField: 1,
  closure: 3,
  capture: 1,
  call: 5,
  apply: 8,
  argument: 1,
  /** For each round of a loop, and for each item of a new list. */
  round: 2,
  item: 1,
  /** For the items that `..rest` copies. */
  restItemsPerGas: 4,
  add: 2,
  multiply: 2,
  divide: 4,
  gcd: 8,
  /** For each limb after the first, in addition to the square. */
  gcdLimb: 120,
  rationalWhole: 4,
  rational: 3,
  text: 2,
  textBytesPerGas: 16,
  /** In addition to the above, for UTF-8 bytes of texts that are not ASCII, when a function visits each letter. */
  letterBytesPerGas: 2,
  get: 40,
  getBytesPerGas: 16,
  write: 80,
  /** Also for the keys of rows that are read, since they are encoded. */
  writeBytesPerGas: 2,
  emit: 20,
  module: 100,
  signer: 10,
  sha256: 100,
  sha256BytesPerGas: 2,
  compare: 1,
  compareBytesPerGas: 4,
  moves: 20,
  /** For each row that the command has changed, and each `moves` or expectation that it is compared with. */
  movesRow: 8,
} as const;

export type CostTable = { readonly [name in keyof typeof costTable]: number };

export type Limits = {
  readonly gas: number;
  readonly callDepth: number;
  /** Nested expressions, over all active calls. With this limit both evaluators use at most 0.75 of Node's 984 KiB of stack. */
  readonly nesting: number;
  readonly valueBytes: number;
  /** Nested parts of a value that is stored, emitted, compared or returned. */
  readonly valueNesting: number;
  readonly integerBits: number;
  readonly diffEntries: number;
};

/** Limits for every command, the same on all nodes. */
export const limits: Limits = {
  gas: 10_000_000,
  callDepth: 512,
  nesting: 1536,
  valueBytes: 1024 * 1024,
  valueNesting: 256,
  integerBits: 65_536,
  diffEntries: 4096,
};

/** Limits and surcharges that differ between rules, for the work and the memory that the costs above do not pay for. */
export type Bounds = {
  /** Nested parts of a map's key, including the keys of maps inside it. */
  readonly keyNesting: number;
  /** Different keys that a command looks up in tables. */
  readonly usedRows: number;
  /**
   * The weight that a command may read from tables, write, emit and compare at the costs above, and the gas for each further byte. Those
   * costs fit texts and coins; a value may also have a part for each byte.
   */
  readonly visitedBytes: number;
  readonly visitedByteGas: number;
  /** For Euclid's steps on numbers beyond 16 bits, and three times as much beyond 53. */
  readonly euclidGas: number;
  /** The weight of the keys and values that a command leaves in tables, each row counted once. */
  readonly writtenBytes: number;
};

/** Rules 1 and 2. Versions 0.1 and 0.2 ran out of stack with keys of this depth, so no ledger has an outcome beyond it. */
export const looseBounds: Bounds = {
  keyNesting: 30_000,
  usedRows: Number.POSITIVE_INFINITY,
  visitedBytes: Number.POSITIVE_INFINITY,
  visitedByteGas: 0,
  euclidGas: 0,
  writtenBytes: Number.POSITIVE_INFINITY,
};

/** From rules 3 on. A command can write a value of the largest size, or a full diff with 512 bytes in each row. */
export const tightBounds: Bounds = {
  keyNesting: limits.valueNesting,
  usedRows: 8 * limits.diffEntries,
  visitedBytes: limits.valueBytes,
  visitedByteGas: 4,
  euclidGas: 40,
  writtenBytes: 2 * limits.valueBytes,
};

/** From rules 5 on. Euclid's steps took five times their price. */
export const correctedBounds: Bounds = { ...tightBounds, euclidGas: 80 };

/** From rules 5 on, for work that took ten times its price or more. They leave the gas of a payment as it was. */
export const surcharges = {
  /** For each part of a value beyond `freeParts`. A part may weigh one byte, and takes as long as a hundred bytes of a text. */
  part: 8,
  freeParts: 32,
  /** Keys, rows and events of up to this weight are not searched for parts, which would slow every command. */
  smallBytes: 192,
  /** For each `moves` of a command beyond `freeMoves`, and for each table that it covers. All are kept until the command ends. */
  laterMoves: 60,
  laterMovesTable: 2,
  freeMoves: 4,
  /** For `self`, which was free. */
  self: 2,
} as const;

/** From rules 6 on, for work on large values. */
export const sizeCharges = {
  /** A number in an outcome costs the square of its limbs, divided by this: printing its digits takes quadratic time. */
  squaredLimbsPerGas: 8,
  /** The first use of a row may have to decode it. Beyond this weight, that costs as much as writing. */
  freeRowBytes: 4096,
  /** The result of a query is free up to this weight, and beyond it costs as much as that of a command. */
  freeAnswerBytes: 1024,
} as const;
