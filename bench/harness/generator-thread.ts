/** A load generator on a thread of its own. */
import { type MessagePort, workerData } from "node:worker_threads";
import { expose } from "comlink";
import { endpointOf } from "../../pools/endpoint.ts";
import { generatorCalls } from "./generator-calls.ts";

/** `dir` has the cluster's files. */
export type GeneratorBoot = { readonly dir: string; readonly port: MessagePort };

const { dir, port }: GeneratorBoot = workerData;
expose(generatorCalls(dir), endpointOf(port));
