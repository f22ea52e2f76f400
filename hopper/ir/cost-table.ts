/**
 * The costs of rules 1 (rules.ts) in gas: whole numbers, about 5 ns each on the machine where they were measured. The table's hash is part
 * of every state, which reveals a node with another table. This table never changes: new costs are a new table, for
 * new rules. Sizes are bytes of the canonical form; limbs are 64 bits of |x|.
 *
 * Prices follow processor time: `juno bench gas` measures each entry, and one far above the median is underpriced. The
 * hash does not cover how the program applies the table.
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

/** Rules 1 and 2. No stored log has an outcome for a deeper key. */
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

/** From rules 7 on, for what a command decodes: its arguments, and the rows and keys that it finds. */
export const decodingCharges = {
  /** Arguments and expectations are free up to this gas, which covers those of a payment or a posting. */
  freeInputGas: 512,
  /** For each expectation, in addition to its unit and account. */
  expectation: 40,
  /** The parts of a row or a key that are free. */
  freeRowParts: 12,
  /** A number beyond 53 bits and a function each count as so many parts. */
  longNumberParts: 3,
  functionParts: 8,
  /** The first use of a row pays one gas for so many bytes between `smallBytes` and `freeRowBytes`. */
  rowBytesPerGas: 8,
  /** A unit and an account may have so many parts together. Each further one costs a gas for each row that they are compared with. */
  freeComparedParts: 16,
  /** Up to this number of such comparisons, parts are not counted, which would slow every payment. */
  freeComparisons: 8,
} as const;

/** From rules 7 on, for printing a call's outcome: its result, its events, and the keys and both values of its changed rows. */
export const outcomeCharges = {
  /** Free are this much gas, and one for each `usedGasPerFree` that the call has used. That covers a payment or a posting. */
  freeOutcomeGas: 256,
  usedGasPerFree: 3,
  shownPart: 4,
  /** For names, texts and hex digits. Names weigh nothing, and each value repeats them. */
  shownLettersPerGas: 4,
  /** For each letter of a text that may need escapes, since it is not all printable ASCII. */
  escapedLetter: 3,
  /** An outcome cuts longer texts. */
  textLettersMax: 100_000,
  /** For each limb of a number beyond 53 bits, in addition to the square of its limbs. */
  shownLimb: 16,
} as const;
