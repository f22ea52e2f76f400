import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { openClient } from "../../client/open-client.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import { moveArchives } from "../e2e/move-archives.ts";
import { eventually } from "../eventually.ts";
import { settled } from "../gateway/settled.ts";
import { junoIn } from "./programs.ts";
import { folder, read, resume, withoutIndex } from "./saved-cluster.ts";
import "../gateway/as-own-user.ts";

const patient = ["--timeout", "120"];

test.serial("an application that 0.6 upgraded continues, and is upgraded again", async (t) => {
  const dir = folder(t, "0.6/application");
  const juno = (...args: string[]) => junoIn(dir, t, 0, ...args);
  await resume(t, dir, JSON.parse(read(dir, "pages.json")));
  // Only the second version stores values in capitals.
  t.regex(
    await juno("send", "set milk fresh", "get tea", "get count", "get rice", "get milk", ...patient),
    /grün 🫖.*"99".*WHITE.*FRESH/s,
  );
  await juno("application", "upgrade", join(dir, "application.mjs"), ...patient);
  t.regex(await juno("send", "set milk sour", "get rice", "get milk", ...patient), /WHITE.*sour/s);
  await juno("rules", "6", ...patient);
  t.regex(await juno("send", "set milk hot", "get rice", "get milk", ...patient), /WHITE.*hot/s);
});

test.serial(
  "a gateway serves the volumes that 0.6 wrote, and fills their gap from that version's archives",
  async (t) => {
    const dir = folder(t, "0.6/history");
    const juno = (...args: string[]) => junoIn(dir, t, 0, ...args);
    moveArchives(join(dir, "node0/data"));
    const url = await resume(t, dir, JSON.parse(read(dir, "pages.json")));
    const ask = (path: string) => settled(`${url}/v1/${path}`);
    t.like(await ask("books/trade/posting?ref=INV-2"), { status: 200, index: 7 });
    t.like(await ask("entries?from=1838"), { status: 410, first: 2601 });

    const imported = await runJunoHere([
      "gateway",
      "import",
      join(dir, "node0"),
      "--config",
      join(dir, "gateway/config.toml"),
    ]);
    t.like(imported, { code: 0 });
    await eventually(
      "a statement",
      async () => (await ask("books/trade/statement?account=Bank")).status === 200 || undefined,
    );
    const statement = (...args: string[]) =>
      juno("books", "statement", "trade", "Bank", "-o", "csv", ...args, ...patient);
    t.is(
      withoutIndex(await statement("--to", "2026-03-31")),
      withoutIndex(read(dir, "statement.csv")).replace(/^,,Closing/m, "2026-03-31,,Closing"),
    );
    await juno("books", "post", "trade", "INV-6", "Bank=600000", "Sales=-600000", "--day", "2026-06-10", ...patient);
    t.regex(await statement(), /INV-3.*INV-4.*INV-5.*INV-6.*Closing balance.*,654321\.00$/ms);
  },
);

test.serial("a misleading module of rules 5 is listed for rules 7, and then runs as before", async (t) => {
  const dir = folder(t, "0.6/history");
  const juno = (code: number, ...args: string[]) => junoIn(dir, t, code, ...args, ...patient);
  const source = "module points\ntable t : Nat => Nat\ncommand add () = put t[0] = get t[0] or 0 + 5\n";
  const file = join(dir, "points.hop");
  writeFileSync(file, source);
  await resume(t, dir, JSON.parse(read(dir, "pages.json")));
  t.regex(await juno(1, "contract", "publish", file), /points\.hop:3:41: error: this `\+` is part of the default/);
  await using client = accepted(await openClient({ dir }, {})).client;
  await client.send(encodeContractCommand({ kind: "publish", path: "points", source }));
  await juno(0, "contract", "call", "points", "add()");
  t.regex(
    await juno(0, "rules", "7", "--check"),
    /^points keeps running, but its next version has to fix this\. 3:41/m,
  );
  await juno(0, "rules", "7");
  await juno(0, "contract", "call", "points", "add()");
  t.regex(await juno(0, "contract", "query", "points", "get t[0]"), /^5\b/);
  t.regex(await juno(0, "contract", "publish", file), /^Published already/);
});
