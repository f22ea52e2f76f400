/** The short form of long-walk.ts. */
import test from "ava";
import { type Step, walk } from "./walk.ts";

test("with TLS and three admins, keys and nodes are replaced while payments go on", async (t) => {
  t.timeout(600_000);
  const steps: Step[] = [
    { task: "rotate node", down: "node" },
    { task: "rotate admin", down: "nobody" },
    { task: "rotate gateway", down: "nobody" },
    { task: "replace", down: "node" },
  ];
  t.true((await walk(1, { nodes: 4, tls: true, admins: 3 }, steps, t.log)) > steps.length);
});
