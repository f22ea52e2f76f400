/** A load generator on a thread of its own. */
import { type MessagePort, workerData } from "node:worker_threads";
import { expose } from "comlink";
import { endpointOf } from "../../pools/endpoint.ts";
import { type GeneratorPlace, generatorCalls } from "./generator-calls.ts";

export type GeneratorBoot = Omit<GeneratorPlace, "localOf"> & { readonly port: MessagePort };

const { port, ...place }: GeneratorBoot = workerData;
expose(generatorCalls(place), endpointOf(port));
