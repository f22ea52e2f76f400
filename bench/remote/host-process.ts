/** Runs on a host for as long as its SSH connection lasts, with the launcher and the driver that a local benchmark uses. */

import type { ChildProcess } from "node:child_process";
import { rmSync } from "node:fs";
import { basename, join } from "node:path";
import { expose } from "comlink";
import { findMembers } from "../../config/files/cluster-layout.ts";
import { connectSenders, mustHave } from "../harness/bench-cluster.ts";
import { generatorOf, type LoadGenerator, type Offer, type Share, type Tally } from "../harness/generator.ts";
import { silenceMs } from "../harness/keep-open.ts";
import { type Machine, machineAt } from "../harness/machine.ts";
import { createRandom } from "../harness/random.ts";
import { type Hardware, readHardware } from "../harness/setup.ts";
import { readStorage } from "../harness/storage.ts";
import {
  at,
  driverOf,
  type Prepared,
  payloadFile,
  prepareLedger,
  type Sender,
  type Workload,
} from "../harness/workloads.ts";
import { endpointOf } from "./ssh-link.ts";

export type HostCalls = Machine & {
  readonly hardware: () => Hardware;
  /** Connects the clients whose folders are here, and waits until the cluster answers. */
  readonly connect: () => Promise<void>;
  readonly prepare: (owners: readonly string[], workload: Workload) => Promise<Prepared>;
  readonly drive: (prepared: Prepared, workload: Workload, seed: number) => Promise<void>;
  readonly offer: (offer: Offer, share: Share) => Promise<Tally>;
  /** Closes the clients, and removes the files of the last cluster. */
  readonly clear: () => Promise<void>;
};

/** Returns the function that receives calls. */
export function serve(root: string, post: (message: unknown) => void): (call: unknown) => void {
  const dir = join(root, "run");
  const children = new Map<string, ChildProcess>();
  process.prependListener("exit", () => {
    for (const child of children.values()) child.kill("SIGKILL");
  });
  // Work is cancelled by the end of this process.
  const { signal } = new AbortController();
  const here = (workload: Workload): Workload => ({
    ...workload,
    ...(workload.file && {
      file: workload.name === "payload" ? payloadFile : join(root, "workload", basename(workload.file)),
    }),
  });
  let senders: Sender[] = [];
  let generator: LoadGenerator | undefined;
  const calls: HostCalls = {
    ...machineAt(dir, signal, children),
    hardware: () => ({ ...readHardware(), ...readStorage(root) }),
    connect: async () => {
      senders = await connectSenders(mustHave(findMembers(dir)), Infinity, {});
      await at(senders, 0)
        .client.query("demo/juno\n0", { signal: AbortSignal.timeout(silenceMs) })
        .catch(() => {
          throw new Error(
            "the nodes do not answer this generator; check their addresses in the hosts file, and the firewalls",
          );
        });
    },
    prepare: (owners, workload) => prepareLedger(at(senders, 0).client, owners, here(workload), { signal }),
    drive: async (prepared, workload, seed) => {
      generator = generatorOf(
        await driverOf(senders, here(workload), prepared, { signal, random: createRandom(seed) }),
        signal,
      );
    },
    offer: (offer, share) => generator?.(offer, share) ?? Promise.reject(new Error("assert: drive comes before offer")),
    clear: async () => {
      await Promise.all(senders.map(({ client }) => client.close()));
      rmSync(dir, { recursive: true, force: true });
    },
  };
  const endpoint = endpointOf(post);
  expose(calls, endpoint);
  return endpoint.receive;
}
