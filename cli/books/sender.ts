/** Sends calls of `std/books`: signed by the client of the flags, or with `--via-gateway` by the gateway. */

import type { JunoClient } from "../../client/client.ts";
import { StillPending } from "../../client/job.ts";
import { ledgerOf } from "../../client/ledger.ts";
import { openClient } from "../../client/open-client.ts";
import { because } from "../../config/files/because.ts";
import { commandLine } from "../../config/juno-command.ts";
import { isFaulty } from "../../hopper/ir/standard-versions.ts";
import { booksModule } from "../../sdk/books.ts";
import { GatewayError } from "../../sdk/errors.ts";
import { beginSending, sendOnce } from "../../sdk/send.ts";
import type { Call, ModuleSummary, Result } from "../../sdk/types.ts";
import { faultyText } from "../contract/faulty-modules.ts";
import { exitCodes } from "../exit-codes.ts";
import { plainReason } from "../plain-reason.ts";
import { visible } from "../print-data.ts";
import { Stop } from "../stop.ts";
import { waitingFor } from "../waiting-notice.ts";
import type { SenderFlags, Session } from "./session.ts";

export type Sent = Pick<Result, "index" | "ok" | "text" | "fault">;

export type Sender = AsyncDisposable & {
  /** Undefined if the gateway signs. */
  readonly client: JunoClient | undefined;
  /** How many calls of `send` may be open, so that the commands still keep their order. */
  readonly openMax: number;
  /** Rejects with `Stop` if a command has no result within `--timeout`. */
  readonly send: (calls: readonly Call[]) => Promise<readonly Sent[]>;
  /** A log index after all commands that have had a result. A gateway waits for its own commands without being asked. */
  readonly newestIndex: () => Promise<number>;
};

const safeToRepeat = "Commands that were sent may still take effect. It is safe to run the same command again";

export function timeoutSignal({ timeout }: SenderFlags): AbortSignal {
  return timeout > 0 ? AbortSignal.timeout(timeout * 1000) : new AbortController().signal;
}

/** Throws `Stop` if the cluster has the module in which anyone may debit any account. */
export async function refuseFaultyModule({ gateway }: Session): Promise<void> {
  const published = await gateway.json<ModuleSummary>(`/v1/modules/${booksModule}`).catch((error: unknown) => {
    if (error instanceof GatewayError && error.status === 404) return undefined;
    throw error;
  });
  if (published !== undefined && isFaulty(published)) throw new Stop(faultyText(booksModule), exitCodes.failed);
}

export async function openSender(session: Session, flags: SenderFlags): Promise<Sender> {
  const { context, gateway } = session;
  await refuseFaultyModule(session);
  if (flags.viaGateway) {
    const send: Sender["send"] = async (calls) => {
      const sending = beginSending({ signal: timeoutSignal(flags), short: true });
      const body = { commands: calls.map((call) => ({ call })) };
      const answer = await sendOnce<{ results: Result[] }>(gateway, "/v1/batch", body, sending).catch((error) => {
        if (error instanceof GatewayError && error.effect === "never") throw error;
        throw new Stop(`${visible(because(error))}. ${safeToRepeat}`, exitCodes.pending);
      });
      return answer.results;
    };
    return {
      client: undefined,
      openMax: 1,
      send,
      newestIndex: async () => 0,
      [Symbol.asyncDispose]: async () => undefined,
    };
  }
  const opened = await openClient(flags, context.process.env);
  if (!opened.ok) throw new Stop(`${opened.reason}\nWithout a client's files, --via-gateway lets the gateway sign.`);
  const { client } = opened.value;
  const ledger = ledgerOf(client);
  const stop = (error: unknown): never => {
    if (!(error instanceof StillPending)) throw new Stop(visible(because(error)), exitCodes.failed);
    throw new Stop(`no result in time: ${waitingFor(client.status())}. ${safeToRepeat}`, exitCodes.pending);
  };
  const send: Sender["send"] = (calls) =>
    ledger.sendAll(calls, { signal: timeoutSignal(flags), short: true }).catch(stop);
  const newestIndex = async (): Promise<number> => {
    const signal = timeoutSignal(flags);
    const answer = await client.query(`${booksModule}\n0`, { signal }).catch((error: unknown) => {
      if (!signal.aborted) return stop(error);
      throw new Stop(`no answer in time, and nothing was sent: ${waitingFor(client.status())}`, exitCodes.pending);
    });
    return answer.index;
  };
  return { client, openMax: 4, send, newestIndex, [Symbol.asyncDispose]: client.close };
}

/** Later verbs read from the gateway, which learns of an entry a moment after the client. */
export async function untilGatewayHas({ books, context }: Session, index: number): Promise<void> {
  await books.list({ name: "", atLeast: index }).catch((error: unknown) => {
    context.process.stderr.write(`warning: the gateway may not show this yet: ${visible(because(error))}\n`);
  });
}

const reasons: Readonly<Record<string, string>> = {
  ReferenceTaken:
    "the book has another posting with this reference; use another reference, or, if this one corrects it, reverse that one first",
  PeriodClosed: "the book is closed up to this day or a later one; use a later day",
  NotOwner: "the owner of an account has not signed; see --client and --cosigner",
  NotKeeper: "only the keeper adds an account, or enters a posting that changes no balance",
  NoAccount: "the book has no such account",
  BeforePosting: "a reversal cannot be dated before its posting; use a later day",
  NotSigned: "the book's keeper has not signed; see --client and --cosigner",
  BelowFloor: "an account's balance would be below its floor",
  NoPosting: "the book has no posting with this reference",
  AlreadyReversed: "this posting has been reversed before",
  Unbalanced: "the legs do not add up to 0",
  LongMemo: "the memo is too long; shorten it",
  BadName: "a name is empty, too long, or has a control character",
  BadReference: "the reference is empty, too long, or has a control character",
  NoSuchModule: `the cluster does not have std/books yet, and a gateway does not publish modules. On a machine with a client's files, run once: ${commandLine("contract", "publish", "std/books")}`,
  NotPublisher: `only the cluster's publishers may publish std/books; one of them runs: ${commandLine("contract", "publish", "std/books")}`,
};

/** Why the ledger has refused a command, in the words of an accountant. */
export function reasonOf({ fault, text }: Pick<Sent, "fault" | "text">): string {
  const reason = fault !== undefined && Object.hasOwn(reasons, fault.name) ? reasons[fault.name] : plainReason(text);
  return fault === undefined ? visible(text) : `${fault.name}${reason === undefined ? "" : `: ${reason}`}`;
}
