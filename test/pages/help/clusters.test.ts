import { cover, example, given, run, startOver } from "./terminal.ts";

cover("clusters");

example("juno version -o json", /"juno": ?"\d/);
example("juno init -n 4 --dir ./juno-data", /node3\/config\.toml/);
example("juno config check juno-data/node0/config.toml", /: ok/);
example("juno config print juno-data/node0/config.toml --set log.level=warn", /level = "warn"/);
example("juno export systemd --dir /var/lib/juno --out deploy", /deploy\/juno@\.service/, {
  fill: () => ({ "/var/lib/juno": "juno-data" }),
});
example("juno export container --out deploy", /deploy\/Dockerfile/);
example("juno export compose --out deploy", /deploy\/compose\.json/);
example(
  "juno export k8s --out deploy --image registry.example/juno",
  /kubectl apply --server-side --force-conflicts -k deploy/,
);

given("no cluster", startOver, "echo ObserveAccounts > commands.txt");
example("juno up -n 4", /4 of 4 nodes answer, leader node/, { keepsRunning: true });
example('juno send "CreateAccount Acct1" "AdjustAccount Acct1 100%1"', /Created.*\nAdjusted/);
example('juno send -o json "ObserveAccount Acct1"', /"text": ?"Just \(100 % 1\)"/);
example("juno repl", /Just \(100 % 1\)/, { input: "ObserveAccount Acct1\n" });
example("juno repl < commands.txt", /Acct1.*100/);
example("juno status", /^node3 +(leader|follower|candidate) /m);
example("juno status -o json", /"name": ?"node3"/);

given("a stopped cluster", startOver, "juno init -n 1");
example("juno up --detach", /runs in the background/);
example("juno send 'CreateAccount Acct1'", /Created Account/);
example("juno down", /stopped/i);
given("that no node answers", () => run("juno status", 1));
example("juno up --dir /tmp/seven -n 7 --base-port 0", /7 of 7 nodes answer, leader node/, {
  fill: () => ({ "/tmp/seven": "seven" }),
  keepsRunning: true,
});
given("no running cluster", startOver);
example("juno up --dir /tmp/many -n 16 --processes auto --base-port 0", /16 of 16 nodes answer, leader node/, {
  fill: () => ({ "/tmp/many": "many" }),
  keepsRunning: true,
});

given("a folder for four machines", startOver);
example("juno init --hosts a.example,b.example,c.example,d.example", /node3 127\.0\.0\.4:juno-data/, {
  fill: () => ({ "b.example": "127.0.0.2", "c.example": "127.0.0.3", "d.example": "127.0.0.4" }),
});

given(
  "three other founders",
  startOver,
  ...["east", "south", "west"].map((name) => `juno found card --name ${name} --host 127.0.0.1 --dir ${name}`),
);
example("juno found card --name north --host north.example", /north\.card/);
example("juno found join north.card east.card south.card west.card --name trade", /"trade".*"west"/s, {
  effect: "cat juno-data/genesis.json",
});
