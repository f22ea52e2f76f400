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
  "counterpart",
  "memo",
  "currency",
] as const;

export type Role = (typeof roles)[number];

/** These can come from several columns, whose cells are joined by this text. */
export const separators: Readonly<Partial<Record<Role, string>>> = { reference: "-", account: ":", memo: "; " };
