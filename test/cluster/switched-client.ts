/** A client on a machine of its own: sends one command after another forever, and prints a line for each answer. */
import { connect } from "../../client/client.ts";
import { readClientConfig } from "../../config/client-config.ts";
import { readClientIdentity } from "../../config/identity.ts";

const config = readClientConfig(process.argv[2] ?? "", {}, {});
if (!config.ok) throw new Error(config.reason);
const identity = readClientIdentity(config.value);
if (!identity.ok) throw new Error(identity.reason);
const { genesis, secretSeed } = identity.value;
const client = await connect({ genesis, client: config.value.client.id, secretSeed, urls: config.value.nodes });
for (;;) {
  await client.send("ObserveAccount Acct1");
  console.log("answered");
  await new Promise((resolve) => setTimeout(resolve, 20));
}
