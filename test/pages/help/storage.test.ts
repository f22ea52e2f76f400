import { noteDifference } from "../../../cluster/files/left-file.ts";
import { stopAll } from "../../package/follow-page.ts";
import { untilGateway } from "../reader.ts";
import { cover, example, given, reader, startNode } from "./terminal.ts";

cover("storage");

const config = "--config juno-data/gateway/config.toml";
const audited = /[\da-f]{64}/;

given("three running nodes of four", "juno init -n 4", () => Promise.all(["node1", "node2", "node3"].map(startNode)));
example("juno start --config juno-data/node0/config.toml", /listening/, { keepsRunning: true });
example(`juno gateway run ${config}`, /listening/, { keepsRunning: true });
given("a command in the log", () => untilGateway(reader), "juno send 'CreateAccount Acct1'");

example("juno backup /srv/juno/node3 monday.sqlite", /entries 1 to \d/, { fill: () => ({ "/srv/juno": "juno-data" }) });
given(
  "copies of the ledger and the genesis",
  "mv monday.sqlite copy.sqlite",
  "mkdir archives",
  "cp copy.sqlite archives",
  "cp juno-data/genesis.json .",
);
example("juno backup node0 monday.sqlite", /entries 1 to \d/);
example("juno backup gateway keys.sqlite", /keys\.sqlite: the gateway's idempotency keys/);
example("juno audit juno-data/node0/data", audited);
example("juno audit juno-data/node0/data/*.sqlite", audited);
example("juno audit copy.sqlite --genesis genesis.json", audited);
example("juno audit copy.sqlite --engine noble", audited);

example(`juno gateway import juno-data/node0 monday.sqlite ${config}`, /has every entry/);
example(`juno gateway token shop --scope read --scope call:std/money.transfer ${config}`, /^\S{32,}$/m);
example(`juno gateway callers ${config}`, /shop .*read.*call:std\/money\.transfer/);
example(`juno gateway revoke shop ${config}`, /revoked/i);

given("a stopped cluster", () => stopAll(reader));
example("juno gateway offline archives monday.sqlite --genesis genesis.json", /Serving the ledger as of entry [1-9]/, {
  keepsRunning: true,
});
example("juno restore monday.sqlite --host e.example", /^juno-data\/node4\.card$/m);
example("juno recover juno-data/node1 juno-data/node3 --dir successor", /: ok/, {
  effect: "juno config check successor/node0/config.toml",
});
example("juno recover monday.sqlite --genesis juno-data/genesis.json --dir restored", /: ok/, {
  effect: "juno config check restored/node0/config.toml",
});
example("juno recover monday.sqlite --only-named --genesis juno-data/genesis.json --dir monday", /: ok/, {
  effect: "juno config check monday/node0/config.toml",
});
given("a node whose state has diverged twice", () => {
  for (const index of [1, 2])
    noteDifference("juno-data/node0/data", { index, ownHash: "01", agreedHash: "02", dump: "" });
});
example("juno rejoin --config juno-data/node0/config.toml", /node0 rebuilds its state/);
