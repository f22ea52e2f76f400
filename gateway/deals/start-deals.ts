/** Starts the thread of deals, and lends it the gateway's client and replica. */

import { randomUUID } from "node:crypto";
import { extname } from "node:path";
import { expose, type Remote } from "comlink";
import { queryWithReceipt } from "../../client/receipts/with-receipt.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import { stuckMs } from "../../cluster/http/limits.ts";
import { stuckText } from "../../cluster/http/readiness.ts";
import { type Health, healthOf } from "../../cluster/status/health.ts";
import { because } from "../../config/files/because.ts";
import { renderGenesis } from "../../config/files/genesis-file.ts";
import { rowQuestion } from "../../deals/public-step.ts";
import { memberOf } from "../../hopper/json/interface.ts";
import { escalateFailure, startCalledThread } from "../../pools/called-thread.ts";
import { signedChanges } from "../../sdk/check-disclosure.ts";
import type { GenesisFile } from "../../sdk/genesis.ts";
import { namedMembersOf } from "../../sdk/named-members.ts";
import { typedAnswer } from "../../state-machine/typed-outcome.ts";
import { quorumOf } from "../../wire/quorum.ts";
import type { Checked } from "../../wire/types.ts";
import { createSubmission, sendPayloads } from "../commands/commands.ts";
import { doubtAboutMembers, requireCurrentMembers } from "../current-members.ts";
import type { Expiries } from "../health.ts";
import { atLeastMs } from "../limits.ts";
import { beforeShowing } from "../replica/fresh-reads.ts";
import type { DealParts } from "./deals-link.ts";
import type { DealsBoot, DealsService } from "./deals-thread.ts";
import type { Ledger } from "./host.ts";

export type Report = { readonly health: readonly Health[]; readonly expiries: Expiries };
export type RunningDeals = {
  readonly report: () => Report;
  readonly service: Remote<DealsService>;
  readonly close: () => Promise<void>;
};

/** Resolves once deals.sqlite is open. After that, an uncaught error of the thread ends the process. */
export async function startDeals(folder: string, parts: DealParts): Promise<Checked<RunningDeals>> {
  const { clusterId: cluster, publicKey, secretSeed } = parts.identity;
  const { timeoutScale } = parts.replica;
  const file = new URL(`./deals-thread${extname(import.meta.filename)}`, import.meta.url);
  const boot: Omit<DealsBoot, "port"> = { folder, data: parts.data, cluster, publicKey, secretSeed, timeoutScale };
  const thread = startCalledThread<DealsService>(file, "gateway/deals", boot);
  const last: Report & { at: number } = { health: [], expiries: {}, at: performance.now() };
  const onReport: Ledger["onReport"] = async (sent) => void Object.assign(last, sent, { at: performance.now() });
  const report = (): Report =>
    performance.now() - last.at < stuckMs ? last : { ...last, health: [healthOf("deals", stuckText(["the deals"]))] };
  expose({ ...ledgerOf(parts), onReport }, thread.endpoint);
  const opened = await thread
    .call(async (service) => await service.open())
    .catch((error: unknown) => ({ ok: false as const, reason: because(error) }));
  if (!opened.ok) {
    await thread.end();
    return opened;
  }
  escalateFailure(thread);
  const close = async (): Promise<void> => {
    await thread.remote.close();
    await thread.end();
  };
  return { ok: true, value: { service: thread.remote, report, close } };
}

function ledgerOf({ commands, replica, identity, warn }: DealParts): Omit<Ledger, "onReport"> {
  const genesis: GenesisFile = JSON.parse(renderGenesis(identity.genesis));
  const isConnected = async (): Promise<boolean> => {
    const { validators } = commands.client.status();
    return validators.filter((one) => one.connected).length > validators.length - quorumOf(validators.length);
  };
  return {
    isConnected,
    readRows: replica.readDeals,
    presentKeys: async (ids) => {
      const { clients } = replica.newest().configuration;
      return ids.map((id) => clients.find((one) => one.id === id)?.publicKey.slice());
    },
    members: async () => namedMembersOf(replica.newest().configuration),
    doubtAboutMembers: (use) => (use === "read" ? doubtAboutMembers(replica) : requireCurrentMembers(replica)),
    send: async (payload) => {
      // The store of deals has the command, and running it twice is impossible, so it needs no row in keys.sqlite.
      const submission = createSubmission(`\ndeal ${randomUUID()}`, new Uint8Array(0), false);
      sendPayloads(commands, submission, [payload]);
      await submission.settled.promise;
      const receipt = submission.sent[0]?.receipt;
      if (receipt === undefined) return undefined;
      await beforeShowing(replica, [receipt]);
      const { ok, text } = showOutcome(receipt.outcome);
      return { index: receipt.index, ok, text };
    },
    prove: async (deal, atLeast) => {
      // The receipt of a forked ledger could replace a stored one that proves later steps.
      if (replica.progress().isForked || !(await isConnected())) return undefined;
      const prover = { query: commands.client.query, completeReceipt: replica.completeReceipt };
      const [{ module, expression }, signal] = [
        rowQuestion(deal),
        AbortSignal.timeout(atLeastMs * replica.timeoutScale),
      ];
      const answer = await queryWithReceipt(prover, `${module}\n${expression}`, { atLeast, signal }).catch(
        () => undefined,
      );
      if (!answer?.receipt) return undefined;
      const { index, outcome, receipt } = answer;
      const head = String(memberOf(memberOf(typedAnswer(showOutcome(outcome)).value, "1"), "head")).slice("0x".length);
      return { index, head, receipt: { ...receipt, changes: signedChanges(genesis, receipt.changes) } };
    },
    warn: async (text) => warn(text),
  };
}
