/** `juno verify` for a disclosure of a private deal. It prints only what follows from signed bytes. */
import { hash } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { interfaceOfModule } from "../../client/contracts/written-call.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import { because } from "../../config/files/because.ts";
import { applyCall, decodeContract, openMachine, type PrivateMachine, tryCall } from "../../deals/private-machine.ts";
import { jsonOfPayments } from "../../deals/public-step.ts";
import { principalOfClient } from "../../gateway/deals/cards.ts";
import type { ModuleInterface } from "../../hopper/json/interface.ts";
import { sha256 } from "../../pools/sha256.ts";
import { checkDisclosure, type Disclosed, type DisclosedStep, type Disclosure } from "../../sdk/check-disclosure.ts";
import type { GenesisFile } from "../../sdk/genesis.ts";
import { membersOf } from "../../sdk/members.ts";
import { membersAfter } from "../../sdk/named-members.ts";
import { readableArguments, readableResult } from "../../sdk/readable-outcome.ts";
import { decodeContractCommand } from "../../state-machine/contract-command.ts";
import { showTypedCall } from "../../state-machine/typed-call.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { type OutputForm, renderItems, visible } from "../print-data.ts";
import { paymentLine, resultLines } from "./use-deal.ts";

type Options = {
  readonly genesis: GenesisFile;
  readonly output: OutputForm;
  readonly save?: string;
  readonly called: ModuleInterface | undefined;
  /** Reports why the disclosure is not valid. */
  readonly refuse: (reason: string) => void;
};

export function verifyDisclosure(context: Context, disclosure: Disclosure, options: Options): void {
  const flaw = flawOrPrint(context, disclosure, options);
  if (flaw !== undefined) options.refuse(flaw);
}

/** Prints a valid disclosure, or returns why it is not valid. */
function flawOrPrint(context: Context, disclosure: Disclosure, options: Options): string | undefined {
  const { genesis, output, save } = options;
  const checked = checkDisclosure(genesis, disclosure);
  if (!checked.ok) return checked.reason;
  const { steps, trust, ...deal } = checked.value;
  const contract = steps[0]?.step === 0 ? steps[0].action : undefined;
  const sources = disclosure.sources === undefined ? contract : Buffer.from(disclosure.sources, "base64");
  const opened = sources === undefined || sources.length === 0 ? undefined : openMachine(sha256, sources);
  if (opened?.ok === false) return `its contract does not compile: ${opened.reason}`;
  const agreed = contract && decodeContract(contract);
  if (opened?.value.module.hash !== agreed?.hash || (sources && decodeContract(sources)?.rules) !== agreed?.rules)
    return "its sources are not those of the deal's contract";
  const isReplayed = opened !== undefined && hasAllCalls(checked.value);
  const wrong = isReplayed ? steps.slice(1).find((step) => !replays(opened.value, step)) : undefined;
  if (wrong !== undefined) return `replaying the call of step ${wrong.step} gives a different result`;
  const called = opened === undefined ? options.called : interfaceOfModule(opened.value.module);
  const nameOf = namesIn(genesis, disclosure);
  const members = membersAfter(genesis, disclosure.receipt.changes);
  const reader = { members, find: (path: string) => (path === called?.path ? called : undefined) };
  const shown = steps.map((step) => ({
    ...showStep(step, called),
    receivedBy: deal.parties.filter((one) => one !== step.by),
  }));
  const version = opened && { path: opened.value.module.path, hash: opened.value.module.hash };
  const lines = [
    `Valid: deal ${deal.deal} of cluster ${genesis.name} at index ${deal.index}, signed by ${trust.signedText}`,
    `trust     ${trust.restsOnText}`,
    ...deal.parties.map((party) => `party     ${nameOf(party)} (${party})`),
    ...(version
      ? [
          `contract  ${version.path}, version ${version.hash.slice(0, 16)}${isReplayed ? "; all calls replay to their results" : ""}`,
        ]
      : []),
    ...shown.flatMap(({ step, by, receivedBy, time, call, text, payments, documents }) => [
      `step ${step} of ${deal.lastStep} by ${nameOf(by)} at ${time}`,
      `  submitted by ${nameOf(by)} alone${receivedBy.length > 0 ? `; only received by ${receivedBy.map(nameOf).join(", ")}` : ""}`,
      ...(call === undefined
        ? []
        : [`  call      ${call.module}.${call.command} ${JSON.stringify(readableArguments(reader, call))}`]),
      ...resultLines(text && readableResult(reader, text, call)),
      ...payments.map((one) => paymentLine(one, members)),
      ...documents.map((one) => `  document  ${one.name}, ${one.type}, ${one.bytes} bytes, SHA-256 ${one.sha256}`),
    ]),
  ];
  const verified = { ...deal, trust, ...(version && { contract: version, isReplayed }), steps: shown };
  context.process.stdout.write(renderItems(output, [verified], () => lines.map(visible).join("\n")));
  try {
    if (save !== undefined) saveDocuments(save, steps);
  } catch (error) {
    fail(context, exitCodes.failed, `the documents are not saved: ${because(error)}`);
  }
  return undefined;
}

function hasAllCalls({ steps, lastStep }: Disclosed): boolean {
  return (
    steps.length === lastStep + 1 && steps.every(({ action, outcome }) => action !== undefined && outcome !== undefined)
  );
}

function replays(machine: PrivateMachine, { action, outcome, by, time, payments }: DisclosedStep): boolean {
  if (action === undefined || outcome === undefined || action.length === 0)
    return payments.length === 0 && outcome?.length === 0;
  const call = { payload: action, by, time };
  const paysSo = (importsPay: boolean): boolean => {
    const tried = tryCall(machine, call, { importsPay });
    return tried.ok && JSON.stringify(jsonOfPayments(tried.value.payments)) === JSON.stringify(payments);
  };
  return [true, false].some(paysSo) && applyCall(machine, call, outcome);
}

/** The names of clients come from the genesis and the proven changes, never from a card. */
function namesIn(genesis: GenesisFile, { receipt }: Disclosure): (party: string) => string {
  const members = membersOf(genesis, receipt.changes);
  const names = new Map<string | undefined, string>();
  for (const { configuration } of members.ok ? members.value.configurations : [])
    for (const { id, name } of configuration.clients) names.set(principalOfClient(configuration, id), name);
  return (party) => names.get(party) ?? "no client";
}

function showStep(
  { step, by, time, payments, action, outcome, documents }: DisclosedStep,
  called: ModuleInterface | undefined,
) {
  const command = step === 0 || action === undefined ? undefined : decodeContractCommand(action);
  return {
    step,
    by,
    time: new Date(time).toISOString(),
    call: command?.kind === "call" ? showTypedCall(command, called) : undefined,
    text: outcome === undefined || outcome.length === 0 ? undefined : showOutcome(outcome).text,
    payments,
    documents: documents.map(({ seal, name, type, content }) => ({
      seal,
      name,
      type,
      bytes: content.length,
      sha256: hash("sha256", content),
    })),
  };
}

/** Overwrites nothing. The step and the position stand before each name, since names may repeat. */
function saveDocuments(folder: string, steps: readonly DisclosedStep[]): void {
  mkdirSync(folder, { recursive: true });
  for (const { step, documents } of steps)
    for (const [i, { name, content }] of documents.entries())
      writeFileSync(join(folder, `${step}.${i + 1}-${name.slice(-60)}`), content, { flag: "wx", mode: 0o600 });
}
