import { freePorts } from "../../../cluster/ops/init/free-ports.ts";
import { cover, example, given, startNode, startOver } from "./terminal.ts";

const [port] = await freePorts(1, "127.0.0.1");

cover("nodes");

const others = ["node1", "node2", "node3"];
const newCard = "juno member card --host 127.0.0.1";
const [list, wait] = ["juno member list", "juno member list --wait"];

given(
  "one validator, and three cards",
  "juno init -n 1",
  () => startNode("node0"),
  ...others.map(() => newCard),
  "cp juno-data/*.card .",
);
example("juno member add node1.card node2.card node3.card", /in force/);
given("that the new nodes run", () => Promise.all(others.map(startNode)));
example("juno member list --wait", /(validator .*\n){4}/);
example("juno member card --host e.example", /^juno-data\/node4\.card$/m);
given("that the admin has the card", "cp juno-data/node4.card .");
example("juno member add node4.card", /node4 waits/, { effect: list });
given("four nodes again", "juno member remove node4");
example("juno member remove node1 node2 node3 --force", /in force/);
example("juno member list", /KEY\nvalidator +0 +node0 .*\nclient/);

given(
  "four validators and a standby",
  startOver,
  "juno init -n 4",
  () => Promise.all(["node0", ...others].map(startNode)),
  newCard,
  "juno member add juno-data/node4.card --standby",
  () => startNode("node4"),
);
example("juno member promote node4", /validator +4 +node4/, { effect: wait });
example("juno member update node2 --peers tcp://e.example:10000", new RegExp(`"node2".*:${port}"`), {
  fill: () => ({ ":10000": `:${port}` }),
  effect: `${list} -o ndjson`,
});
example("juno member replace node2 --host e.example", /copy .*node5 to the new machine/);
example("juno member remove node2", /node1 .*\nvalidator +3 /, { effect: list });
