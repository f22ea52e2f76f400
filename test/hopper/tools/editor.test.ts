/** `juno hopper lsp` with Neovim's client, set up as docs/hopper/tools.md says. */
import { execFile, spawn, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import test from "ava";
import { createMessageConnection } from "vscode-languageserver/node";
import { sourceFinder } from "../../../client/find-source.ts";
import { analyse, hoverAt } from "../../../hopper/tools/analysis.ts";
import { temporaryFolder } from "../../cli/juno-process.ts";

const root = join(import.meta.dirname, "../../..");
const withNeovim = spawnSync("nvim", ["--version"]).status === 0 ? test : test.skip;

const sums = "module sums\npub fn twice (n : Nat) -> Nat = n + n\n";
const shop = `module shop
use std/money (Unit)
use sums (twice)
table   sold:Text=>Nat
fn label (n : Nat) -> Text = "😀" ++ n
proc count (u : Unit) -> Nat = twice(get sold[u.code])
command own (who : Principal) signed by who = money.main(auth.who)
`;

const toNat =
  "`divDown`, `remainder` and `roundDown` return a Nat; `nat(i) else Fault` converts any Int; `int(n)` makes the other side an Int";

withNeovim("an editor gets errors, types, definitions and formatting (needs nvim)", async (t) => {
  const { path, remove } = temporaryFolder();
  t.teardown(remove);
  const setup = /```lua\n([^`]*)/.exec(readFileSync(join(root, "docs/hopper/tools.md"), "utf8"))?.[1] ?? "";
  const juno = JSON.stringify([process.execPath, join(root, "cli/juno.ts")]).slice(1, -1);
  const files = { "init.lua": setup.replace('"juno"', juno), "shop.hop": shop, "sums.hop": sums };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(path, name), text);
  const args = ["--headless", "-n", "-i", "NONE", "-u", "init.lua", "-S", join(import.meta.dirname, "editor.lua")];
  const running = promisify(execFile)("nvim", args, { cwd: path, env: { PATH: process.env.PATH, HOME: path } });
  running.child.stdin?.end();
  await running;
  t.deepEqual(JSON.parse(readFileSync(join(path, "seen.json"), "utf8")), {
    opened: [[4, 29, "`++` is not known between Text and Nat"]],
    words: [
      ["n : Nat", "shop.hop:5"],
      ["fn showInt (a : Int) -> Text", "nowhere"],
      ["pub fn twice (n : Nat) -> Nat", "sums.hop:2"],
      ["code : Text", "money.hop:7"],
      ["table   sold:Text=>Nat", "shop.hop:4"],
      ["pub fn main (owner : Principal) -> Account", "money.hop:16"],
    ],
    formatted: "table sold : Text => Nat",
    imported: [[5, 31, `this is an Int\nexpected: Nat\nhint: ${toNat}`]],
  });
});

test("the server takes an editor's process id, and finds imports under any URI of a file", async (t) => {
  const { path, remove } = temporaryFolder();
  t.teardown(remove);
  mkdirSync(join(path, "é 100%"));
  writeFileSync(join(path, "é 100%/sums.hop"), sums);
  const server = spawn(process.execPath, [
    join(root, "cli/juno.ts"),
    "hopper",
    "lsp",
    `--clientProcessId=${process.pid}`,
  ]);
  t.teardown(() => server.kill());
  const editor = createMessageConnection(server.stdout, server.stdin);
  editor.listen();
  await editor.sendRequest("initialize", { processId: null, rootUri: null, capabilities: {} });
  const text = "module user\nuse sums (twice)\nfn f () -> Nat = twice(1)\n";
  const hoverIn = async (uri: string): Promise<unknown> => {
    await editor.sendNotification("textDocument/didOpen", {
      textDocument: { uri, languageId: "hopper", version: 1, text },
    });
    const asked = { textDocument: { uri }, position: { line: 2, character: 18 } };
    return (await editor.sendRequest<{ contents: { value: string } } | null>("textDocument/hover", asked))?.contents
      .value;
  };
  for (const uri of ["file://host/a.hop", "file:///a%2Fb.hop", "file:///%00/a.hop", "file://%", "untitled:1"])
    t.not(await hoverIn(uri), "pub fn twice (n : Nat) -> Nat", uri);
  const folder = `${path}/%C3%A9%20100`;
  for (const uri of [`file:${folder}%25/a.hop`, `file://${folder}%/b.hop`, `file://localhost${folder}%25/caf%E9.hop`])
    t.is(await hoverIn(uri), "pub fn twice (n : Nat) -> Nat", uri);
});

const find = sourceFinder([{ file: "sums.hop", text: sums }]);

test("a signer has its own type, though evidence is bound there", (t) => {
  t.is(hoverAt(analyse({ file: "shop.hop", text: shop }, find), shop.indexOf("who =")), "who : Principal");
});

test("the old value of a record update has its own type", (t) => {
  const text = "module a\ndata R = R { m, n : Nat }\nfn f (old : R) -> R = R { ..old, n = 1 }\n";
  t.is(hoverAt(analyse({ file: "a.hop", text }, find), text.indexOf("old,")), "old : R");
});

test("a text that is still being typed gets answers", (t) => {
  for (let end = 0; end <= shop.length; end += 5) {
    t.notThrows(() => hoverAt(analyse({ file: "shop.hop", text: shop.slice(0, end) }, find), end - 1));
  }
});

test("a scan leads to its table, and the names in its loop's pattern have types", (t) => {
  const text = `module a
table due : (at : Time, n : Nat) => Nat
command due () = for (at, n) in scan due limit 1, sum = 0 { sum + n }
`;
  const analysis = analyse({ file: "a.hop", text }, find);
  t.is(hoverAt(analysis, text.indexOf("due limit")), "table due : (at : Time, n : Nat) => Nat");
  t.is(hoverAt(analysis, text.indexOf("at, n)")), "at : Time");
});
