/** The flags that say how a file is read. */
import type { DecimalMark } from "./amounts.ts";
import type { DateOrder } from "./dates.ts";
import type { Role } from "./roles.ts";

export type FileOptions = {
  readonly encoding?: string;
  readonly dates?: DateOrder;
  readonly decimal?: DecimalMark;
  /** Titles or numbers of columns. */
  readonly column?: readonly Partial<Record<Role, string>>[];
  readonly ignore?: readonly string[];
  readonly titlesLine?: number;
  readonly deriveReferences?: boolean;
  readonly prefix?: string;
  readonly keepReferences?: boolean;
  /** The one account that the file is about, and the other side of its rows. */
  readonly account?: string;
  readonly counterpart?: string;
  /** How that file marks money that comes in: positive, negative, debit, credit, or values of its sides with commas between. */
  readonly moneyIn?: string;
  /** The values of its sides that mark money that leaves. */
  readonly moneyOut?: string;
  /** The meaning of a minus in a row whose columns already give the direction. */
  readonly minus?: "ignore" | "reverse";
  /** The clearing account that balances the parts of an entry that is too large for one posting. */
  readonly split?: string;
  readonly allowRepeats?: boolean;
  /** Not a flag. An undo skips the questions that protect an import, since the book shows how the file was read. */
  readonly isUndo?: boolean;
};

/** A flag of `more` replaces the same flag of `options`, and a column replaces those with the same meaning. */
export function withFlags(options: FileOptions, more: FileOptions): FileOptions {
  const { column: added = [] } = more;
  const replaced = added.flatMap(Object.keys).flatMap((role) => (role === "debit" ? [role, "amount"] : [role]));
  const kept = options.column?.filter((choice) => !Object.keys(choice).some((role) => replaced.includes(role))) ?? [];
  return { ...options, ...more, column: [...kept, ...added] };
}
