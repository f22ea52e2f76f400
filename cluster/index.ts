/**
 * `juno-bft/node`, the part of the package that runs a validator inside your own process.
 *
 *     import { readNodeConfig, runNode } from "juno-bft/node";
 *
 *     const config = readNodeConfig("juno-data/node0/config.toml", process.env, {});
 *     if (!config.ok) throw new Error(config.reason);
 *     const node = await runNode(config.value);
 *     if (node === "stopped" || !node.ok) throw new Error("the node did not start");
 *     process.once("SIGTERM", () => node.value.stop());
 */

export { type NodeConfig, readNodeConfig } from "../config/node-config.ts";
export { checkApplication } from "./check-application.ts";
export { type NodeProcess, type NodeStart, runNode } from "./run-node.ts";
