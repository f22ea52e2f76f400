import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { initCluster } from "../../../cluster/ops/init/init-cluster.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { accepted } from "../../cluster/reason-of.ts";
import { copyFromCheckout, cover, example, given, reader, run, startNode, startOver } from "./terminal.ts";

cover("admins");

const members = { effect: "juno member list" };
const quotas = { effect: "juno quota" };

given(
  "a change that a second admin has to approve",
  async () => {
    const dir = join(reader.folder, "juno-data");
    accepted(
      await initCluster({
        dir,
        nodes: 1,
        clients: 2,
        admins: 2,
        tls: true,
        basePort: 0,
        gateway: true,
        rules: newestRules - 1,
      }),
    );
  },
  () => startNode("node0"),
  "mv juno-data/admin1 .",
  () => run("juno admin threshold 1", 4),
  "mv admin1 juno-data",
);
example("juno change show change-1.json", /admin0/);
example("juno change sign change-1.json", /admin1/, { effect: "juno change show change-1.json" });
example("juno change submit change-1.json", /1 of 2 admins/, members);

example(`juno rules ${newestRules} --check`, /all modules check/);
example("juno rules", new RegExp(`rules ${newestRules - 1} are in force`));
example(`juno rules ${newestRules}`, new RegExp(`rules ${newestRules} are in force`), { effect: "juno rules" });

example("juno admin card --name ben", /^juno-data\/ben\.card$/m);
given("that an admin has the card", "mv juno-data/ben.card .");
example("juno admin add ben.card", /1 of 3 admins/, members);
example("juno admin threshold 2", /2 of 3 admins/, members);
example("juno admin remove ben", /2 of 2 admins/, members);

example("juno client card --name shop", /^juno-data\/shop\.card$/m);
given("no folder of that client", "rm -r juno-data/shop juno-data/shop.card");
example("juno client add shop", /client +\d+ +shop/, members);
example("juno publishers client0 shop", /Published/, { effect: "juno contract publish std/money" });
example("juno client remove shop", /client2 .*\nadmin/, members);

example('juno readonly on "stolen key"', /READ-ONLY: stolen key/, members);
example("juno readonly off", /Created/, { effect: "juno send 'CreateAccount A'" });
example("juno demo off", /policy/i);
given("that client0 is refused", () => run("juno send 'CreateAccount B'", 1));
example("juno demo on client0", /Created/, { effect: "juno send 'CreateAccount B'" });
given("that client1 is refused", () => run("juno send 'CreateAccount C' --client 1", 1));
example("juno demo on", /Created/, { effect: "juno send 'CreateAccount C' --client 1" });

example("juno quota", /client2/);
example("juno quota 2GiB client2", /client2 .* 2(\.0)? GiB/, quotas);
example("juno quota 50MB", /client1 .* 47\.7 MiB/, quotas);
example("juno quota default client2", /client2 .* 47\.7 MiB/, quotas);

example("juno keys new --owner ann ann.pem", /key of ann/, { effect: "head -n 1 ann.pem" });
example("juno keys show juno-data/node0/key.pem", /^[\da-f]{64}\n$/);
example("juno keys rotate client0", /has the new key/);
given(
  "a stolen key that has granted a role, and a card from its machine",
  `juno contract policy 'role(@client0, "thief")' @client1`,
  "mv juno-data/admin0 juno-data/admin1 .",
  () => run("juno keys rotate client0 --stolen", 4),
  "mv admin0 admin1 juno-data",
  "mv juno-data/client0-key.card .",
);
example("juno keys rotate client0-key.card", /client0 now signs for its former keys/);
given("that the client uses its new key", "juno keys rotate client0 --stolen");
example("juno keys reclaim client0", /speaks for role.*thief/);
example("juno keys revoke client0", /no policy of its retired keys is left/, { effect: "juno keys revoke client0" });
example("juno keys certify juno-data/node0/tls/cert.pem", /valid for \d+ days/);
example("juno keys renew-authority", /ca\.pem/);
given("a passphrase command", () => {
  const file = "juno-data/node0/config.toml";
  writeFileSync(
    file,
    readFileSync(file, "utf8").replace("[node]\n", '$&passphraseCommand = "echo a long passphrase"\n'),
  );
});
example("juno keys encrypt juno-data/node0/key.pem", /BEGIN ENCRYPTED/, { effect: "cat juno-data/node0/key.pem" });

given(
  "a cluster with an application",
  startOver,
  () => copyFromCheckout("examples/key-value/store.mjs", "store.mjs"),
  () => writeFileSync("store2.mjs", `${readFileSync("store.mjs")}export const commandMs = 1;`),
  "juno init -n 1 --application store.mjs",
  () => startNode("node0"),
);
example("juno application show", /SHA-256 \w{64} is in force/);
example("juno application add store2.mjs", /application-\w{64}\.mjs/);
example("juno application upgrade store2.mjs", /in force already/, { effect: "juno application upgrade store2.mjs" });
