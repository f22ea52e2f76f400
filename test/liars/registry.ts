/** Every row of the liars' table, in the order of their ids. */

import type { Row } from "./behaviour.ts";
import { beyond } from "./rows/beyond.ts";
import { changes } from "./rows/changes.ts";
import { changingVoters } from "./rows/changing-voters.ts";
import { clients } from "./rows/clients.ts";
import { entrances } from "./rows/entrances.ts";
import { forgers } from "./rows/forgers.ts";
import { hiddenDelays } from "./rows/hidden-delays.ts";
import { leaders } from "./rows/leaders.ts";
import { memory } from "./rows/memory.ts";
import { slowLeaders } from "./rows/slow-leaders.ts";
import { twoFacedRows } from "./rows/two-faced.ts";
import { voters } from "./rows/voters.ts";
import { waiting } from "./rows/waiting.ts";
import { withheldCertificates } from "./rows/withheld-certificates.ts";

export const rows: readonly Row[] = [
  ...leaders,
  ...slowLeaders,
  ...hiddenDelays,
  ...withheldCertificates,
  ...voters,
  ...twoFacedRows,
  ...forgers,
  ...clients,
  ...memory,
  ...entrances,
  ...beyond,
  ...changes,
  ...changingVoters,
  ...waiting,
].toSorted((a, b) => (placeOf(a.id) < placeOf(b.id) ? -1 : 1));

/** Ids that another row covers. */
export const sameAs: Readonly<Record<string, string>> = {
  A2: "B13 and B14",
  A4: "B01 and B01q, at n = 4, 5, 7, 10",
  A8: "B12",
  A13: "B23",
};

/** B before A, then by number. */
function placeOf(id: string): string {
  return `${id.startsWith("B") ? 0 : 1} ${id.slice(1).padStart(4, "0")} ${id}`;
}
