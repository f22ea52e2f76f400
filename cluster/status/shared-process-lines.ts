/** The line below the status table that says which nodes share a process. */
import { groupName } from "../ops/launch/process-groups.ts";
import type { StatusRow } from "./status-table.ts";

/** Empty if each node has a process of its own. */
export function sharedProcessLines(rows: readonly StatusRow[]): string[] {
  const sharing = rows.filter(({ status }) => status?.processNodes !== undefined);
  if (sharing.length === 0) return [];
  const groups = [...Map.groupBy(sharing, ({ status }) => status?.pid)].map(([pid, members]) => {
    const names = members.map(({ name }) => name);
    const areNeighbours = members.every((row, i) => i === 0 || rows[rows.indexOf(row) - 1] === members[i - 1]);
    return `${areNeighbours ? groupName(names) : names.join(", ")} in ${pid}`;
  });
  return [`CPU and MEMORY are those of shared processes: ${groups.join("; ")}`];
}
