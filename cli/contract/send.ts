/** `juno send`: sends commands, one after the other. */

import type { JunoClient } from "../../client/client.ts";
import { ClusterReplaced, ReadOnly, StillPending } from "../../client/job.ts";
import { hasApplication } from "../../client/open-client.ts";
import { receiptOfResult } from "../../client/receipts/with-receipt.ts";
import type { ShownOutcome } from "../../client/shown-outcome.ts";
import { juno } from "../../config/juno-command.ts";
import { contractsOffText } from "../../state-machine/application.ts";
import { parse } from "../../state-machine/demo/parse.ts";
import { typedOutcome } from "../../state-machine/typed-outcome.ts";
import { payloadBytesMax } from "../../wire/limits.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { plainReason } from "../plain-reason.ts";
import { type OutputForm, renderItems, visible, visibleNotation } from "../print-data.ts";
import { type ClientFlags, withClient } from "../with-client.ts";
import { saveReceipt } from "./save-receipt.ts";
import { sendWhole } from "./send-whole.ts";

export type SendFlags = ClientFlags & { readonly output: OutputForm };
/** For a verb whose output is about something else: only refusals are printed, to stderr. */
export type Quiet = { readonly isQuiet?: boolean };
/** The file for the receipt of the last command. */
export type ReceiptFlag = { readonly receipt?: string };

/** A result, an answer that needed no command, or a command without a result. */
export type Sent =
  | ShownOutcome
  | Pick<ShownOutcome, "ok" | "text" | "diff">
  | { readonly request: number | null; readonly pending: true; readonly readOnly?: string };

export async function send(this: Context, flags: SendFlags, ...commands: readonly string[]): Promise<void> {
  const isDemo = !hasApplication(flags, this.process.env);
  if (!isDemo && commands.some((one) => Buffer.byteLength(one) > payloadBytesMax))
    return fail(this, exitCodes.usage, `a command has at most ${payloadBytesMax} bytes; split it`);
  for (const command of isDemo ? commands : []) {
    const parsed = parse(command);
    if (parsed.ok) continue;
    fail(
      this,
      exitCodes.usage,
      `${command}\n${" ".repeat(parsed.position)}^\n${parsed.text}\n${parsed.hint}`.trimEnd(),
    );
    return;
  }
  await sendPayloads(this, flags, commands);
}

/** Sends commands one after the other, prints their results, and sets the exit code. */
export async function sendPayloads(
  context: Context,
  flags: SendFlags & ReceiptFlag & Quiet,
  commands: readonly (string | Uint8Array)[],
): Promise<void> {
  await withClient(context, flags, async (client, signal) => {
    if (client.hasApplication && commands.some((one) => typeof one !== "string"))
      return fail(context, exitCodes.usage, contractsOffText);
    const items = await sendInOrder(context, client, commands, signal);
    printSent(context, flags, items, commands.length);
    const last = items.at(-1);
    if (flags.receipt === undefined || last === undefined || !("index" in last)) return;
    saveReceipt(context, flags.receipt, await receiptOfResult(client, { ...last, client: client.id }, signal));
  });
}

/** Prints the results of the first of `count` commands, and sets the exit code. */
export function printSent(context: Context, flags: SendFlags & Quiet, items: readonly Sent[], count: number): void {
  const { output, isQuiet } = flags;
  const refused = items.filter((item) => !("pending" in item) && !item.ok);
  if (!isQuiet) context.process.stdout.write(renderItems(output, items.filter(shown(output)), asText));
  else if (refused.length > 0) context.process.stderr.write(`${asText(refused)}\n`);
  report(context, items, count);
}

/** It ends after a command without a result. */
export async function sendInOrder(
  context: Context,
  client: JunoClient,
  commands: readonly (string | Uint8Array)[],
  signal: AbortSignal,
): Promise<Sent[]> {
  const items: Sent[] = [];
  for (const command of commands) {
    try {
      const outcome = await sendWhole(context, client, command, signal);
      items.push({ ...outcome, ...typedOutcome({ ...outcome, changes: outcome.diff }) });
    } catch (error) {
      if (!(error instanceof StillPending)) throw error;
      if (error instanceof ClusterReplaced) context.process.stderr.write(`${error.message}\n`);
      const readOnly = error instanceof ReadOnly ? { readOnly: error.reason } : {};
      items.push({ request: error.requests[0] ?? null, pending: true, ...readOnly });
      break;
    }
  }
  return items;
}

/** A pending command is part of JSON output; for people, `report` prints it to stderr. */
function shown(form: OutputForm): (item: Sent) => boolean {
  return (item) => form !== "table" || !("pending" in item);
}

function asText(items: readonly Sent[]): string {
  return items
    .flatMap((item) => ("pending" in item ? "" : [shownText(item.text), plainReason(item.text) ?? []].flat()))
    .join("\n");
}

/** Nodes repeat the names in a refused command, which may come from a stranger's file. */
export function shownText(text: string): string {
  return /^Error: (module|no account of) /.test(text)
    ? visible(text)
    : text.split("\n").map(visibleNotation).join("\n");
}

function report(context: Context, items: readonly Sent[], count: number): void {
  const last = items.at(-1);
  if (last !== undefined && "pending" in last) {
    const what = last.request === null ? "was not sent" : `(request ${last.request}) may still take effect`;
    const why =
      last.readOnly === undefined ? "no result in time" : `the cluster is read-only: ${visible(last.readOnly)}`;
    const rest = count > items.length ? `; ${count - items.length} more were not sent` : "";
    fail(context, exitCodes.pending, `${why}: command ${items.length} ${what}${rest}. Next: ${juno} status`);
  } else if (items.some((item) => !("pending" in item) && !item.ok)) {
    context.process.exitCode = exitCodes.failed;
  }
}
