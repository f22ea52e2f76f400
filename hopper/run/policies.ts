/**
 * Policies say who signs for a principal. The holder of a key can change it, and an organisation grants and revokes its roles, while the
 * principal that modules store stays the same. Policies are rows of one of the machine's own tables, so they are rolled back, reported
 * in diffs and exported like all rows.
 */
import type { Span } from "./codec/byte-strings.ts";
import { afterHead, lengthAt, majorAt } from "./codec/heads.ts";
import { recentKey } from "./codec/recent-keys.ts";
import type { Row } from "./tables/row.ts";
import type { Table } from "./tables/table.ts";
import { type Bytes, type Data, principal } from "./value.ts";

/** Before rules 4: the most principals visited for one policy, ten on each of three levels. */
export const policyLooksMax = 1000;
/** From rules 4 on: the most gas for one policy and all that it leads to. It pays for as many keys as `policyLooksMax`, twice. */
export const policyGasMax = 40_000;
/** A policy may have a part for every few bytes, and each is decoded and encoded. */
export const policyBytesPerGas = 4;
/** The largest weight of a policy: some 90 keys. */
export const policyWeightMax = 4096;

/** The policy of a key or a role; undefined if a key signs for itself, or if nobody has the role. */
export function policyOf(policies: Table, who: Data): Data | undefined {
  return policyRow(policies, who)?.value as Data | undefined;
}

/** The row of that policy. */
export function policyRow(policies: Table, who: Data): Row | undefined {
  if (policies.size === 0 || (who[0] !== principal.key && who[0] !== principal.role)) return undefined;
  // Few keys have a policy, and each command asks for its signer's.
  const recent = who[0] === principal.key ? recentKey((who[1] as Bytes).bytes) : undefined;
  if (recent?.noPolicyAt === policies.rowsStamp) return undefined;
  const row = policies.row(who);
  if (row === undefined && recent !== undefined) recent.noPolicyAt = policies.rowsStamp;
  return row?.value === undefined ? undefined : row;
}

/** A policy and its weight. Without a value, it weighs at least that much. */
export type WeighedPolicy = Pick<Row, "value" | "weight">;

/**
 * The same as `policyRow`, but it may leave out a value that costs more than `gas`. Otherwise a check could decode thousands of large
 * policies for the few gas that are left for each.
 */
export function policyWithin(policies: Table, who: Data, gas: number): WeighedPolicy | undefined {
  const weightMax = (gas + 1) * policyBytesPerGas;
  const mayHaveOne = who[0] === principal.key || who[0] === principal.role;
  const packed = mayHaveOne && weightMax < policyWeightMax ? policies.packedValue(who) : undefined;
  if (packed !== undefined && weighsAtLeast(packed, weightMax)) return { value: undefined, weight: weightMax };
  return policyRow(policies, who);
}

/** For the bytes of a principal. It counts no item for more than `weight` does, and reads no further than it has to. */
function weighsAtLeast({ bytes, start, end }: Span, least: number): boolean {
  let sum = 0;
  for (let at = start; at < end && sum < least;) {
    const major = majorAt(bytes, at);
    const length = major === 2 || major === 3 ? lengthAt(bytes, at) : 0;
    // A tag (major type 6) belongs to the number that follows it.
    if (major !== 6) sum += major === 0 ? 4 : 1 + length;
    at = afterHead(bytes, at) + length;
  }
  return sum >= least;
}
