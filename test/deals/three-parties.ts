/** Three organisations found a cluster. Each runs a validator and a gateway, as processes, and has a folder of its own. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, globSync, mkdirSync, mkdtempSync, openSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { dealFolderOf, readGatewayConfig } from "../../config/gateway-config.ts";
import { type Deal, type HttpLedger, openLedger } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import type { Ended } from "../cli/juno-process.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterOf, junoEntry, oneThread, type TestCluster } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";

export type Organisation = {
  readonly name: string;
  readonly dir: string;
  readonly url: string;
  /** Where partners dial it. */
  readonly address: string;
  readonly cardFile: string;
  /** Runs a verb with `--dir`. After a step of a deal, it waits until the partners have that step. */
  readonly juno: (...args: string[]) => Promise<Ended>;
  /** The same; throws unless it succeeds, and returns its output. */
  readonly must: (...args: string[]) => Promise<string>;
  /** With the token of `juno deal`. Its steps wait for the partners too; a test that wants lag uses plain HTTP. */
  readonly ledger: () => HttpLedger;
  readonly token: () => string;
  /** Waits until this probe succeeds; default: /readyz. */
  readonly start: (probe?: string) => Promise<void>;
  readonly signal: (signal: NodeJS.Signals) => void;
  readonly stop: (signal?: NodeJS.Signals) => Promise<void>;
};

export type Parties = {
  readonly root: string;
  readonly cluster: TestCluster;
  readonly east: Organisation;
  readonly north: Organisation;
  readonly west: Organisation;
  readonly dispose: () => Promise<void>;
};

const names = ["east", "north", "west"];

/** The organisations whose gateways run and are not suspended. */
const answering = new Set<Organisation>();

async function must(args: readonly string[], run: typeof runJunoHere = runJunoHere): Promise<string> {
  const { code, stdout, stderr } = await run(args);
  if (code !== 0) throw new Error(`juno ${args.join(" ")} ended with ${code}: ${stderr}`);
  return stdout.trim();
}

export async function foundParties(nodeSettings: Readonly<Record<string, string>>): Promise<Parties> {
  const root = mkdtempSync(join(tmpdir(), "juno-deals-"));
  const cards = names.map((name) => join(root, `${name}.card`));
  for (const name of names) {
    const places = ["--dir", join(root, name), "--out", join(root, `${name}.card`)];
    await must(["found", "card", "--name", name, "--host", "127.0.0.1", "--base-port", "0", ...places]);
  }
  for (const name of names) await must(["found", "join", ...cards, "--name", "trade", "--dir", join(root, name)]);
  const nodes = names.flatMap((name) => accepted(findCluster(join(root, name))).nodes);
  const cluster = clusterOf({ ...accepted(findCluster(join(root, "north"))), dir: root, nodes });
  for (const { id } of nodes) cluster.start(id, { ...oneThread, ...nodeSettings });
  return partiesIn(root, cluster);
}

/** The same gateways as clients 0 to 2 of one validator, which has the folder `cluster`. */
export async function initParties(): Promise<Parties> {
  const root = mkdtempSync(join(tmpdir(), "juno-deals-"));
  await must(["init", "-n", "1", "--base-port", "0", "--dir", join(root, "cluster")]);
  const cluster = clusterOf({ ...accepted(findCluster(join(root, "cluster"))), dir: root });
  cluster.start(0, oneThread);
  for (const [i, port] of (await freePorts(names.length, "127.0.0.1")).entries()) {
    const folder = join(root, `${names[i]}/gateway`);
    mkdirSync(folder, { recursive: true });
    const settings = `listen = "http://127.0.0.1:${port}"\nclient = "../../cluster/client${i}/config.toml"`;
    writeFileSync(join(folder, "config.toml"), `[gateway]\n${settings}\n`);
  }
  return partiesIn(root, cluster);
}

async function partiesIn(root: string, cluster: TestCluster): Promise<Parties> {
  const ports = await freePorts(names.length, "127.0.0.1");
  const all = names.map((name, i) => organisation(root, name, `127.0.0.1:${ports[i]}`));
  const [east, north, west] = all as [Organisation, Organisation, Organisation];
  const dispose = async () => {
    await Promise.all(all.map((one) => one.stop("SIGKILL")));
    await cluster.dispose();
  };
  return { root, cluster, east, north, west, dispose };
}

/** Its folder is `name` in `root`. */
export function organisation(root: string, name: string, address: string): Organisation {
  const dir = join(root, name);
  const config = join(dir, "gateway/config.toml");
  const { listen: url, client } = accepted(readGatewayConfig(config, {}, {})).gateway;
  const token = () => readFileSync(join(dealFolderOf(client), "token"), "utf8").trim();
  let child: ChildProcess | undefined;
  const juno = async (args: readonly string[]): Promise<Ended> => {
    const ended = await runJunoHere([...args, "--dir", dir]);
    const [group, verb = "", deal = ""] = args;
    if (group === "deal" && ["open", "call", "attach"].includes(verb) && ended.code === 0)
      await untilPartnersHave(self, verb === "open" ? ended.stdout.trim() : deal);
    return ended;
  };
  const self: Organisation = {
    ...{ name, dir, url, address, token, cardFile: join(root, `${name}.partner`) },
    juno: (...args) => juno(args),
    must: (...args) => must(args, juno),
    ledger: () => waitingForPartners(self),
    signal: (signal) => {
      child?.kill(signal);
      if (signal === "SIGSTOP") answering.delete(self);
      if (signal === "SIGCONT") answering.add(self);
    },
    start: async (probe = "/readyz") => {
      const log = openSync(join(dir, "gateway.log"), "a");
      const settings = ["--set", "gateway.accessLog=true", "--set", "gateway.keepEntries=10"];
      child = spawn(process.execPath, [junoEntry, "gateway", "--config", config, ...settings], {
        stdio: ["pipe", log, log],
      });
      closeSync(log);
      await eventually(
        `${name}'s gateway`,
        async () => (await fetch(url + probe).catch(() => undefined))?.ok || undefined,
      );
      answering.add(self);
    },
    stop: async (signal = "SIGTERM") => {
      answering.delete(self);
      if (child?.kill(signal)) await once(child, "exit");
      child = undefined;
    },
  };
  return self;
}

/** A text as it is, in hex, in UTF-16, and in base64 at each of the three alignments. */
export function formsOf(text: string): Buffer[] {
  const aligned = [0, 1, 2].map((skipped) => Buffer.from(text.slice(skipped)).toString("base64").slice(0, -4));
  return [
    ...[text, Buffer.from(text).toString("hex"), ...aligned].map((one) => Buffer.from(one)),
    Buffer.from(text, "utf16le"),
  ];
}

export function hasText(bytes: Buffer | string, text: string): boolean {
  const searched = typeof bytes === "string" ? Buffer.from(bytes) : bytes;
  return formsOf(text).some((form) => searched.includes(form));
}

/** The files below a folder that have the text in any form. */
export function filesWith(folder: string, text: string): string[] {
  return globSync("**", { cwd: folder }).filter((file) => {
    const path = join(folder, file);
    try {
      return statSync(path).isFile() && hasText(readFileSync(path), text);
    } catch (error) {
      // Running programs replace some files.
      if (Object(error).code === "ENOENT") return false;
      throw error;
    }
  });
}

const plainLedger = ({ url, token }: Organisation): HttpLedger => openLedger(url, { token });

function waitingForPartners(party: Organisation): HttpLedger {
  const ledger = plainLedger(party);
  const waiting = <Opened extends Pick<Deal, "id" | "send" | "attach"> & { readonly call: object }>(
    deal: Opened,
  ): Opened => {
    const thenWait =
      <Args extends unknown[], Step>(take: (...args: Args) => Promise<Step>) =>
      async (...args: Args): Promise<Step> => {
        const step = await take(...args);
        await untilPartnersHave(party, deal.id);
        return step;
      };
    const call = Object.fromEntries(Object.entries(deal.call).map(([name, take]) => [name, thenWait(take)]));
    return { ...deal, call, send: thenWait(deal.send), attach: thenWait(deal.attach) };
  };
  const deals: HttpLedger["deals"] = {
    ...ledger.deals,
    get: async (id, contract) => waiting(await ledger.deals.get(id, contract)),
    open: async (contract, options) => {
      const deal = await ledger.deals.open(contract, options);
      await untilPartnersHave(party, deal.id);
      return waiting(deal);
    },
  };
  return { ...ledger, deals };
}

/** A step is answered even if a partner lacks it yet. Until the partner has it, its number is no `after` there. */
export async function untilPartnersHave(party: Organisation, deal: string): Promise<void> {
  const stateAt = async (member: Organisation) => (await plainLedger(member).deals.get(deal)).state();
  const { steps, parties } = await eventually(`the deal at ${party.name}`, () => stateAt(party).catch(() => undefined));
  for (const partner of answering) {
    await eventually(`step ${steps} at ${partner.name}`, async () => {
      const card = await plainLedger(partner)
        .deals.party()
        .catch(() => undefined);
      if (card === undefined) return false;
      if (!parties.some(({ principal }) => principal === card.principal)) return true;
      const state = await stateAt(partner).catch(() => undefined);
      return state !== undefined && state.steps >= steps;
    });
  }
}
