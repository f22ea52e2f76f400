/** The gateway that `juno up` starts: whatever is wrong with it, the cluster runs without it, and a line says why. */
import { rmSync } from "node:fs";
import { createServer } from "node:net";
import { dirname } from "node:path";
import test from "ava";
import { findGateway } from "../../cli/cluster/up-gateway.ts";
import type { Context } from "../../cli/context.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { knowsUsers } from "../../config/gateway-token.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { accepted } from "../cluster/reason-of.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";

test("it is found, its port may be taken, and a cluster from before gets one that only reads", async (t) => {
  const layout = accepted(
    await initCluster({ dir: temporaryFolder(t), nodes: 2, clients: 2, basePort: 0, gateway: true }),
  );
  t.is(layout.clients.length, 3);
  const nodes = layout.nodes.map(({ config }) => accepted(readNodeConfig(config, {}, {})));
  let shown = "";
  const stderr = { write: (text: string) => (shown += text) };
  const find = async (changed = layout) => {
    shown = "";
    const found = await findGateway({ process: { env: {}, stderr } } as unknown as Context, changed, nodes);
    if (!knowsUsers()) shown = shown.replace(/\/#token=\w+| -H "Authorization: .*"/g, "");
    return found;
  };
  t.is(await find(), layout.gateway);
  t.regex(
    shown,
    /^In a browser: http:\/\/127\.0\.0\.1:\d+\nOver HTTP: curl -d ObserveAccounts http:\/\/127\.0\.0\.1:\d+\/v1\/commands\n$/,
  );
  const { gateway, node } = accepted(readGatewayConfig(layout.gateway, {}, {}));
  t.like(gateway, { unsigned: true, flood: true, client: layout.clients[2]?.config });
  t.deepEqual(
    node.map(({ http }) => http),
    nodes.map(({ listen }) => listen.http),
  );

  const other = createServer().listen(Number(gateway.listen.split(":")[2]), "127.0.0.1");
  await new Promise((resolve) => other.once("listening", resolve));
  t.is(await find(), undefined);
  t.regex(
    shown,
    /^Without the HTTP gateway: cannot listen on .*: the port is taken.*; or change listen in .*config\.toml\n$/,
  );
  await new Promise((resolve) => other.close(resolve));

  rmSync(dirname(layout.gateway), { recursive: true });
  const older = { ...layout, clients: layout.clients.slice(0, 2) };
  t.is(await find(older), layout.gateway);
  t.regex(shown, /^In a browser: http:\/\/127\.0\.0\.1:\d+\nOver HTTP: curl http:\/\/127\.0\.0\.1:\d+\/v1\/cluster\n$/);
  t.like(accepted(readGatewayConfig(layout.gateway, {}, {})).gateway, {
    unsigned: false,
    flood: false,
    client: layout.clients[1]?.config,
  });

  rmSync(dirname(layout.gateway), { recursive: true });
  t.is(await find({ ...layout, clients: [] }), undefined);
  t.regex(shown, /^Without the HTTP gateway: the cluster has no client here whose key it could use\n$/);
});
