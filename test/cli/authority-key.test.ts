import { copyFileSync, readFileSync, readlinkSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { runJunoHere } from "./juno-here.ts";

test("the authority's new key goes only to members that have the old one, not to any that has a file of its name", async (t) => {
  const dir = join(temporaryFolder(t), "juno");
  t.like(await runJunoHere(["init", "--tls", "--base-port", "20000", "--dir", dir]), { code: 0 });
  const keyOf = (member: string): string => join(dir, member, "tls/ca-key.pem");
  const read = (member: string): string => readFileSync(keyOf(member), "utf8");
  const old = read("admin0");
  copyFileSync(keyOf("admin0"), keyOf("node0"));
  writeFileSync(keyOf("client0"), "");
  copyFileSync(join(dir, "client1/tls/key.pem"), keyOf("client1"));
  symlinkSync(keyOf("admin0"), keyOf("client2"));

  t.like(await runJunoHere(["keys", "renew-authority", "--new-key", "--dir", dir]), { code: 0 });
  t.not(read("admin0"), old);
  t.deepEqual(
    ["node0", "client0", "client1"].filter((member) => read(member) === read("admin0")),
    ["node0"],
  );
  t.is(readlinkSync(keyOf("client2")), keyOf("admin0"));
});
