/** The meanings that a column of an imported file can have. */
export const roles = [
  "reference",
  "date",
  "account",
  "amount",
  "debit",
  "credit",
  "side",
  "from",
  "to",
  "memo",
  "currency",
] as const;

export type Role = (typeof roles)[number];
