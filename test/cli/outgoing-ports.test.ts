/** Ports that the system also gives to outgoing connections. */
import { join } from "node:path";
import test from "ava";
import { portsWarning } from "../../cluster/ops/init/ports-warning.ts";
import { readOutgoingPorts, takenPortHint } from "../../transport/outgoing-ports.ts";
import { runJunoHere } from "./juno-here.ts";
import { temporaryFolder } from "./juno-process.ts";

const linux = { range: [32_768, 60_999], reserved: [[40_000, 40_010]] } as const;

test("a port gets a warning and a hint only inside the range, unless it is reserved", (t) => {
  const ports = [32_767, 32_768, 39_999, 40_000, 40_010, 40_011, 60_999, 61_000];
  const risky = [32_768, 39_999, 40_011, 60_999];
  t.deepEqual(
    ports.filter((port) => portsWarning([`tls+tcp://[::1]:${port}`], linux) !== ""),
    risky,
  );
  t.deepEqual(
    ports.filter((port) => takenPortHint(port, linux).includes("32768 to 60999 to outgoing connections")),
    risky,
  );
  t.is(portsWarning(["ipc:///run/juno:36000", "off"], linux), "");
  t.regex(portsWarning(["tcp://a:36000", "http://a:36200/", "tcp://a:80"], linux), /ports from 36000 to 36200, but/);
});

test("the verbs that choose a node's ports warn of these, and still write their files", async (t) => {
  const { path, remove } = temporaryFolder();
  t.teardown(remove);
  const port = `${readOutgoingPorts().range[0] + 1000}`;
  const dir = join(path, "cluster");
  const founder = ["--name", "north", "--no-tls", "--out", join(path, "north.card"), "--dir", join(path, "north")];
  for (const args of [
    ["init", "-n", "1", "--dir", dir],
    ["init", "--hosts", "127.0.0.1", "--dir", join(path, "hosts")],
    ["member", "card", "--host", "127.0.0.1", "--dir", dir],
    ["found", "card", "--host", "127.0.0.1", ...founder],
  ]) {
    const { code, stderr } = await runJunoHere([...args, "--base-port", port]);
    t.is(code, 0, stderr);
    t.regex(stderr, new RegExp(`^warning: .* ports from ${port} .* to outgoing connections`, "m"));
  }
});
