/** The compiler leads a programmer to every list that a new actor has to be in. */
import { spawnSync } from "node:child_process";
import { cpSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import test from "ava";
import { temporaryFolder } from "../cluster/temporary-folder.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const folders = "actors bench client cluster config consensus hopper ledger pools sdk state-machine transport wire";

test("a seventh actor does not compile until it has a thread, partners, a host and controls", (t) => {
  const copy = temporaryFolder(t);
  for (const name of [...folders.split(" "), "deals", "package.json", "tsconfig.json"])
    cpSync(join(root, name), join(copy, name), { recursive: true });
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
  const mailbox = join(copy, "actors/mailbox.ts");
  const added = 'export type Mailbox = {\n  meter: { readonly kind: "count" };';
  writeFileSync(mailbox, readFileSync(mailbox, "utf8").replace("export type Mailbox = {", added));
  const lists = ["layout", "actor-thread", "crew"].map((name) => `cluster/threads/${name}.ts`);
  lists.push("bench/testbed/thread-times.ts");
  const project = { extends: "./tsconfig.json", files: lists, include: ["pools/*.d.ts"] };
  writeFileSync(join(copy, "lists.json"), JSON.stringify(project));
  const { stdout } = spawnSync(join(root, "node_modules/.bin/tsc"), ["-p", "lists.json"], {
    cwd: copy,
    encoding: "utf8",
  });
  const missing = stdout.split("\n").filter((line) => line.includes("Property 'meter' is missing"));
  t.deepEqual(missing.map((line) => line.split("(")[0]).sort(), lists.sort(), stdout);
});
