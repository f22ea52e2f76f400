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
  /** How that file marks money that comes into the account. */
  readonly moneyIn?: "positive" | "negative" | "debit" | "credit";
  /** The meaning of a minus in a row whose columns already give the direction. */
  readonly minus?: "ignore" | "reverse";
  /** The clearing account that balances the parts of an entry that is too large for one posting. */
  readonly split?: string;
  readonly allowRepeats?: boolean;
};
