/** The text of README.md, generated from the rows; a test compares the two. */
import { faultyMax } from "../../wire/quorum.ts";
import type { Row } from "./behaviour.ts";
import { rows, sameAs } from "./registry.ts";
import { schedulesOf } from "./run-row.ts";

const head = `# Liars

<!-- Written by \`node test/liars/write-table.ts\`. -->

Byzantine members in the tests, and what has to be observed of each, besides every invariant of the [simulator](../sim/README.md).

    npm run liars                                all rows, under more seeds than the tests
    npm run twins -- --all                       every small scenario of Twins
    npm run twins -- --scenarios 5000 --seed 1   larger ones, drawn at random

A row on the simulator runs for clusters of several sizes, on a calm network and on one that loses, duplicates and reorders. \`npx ava test/liars/liars.test.ts\`
runs four nodes on the first, as the gate does.
Its long form (\`JUNO_SEARCH=1\`), which runs at night, has four and seven nodes on both networks, and \`npm run liars\` runs every size on both. Liars have only their own keys, and there are at most f of them. The other nodes run the real actors. A row also fails if its lie was not told.

**Twins** are two copies of a node with one key, in partitions and under leaders that a scenario names ([twins](twins)). Four nodes over
three terms make 147,456 scenarios. Each must stay safe, and commit again once the partitions end.

| id | behaviour | must be observed | how | schedules | observed |
|---|---|---|---|---|---|
`;

export function liarsPage(): string {
  const lines = rows.map((row) => {
    return `| ${[row.id, row.name, row.mustObserve, ...runOf(row)].map((text) => text.replaceAll("|", "\\|")).join(" | ")} |`;
  });
  const same = Object.entries(sameAs).map(([id, as]) => `- ${id} is ${as}.`);
  return `${head}${lines.join("\n")}\n\nUnder other ids:\n\n${same.join("\n")}\n`;
}

/** The last three columns: how the row runs, its schedules in the short form, and whether everything was observed. */
function runOf(row: Row): [string, string, string] {
  if (row.how === "waits") return ["not yet", "0", `no: ${row.why}`];
  if (row.how !== "simulator") {
    if (row.how === "loopback") return ["loopback: a real listener and receiver", "1", "yes"];
    return [row.id === "B52" ? "simulator, beyond f" : "a real store", "1", "yes"];
  }
  const most = Math.max(...row.nodes.map((nodes) => row.liars?.(faultyMax(nodes)) ?? 1));
  const liars = most === 1 ? "one liar" : `up to ${most} liars`;
  const sizes = `n = ${row.nodes.join(", ")}`;
  return [`simulator, ${sizes}, ${liars}`, String(schedulesOf(row)), "yes, in every run"];
}
