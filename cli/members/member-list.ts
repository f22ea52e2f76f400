/** `juno member list`: all members, and what each node says of itself. */
import type { NodeSurvey, Survey } from "../../client/operator.ts";
import { commandLine } from "../../config/juno-command.ts";
import { approversOf, thresholdOf } from "../../wire/configuration.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { type OutputForm, renderItems, visible } from "../print-data.ts";
import { createProgress } from "../progress.ts";
import { showTable } from "../text-table.ts";
import { showIndex } from "./change/describe.ts";
import { type Opened, type OperatorFlags, withOperator } from "./change/open-operator.ts";
import type { Node } from "./change/steps.ts";

export type MemberListFlags = OperatorFlags & { readonly output: OutputForm; readonly wait: boolean };

const waitPollMs = 500;
/** Nodes answer at different times, so one that has the log may seem this far behind. */
const caughtUpEntries = 1000;

type Row = {
  readonly role: "validator" | "standby" | "client" | "admin";
  readonly id: number;
  readonly name: string;
  readonly publicKey: string;
  readonly state: string;
  /** Why a node that is to become a validator is none yet. */
  readonly waits?: string;
  readonly peers?: string;
  readonly clients?: string;
  readonly version?: string;
  readonly commitIndex?: number;
  readonly behind?: number;
};

export async function memberList(this: Context, flags: MemberListFlags): Promise<void> {
  const shown = await (flags.wait ? surveyOnceJoined(this, flags) : surveyNow(this, flags));
  if (!shown.ok) {
    fail(this, exitCodes.failed, shown.reason);
    return;
  }
  const { configuration } = shown.value.inForce;
  const rows = rowsOf(shown.value);
  if (flags.output === "table") this.process.stdout.write(`${headline(shown.value)}\n`);
  else if (configuration.readOnly !== "") this.process.stderr.write(`read-only: ${visible(configuration.readOnly)}\n`);
  this.process.stdout.write(renderItems(flags.output, rows, () => [table(rows), ...waitingLines(rows)].join("\n")));
}

function surveyNow(context: Context, flags: OperatorFlags): Promise<Checked<Survey>> {
  return withOperator(context, flags, async ({ survey }) => survey);
}

async function surveyOnceJoined(context: Context, flags: OperatorFlags): Promise<Checked<Survey>> {
  const waited = await withOperator(context, flags, (opened) => untilJoined(context, opened));
  if (!waited.ok) return waited;
  // Connect again: the link to a node that has started meanwhile may still be waiting for its next dial.
  const fresh = await surveyNow(context, flags);
  return fresh.ok ? fresh : waited;
}

/** Shows how much of the log the nodes have that are about to become validators, until they are. */
async function untilJoined({ process: { stderr } }: Context, { operator, survey }: Opened): Promise<Survey> {
  const progress = createProgress(stderr, "entries");
  let now = survey;
  const said = new Set<string>();
  for (;;) {
    const { joining } = now.inForce.configuration;
    if (joining === undefined) break;
    for (const line of waitingLines(rowsOf(now))) {
      if (!said.has(line)) stderr.write(`${line}\n`);
      said.add(line);
    }
    const indexes = joining.join.map((id) => now.nodes.get(id)?.report?.commitIndex ?? 0);
    const highest = Math.max(...[...now.nodes.values()].map(({ report }) => report?.commitIndex ?? 0));
    progress.update(Math.min(...indexes), highest);
    await new Promise((resolve) => setTimeout(resolve, waitPollMs));
    now = await operator.survey(waitPollMs);
  }
  progress.finish();
  // `juno verify` checks receipts against the stored configuration, so that must have the new validators.
  await operator.untilConfirmed();
  return now;
}

/** Such as `configuration #184,101, 2 of 3 admins approve changes`. */
function headline({ inForce: { configuration } }: Survey): string {
  const kind = configuration.admins.length > 0 ? "admins" : "validators";
  const approval = `${thresholdOf(configuration)} of ${approversOf(configuration).length} ${kind} approve changes`;
  const readOnly = configuration.readOnly === "" ? "" : `\nREAD-ONLY: ${visible(configuration.readOnly)}`;
  return `configuration ${showIndex(configuration.index)}, ${approval}${readOnly}`;
}

function rowsOf({ inForce: { configuration }, nodes }: Survey): Row[] {
  const { validators, standbys, clients, admins, joining } = configuration;
  const highest = Math.max(0, ...[...nodes.values()].map(({ report }) => report?.commitIndex ?? 0));
  const node = (role: Row["role"], state: (id: number) => string) => (member: (typeof validators)[number]) => ({
    ...listed(role, member),
    state: stateOf(nodes.get(member.id), state(member.id)),
    ...(member.peers === "" ? {} : { peers: member.peers, clients: member.clients }),
    ...(joining?.join.includes(member.id)
      ? { waits: whyWaiting(member, joining.ready, reportOf(nodes.get(member.id), highest).behind) }
      : {}),
    ...reportOf(nodes.get(member.id), highest),
  });
  return [
    ...validators.map(node("validator", (id) => (joining?.leave.includes(id) ? "leaves" : "votes"))),
    ...standbys.map(node("standby", (id) => (joining?.join.includes(id) ? "joins when caught up" : "follows"))),
    ...clients.map((member) => ({ ...listed("client", member), state: "" })),
    ...admins.map((member) => ({ ...listed("admin", member), state: "" })),
  ];
}

function whyWaiting({ id, name, peers, clients }: Node, ready: readonly number[], behind: number | undefined): string {
  if (ready.includes(id)) return "it is ready, and joins together with the others";
  const update = commandLine("member", "update", name);
  if (behind === undefined)
    return `it cannot be reached at ${clients}; start it, or correct its addresses with ${update}`;
  if (behind > caughtUpEntries) return "it is fetching the log";
  return `too few validators have reached it at ${peers}; if this persists, open the port, or correct it with ${update}`;
}

function waitingLines(rows: readonly Row[]): string[] {
  return rows.flatMap(({ name, waits }) => (waits === undefined ? [] : [`${name} waits: ${waits}`]));
}

function listed(role: Row["role"], { id, name, publicKey }: { id: number; name: string; publicKey: Uint8Array }) {
  return { role, id, name, publicKey: Buffer.from(publicKey).toString("hex") };
}

function stateOf(survey: NodeSurvey | undefined, state: string): string {
  return survey?.report === undefined ? "no answer" : state;
}

function reportOf(survey: NodeSurvey | undefined, highest: number): Pick<Row, "version" | "commitIndex" | "behind"> {
  if (survey?.report === undefined) return {};
  const { version, commitIndex } = survey.report;
  return { version, commitIndex, behind: highest - commitIndex };
}

const titles = ["ROLE", "ID", "NAME", "STATE", "BEHIND", "VERSION", "KEY"] as const;

function table(rows: readonly Row[]): string {
  const cells = rows.map(({ role, id, name, state, behind, version, publicKey }) => [
    role,
    String(id),
    name,
    state || "-",
    behind?.toLocaleString("en") ?? "-",
    version ?? "-",
    publicKey.slice(0, 16),
  ]);
  return showTable([titles, ...cells], 0, Infinity).trimEnd();
}
