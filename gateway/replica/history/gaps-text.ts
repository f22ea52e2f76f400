/** How a gateway names the gaps in its history: in its log, in `/readyz`, and in a file for `juno status`. */
import { join } from "node:path";
import { type Span, spansText } from "../../../cluster/replica/spans.ts";

export function gapsFileIn(data: string): string {
  return join(data, "history", "gaps");
}

export function gapsText(gaps: readonly Span[]): string | undefined {
  if (gaps.length === 0) return undefined;
  return `lacks ${spansText(gaps)}: start a node that has them, or add archives or backups with juno gateway import`;
}
