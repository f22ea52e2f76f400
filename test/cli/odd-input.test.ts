/** Names, files and texts as people give them. */

import { chmodSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { readCard, signCard, writeCard } from "../../cli/change/card.ts";
import { describeChange } from "../../cli/change/describe.ts";
import { waitingFor } from "../../cli/waiting-notice.ts";
import { readPrivateFile } from "../../cluster/files/private-file.ts";
import { generateKeyPair } from "../../pools/public-key.ts";
import { configurationOf } from "../../wire/configuration.ts";
import { reasonOf } from "../cluster/reason-of.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { cluster, genesis } from "../ledger/signed-cluster.ts";
import { runJunoHere } from "./juno-here.ts";

test.serial("a name that a genesis cannot have is refused before anything is written", async (t) => {
  const dir = join(temporaryFolder(t), "new");
  for (const [verb, name] of [
    ["up", "My Bank"],
    ["init", "Zürich"],
    ["init", "a".repeat(64)],
  ] as const) {
    const { code, stderr } = await runJunoHere([verb, "--name", name, "--dir", dir, "--base-port", "0"]);
    t.regex(stderr, /name must be 1 to 63 letters/);
    t.deepEqual([code, existsSync(dir)], [2, false]);
  }
});

test.serial("config check knows each kind of file in UTF-16", async (t) => {
  const dir = temporaryFolder(t);
  await runJunoHere(["init", "--dir", dir]);
  for (const member of ["node0", "client0", "admin0", "gateway"]) {
    const file = join(dir, member, "config.toml");
    writeFileSync(file, `\ufeff${readFileSync(file, "utf8").replaceAll("\n", "\r\n")}`, "utf16le");
    t.like(await runJunoHere(["config", "check", file]), { code: 0, stderr: "" });
  }
});

test.serial("escape codes in a read-only reason or a refusal do not reach the terminal", async (t) => {
  const reason = "\u001b[2Jaudit\u009b";
  const steps = [{ step: { $case: "readOnly", value: reason } }] as const;
  const idle = { validators: [], preferred: 0, inFlight: 0, waiting: 0, repeated: 0, silentRounds: 0, rejected: {} };
  const texts = [
    ...describeChange(configurationOf(genesis), { base: 0, steps, approvals: [] }),
    waitingFor({ ...idle, readOnly: reason }),
    (await runJunoHere(["config", "check", reason])).stderr,
  ];
  for (const text of texts) t.true(text.includes("\\u{1b}[2Jaudit\\u{9b}"), text);
});

test("a wrong card is refused with the name of its field", (t) => {
  const file = join(temporaryFolder(t), "shop.card");
  writeCard(
    file,
    cluster,
    signCard(cluster, "client", { id: 7, name: "shop", peers: "", clients: "" }, generateKeyPair()),
  );
  t.true(readCard(file, cluster).ok);
  const card = JSON.parse(readFileSync(file, "utf8"));
  for (const field of Object.keys(card)) {
    for (const value of [undefined, -1]) {
      writeFileSync(file, JSON.stringify({ ...card, [field]: value }));
      t.regex(reasonOf(readCard(file, cluster)), new RegExp(`is not a card: ${field} (is missing|must be)`));
    }
  }
});

test("the mode of a secret does not count on Windows", (t) => {
  const file = join(temporaryFolder(t), "key.pem");
  writeFileSync(file, "secret");
  chmodSync(file, 0o666);
  t.deepEqual([readPrivateFile(file, "win32").ok, readPrivateFile(file, "linux").ok], [true, false]);
});
