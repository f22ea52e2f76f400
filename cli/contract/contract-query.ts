/** `juno contract query`: reads the state of contracts, from the running cluster or from a ledger file at any log index. */

import { hasApplication } from "../../client/open-client.ts";
import type { Answer } from "../../client/queries.ts";
import { queryWithReceipt, type WithReceipt } from "../../client/receipts/with-receipt.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import { stateAt } from "../../cluster/replica/state-at.ts";
import { loadNamedVersions } from "../../config/files/application-file.ts";
import { namesUsedIn, resolveNames, warningsOfNames } from "../../hopper/json/member-names.ts";
import { adviceOnAnswer } from "../../state-machine/query-advice.ts";
import { typedAnswer } from "../../state-machine/typed-outcome.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { type OutputForm, renderItems } from "../print-data.ts";
import { createProgress } from "../progress.ts";
import { ledgerToAudit, type TrustedGenesis } from "../storage/audit.ts";
import { waitingFor } from "../waiting-notice.ts";
import { type ClientFlags, withClient } from "../with-client.ts";
import { askMembers } from "./ask-members.ts";
import { saveReceipt } from "./save-receipt.ts";
import { shownText } from "./send.ts";

export type QueryFlags = ClientFlags &
  Pick<TrustedGenesis, "genesis"> & {
    readonly output: OutputForm;
    readonly atLeast?: number;
    readonly ledger?: readonly string[];
    readonly application?: readonly string[];
    readonly at?: number;
    readonly receipt?: string;
  };

export async function contractQuery(this: Context, flags: QueryFlags, module: string, typed: string): Promise<void> {
  const { ledger, at, genesis, atLeast } = flags;
  const isOpaque =
    flags.application !== undefined || (genesis === undefined && hasApplication(flags, this.process.env));
  const asked = await askMembers(this, flags, ledger === undefined && !isOpaque && namesUsedIn(typed).length > 0);
  if (!asked.ok) return fail(this, asked.code, asked.reason);
  const members = asked.value;
  const named = isOpaque ? ({ ok: true, value: typed } as const) : resolveNames(members, typed);
  if (!named.ok) return fail(this, exitCodes.usage, named.reason);
  const expression = named.value;
  for (const warning of isOpaque ? [] : warningsOfNames(members, typed))
    this.process.stderr.write(`warning: ${warning}\n`);
  if (ledger === undefined) {
    if (at === undefined && genesis === undefined) await askCluster(this, flags, module, expression);
    else fail(this, exitCodes.usage, "--at and --genesis are for a ledger file; name the file with --ledger");
  } else if (flags.receipt !== undefined)
    fail(this, exitCodes.usage, "--receipt needs running validators; leave --ledger out");
  else if (atLeast === undefined) await askLedger(this, { ...flags, ledger }, module, expression);
  else fail(this, exitCodes.usage, "--at-least is for a running cluster; with --ledger, choose the index with --at");
}

/** Prints the answer that f+1 validators agree on. */
async function askCluster(context: Context, flags: QueryFlags, module: string, expression: string): Promise<void> {
  const { atLeast = 0 } = flags;
  await withClient(context, flags, async (client, signal) => {
    const [question, options] = [`${module}\n${expression}`, { atLeast, signal }];
    const asked =
      flags.receipt === undefined ? client.query(question, options) : queryWithReceipt(client, question, options);
    const answer = await asked.catch((error: unknown) => error);
    if (answer instanceof Error) {
      const usage = answer instanceof RangeError;
      fail(
        context,
        usage ? exitCodes.usage : exitCodes.pending,
        usage ? answer.message : `no answer: ${answer.message}; ${waitingFor(client.status())}`,
      );
      return;
    }
    const { index, nodes, outcome, ...receipt } = answer as Answer & WithReceipt;
    const { ok, text } = showOutcome(outcome);
    const validators = nodes.toSorted((a, b) => a - b);
    const place = `  at index ${index}, according to validators ${validators.join(" and ")}`;
    const items = [{ index, ok, text, validators, ...typedAnswer({ ok, text }) }];
    context.process.stdout.write(renderItems(flags.output, items, () => `${shownText(text)}\n${place}`));
    if (flags.receipt !== undefined) saveReceipt(context, flags.receipt, receipt);
    if (!ok) reportRefusal(context, text);
  });
}

async function askLedger(
  context: Context,
  flags: QueryFlags & { readonly ledger: readonly string[] },
  module: string,
  expression: string,
): Promise<void> {
  const audited = await ledgerToAudit(context, flags, flags.ledger);
  if (audited === undefined) return;
  const loaded = await loadNamedVersions(audited.genesis, flags.application ?? []);
  if (!loaded.ok) return fail(context, exitCodes.usage, loaded.reason);
  const { stdout, stderr } = context.process;
  const progress = createProgress(stderr, "entries");
  const state = stateAt({ ...audited, onProgress: progress.update }, flags.at);
  progress.finish();
  if (!state.ok && state.isUsage) return fail(context, exitCodes.usage, state.reason);
  if (!state.ok) {
    fail(context, flags.at === undefined ? exitCodes.verification : exitCodes.failed, state.reason);
    return;
  }
  const { stateMachine, index, doubt } = state.value;
  if (doubt !== undefined) stderr.write(`warning: ${doubt}\n`);
  const bytes = new TextEncoder().encode(`${module}\n${expression}`);
  const { ok, text } = showOutcome(stateMachine.query(bytes));
  stdout.write(
    renderItems(
      flags.output,
      [{ index, ok, text, ...typedAnswer({ ok, text }) }],
      () => `${shownText(text)}\n  at index ${index}`,
    ),
  );
  if (!ok) reportRefusal(context, text);
}

/** The answer itself is printed already. */
function reportRefusal({ process }: Context, text: string): void {
  for (const advice of adviceOnAnswer(text)) process.stderr.write(`hint: ${advice}\n`);
  process.exitCode = exitCodes.failed;
}
