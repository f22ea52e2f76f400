/** Runs a workload that is a module with `next` and an optional `setup` (docs/benchmarking.md). Every error names its file. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { inspect } from "node:util";
import type { JunoClient } from "../../client/client.ts";
import { checkSource, createKnownModules, resolveCall } from "../../client/contracts/known-modules.ts";
import { publishedModules } from "../../client/contracts/published-modules.ts";
import { ledgerOf } from "../../client/ledger.ts";
import { encodePayload } from "../../client/payload.ts";
import type { Workload as WorkloadModule, WorkloadQuery, WorkloadSizes } from "../../client/workload.ts";
import { toJson } from "../../sdk/native-values.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { ownRoot } from "../data/installation.ts";
import type { Random } from "./random.ts";
import type { Prepared, Workload } from "./workloads.ts";

export function loadWorkload({ name, file = "" }: Workload): Promise<WorkloadModule> {
  return naming(name, file, async () => {
    const module: WorkloadModule = await import(pathToFileURL(file).href);
    if (typeof module.next !== "function")
      throw new Error("must export a function next, which returns the next command");
    return module;
  });
}

/** Returns the result of `setup` as generators on other hosts would get it. */
export async function setUpOwn(client: JunoClient, owners: readonly string[], workload: Workload): Promise<unknown> {
  const { setup } = await loadWorkload(workload);
  const ledger = ledgerOf(client);
  const publishNow = async (module: string): Promise<void> => {
    const file = /^std\/\w+$/.test(module)
      ? resolve(ownRoot, "hopper", `${module}.hop`)
      : resolve(dirname(workload.file ?? ""), module);
    const source = readFileSync(file, "utf8");
    const checked = checkSource({ file, text: source });
    if (!checked.ok) throw new Error(checked.reason);
    const { path } = checked.value;
    if (!(await ledger.query(path, "0")).ok)
      await ledger.send(encodeContractCommand({ kind: "publish", path, source }));
  };
  // Modules are published in order, and before the load begins, even if `setup` does not wait for them.
  let published: Promise<void> = Promise.resolve();
  const publish = (module: string): Promise<void> => {
    const result = published.then(() => publishNow(module));
    published = result.catch(() => undefined);
    // A new promise, so that the session reports a failure that `setup` does not handle.
    return result.then();
  };
  return naming(`${workload.name}: setup`, workload.file, async () => {
    const data = await setup?.({ ...sharedOf(workload, owners), ledger, publish });
    await published;
    return JSON.parse(JSON.stringify(data ?? null));
  });
}

/** Returns a function that gives the bytes of a key's next command, or its next query. */
export async function ownCommands(
  client: JunoClient,
  workload: Workload,
  { owners, data }: Prepared,
  random: Random,
): Promise<(key: number) => Promise<Uint8Array | WorkloadQuery>> {
  const { next } = await loadWorkload(workload);
  const known = createKnownModules((question) => publishedModules(client, question));
  const [shared, members] = [sharedOf(workload, owners), client.members()];
  const numbers = owners.map(() => 0);
  return (key) =>
    naming(`${workload.name}: next`, workload.file, async () => {
      const number = numbers[key] ?? 0;
      numbers[key] = number + 1;
      const command = await next({ ...shared, key, number, random: random.below, data });
      if (typeof command === "string" || command instanceof Uint8Array) return encodePayload(command);
      if (isQuery(command)) return command;
      if (typeof command?.module !== "string" || typeof command.command !== "string")
        throw new Error(
          `must return a text, bytes, { module, command, args } or { module, query }, but returned ${inspect(command)}`,
        );
      const call = await resolveCall(known, toJson(command), members);
      if (!call.ok) throw new Error(call.reason);
      return encodeContractCommand(call.value);
    });
}

function isQuery(request: unknown): request is WorkloadQuery {
  const { module, query, command } = Object(request);
  return (
    typeof module === "string" && command === undefined && (typeof query === "string" || query instanceof Uint8Array)
  );
}

/** The error of an import does not say where the syntax is wrong, but Node's own check does. */
function lineOfSyntaxError(file: string): string | undefined {
  return /^.*:(\d+)\n/.exec(spawnSync(process.execPath, ["--check", file], { encoding: "utf8" }).stderr)?.[1];
}

function sharedOf({ accounts, payload }: Workload, owners: readonly string[]): WorkloadSizes {
  return { accounts, payload, principals: owners.map((owner) => `key:${owner}`) };
}

async function naming<Result>(place: string, file: string | undefined, work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof Error)) throw new Error(`${place}: ${typeof error === "string" ? error : inspect(error)}`);
    const thrownAt = error.stack?.split(`${pathToFileURL(file ?? "")}:`)[1]?.match(/^\d+/)?.[0];
    const line =
      thrownAt ?? (error instanceof SyntaxError && file?.endsWith("js") ? lineOfSyntaxError(file) : undefined);
    throw new Error(`${place}: ${error.message}${line === undefined ? "" : ` (line ${line})`}`);
  }
}
