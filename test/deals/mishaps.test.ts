/** Two real gateways of one validator, whose files, partner and cluster fail. North sells, and east buys. */
import { once } from "node:events";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import test from "ava";
import { addressOf } from "../../gateway/deals/cards.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../e2e/cluster-processes.ts";
import { askAt } from "../gateway/configured-gateway.ts";
import { initParties, type Organisation, type Parties } from "./three-parties.ts";

let parties: Parties;
let east: Organisation;
let north: Organisation;

const pathOf = (name: string): string => join(parties.root, name);
const storeOf = ({ dir }: Organisation): string => join(dir, "gateway/data/deals.sqlite");
const inCluster = (...args: string[]) => runJunoHere([...args, "--dir", pathOf("cluster")]);

test.before(async (t) => {
  parties = await initParties();
  ({ east, north } = parties);
  for (const one of [east, north])
    await one.must("deal", "card", "--name", one.name, "--listen", one.address, "--out", one.cardFile);
  await east.must("deal", "partner", north.cardFile);
  await north.must("deal", "partner", east.cardFile);
  await Promise.all([east.start(), north.start()]);
  t.like(await inCluster("contract", "publish", "std/money", "std/deal"), { code: 0 });
});
test.after.always(() => parties.dispose());

test.serial("a damaged store and a taken port make the gateway sick, until they are fixed", async (t) => {
  const metricsWith = (part: string, state: string) =>
    eventually(`${part} to be ${state}`, async () => {
      const { text } = await askAt(`${east.url}/metrics`);
      return text.includes(`juno_gateway_health{part="${part}",state="${state}"} 1`) ? String(text) : undefined;
    });
  await east.stop();
  writeFileSync(storeOf(east), "text ".repeat(1000));
  await using squatter = createServer();
  await once(squatter.listen(addressOf(east.address)), "listening");
  await east.start("/livez");
  t.regex(await metricsWith("deals", "sick"), /^juno_sick 1$/m);
  t.regex((await askAt(`${east.url}/readyz?verbose`)).text, /\[-\] deals: .*is damaged.*not ready/s);
  t.like(await askAt(`${east.url}/v1/deals`, { token: east.token() }), { status: 500 });
  rmSync(storeOf(east));
  t.regex(await metricsWith("partners", "sick"), /^juno_sick 1$/m);
  squatter.close();
  t.regex(await metricsWith("partners", "ok"), /^juno_sick 0$.*certificate="card of north"\} \d{10}$/ms);
  await runJunoHere(["backup", "gateway", pathOf("empty.sqlite"), "--config", join(east.dir, "gateway/config.toml")]);
  t.true(existsSync(pathOf("empty.deals.sqlite")));
});
