const pieces = ["+\n", ")", "'", '"\n', "{", "(\n", "let\n", "fn\n", "command c () = {\n  )\n"];

/** Modules of 100,000 characters that repeat one mistake. */
export const textsFullOfErrors: readonly string[] = pieces.map(
  (piece) => `module a\n${piece.repeat(100_000 / piece.length)}`,
);
