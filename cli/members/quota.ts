/** `juno quota`: shows how many bytes each client has added to the state and may add, or changes that. */
import { showOutcome } from "../../client/shown-outcome.ts";
import { showBytes } from "../../cluster/status/show-bytes.ts";
import { commandLine } from "../../config/juno-command.ts";
import { type ClientUse, quotaPolicy, quotaRole } from "../../hopper/run/quota.ts";
import { sha256 } from "../../pools/sha256.ts";
import { contractsOffText } from "../../state-machine/application.ts";
import type { QuotaListing } from "../../state-machine/authority-listing.ts";
import type { Checked, Configuration, Member } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { renderItems, visible } from "../print-data.ts";
import { showTable } from "../text-table.ts";
import { type Opened, withOperator } from "./change/open-operator.ts";
import { membersNamed, type RoleFlags, setPolicies } from "./cluster-roles.ts";

type Row = ClientUse & { readonly name: string };

const units: ReadonlyMap<string, number> = new Map(
  Object.entries({
    "": 1,
    b: 1,
    kb: 1e3,
    mb: 1e6,
    gb: 1e9,
    tb: 1e12,
    kib: 2 ** 10,
    mib: 2 ** 20,
    gib: 2 ** 30,
    tib: 2 ** 40,
  }),
);
/** The ids of this many clients fit into a question. */
const clientsAtOnce = 1000;

export async function quota(this: Context, flags: RoleFlags, ...words: readonly string[]): Promise<void> {
  const [size, ...names] = words;
  if (size === undefined) return showQuotas(this, flags);
  const bytes = size === "default" ? size : bytesOf(size);
  if (bytes === undefined) {
    const example = commandLine("quota", "2GiB", "client0");
    return fail(
      this,
      exitCodes.usage,
      `${visible(size)} is not a size: write bytes, a number with a unit, or default, as in ${example}`,
    );
  }
  return setPolicies(this, flags, (configuration) => {
    const clients = clientsOf(configuration, names);
    if (!clients.ok) return clients;
    const grants = (names.length === 0 ? [undefined] : clients.value.map(({ id }) => id)).map((id) => {
      const who = quotaRole(sha256, id);
      return {
        who,
        policy: bytes === "default" ? who : quotaPolicy(bytes),
        name: id === undefined ? "quota" : `quota-${id}`,
      };
    });
    return { ok: true, value: grants };
  });
}

/** Undefined unless it is a whole number of bytes. */
function bytesOf(size: string): number | undefined {
  const [, number, unit = ""] = /^(\d+(?:\.\d+)?) ?([a-z]*)$/i.exec(size) ?? [];
  const bytes = Number(number) * (units.get(unit.toLowerCase()) ?? Number.NaN);
  return Number.isSafeInteger(Math.round(bytes)) && (unit.length > 1 || Number.isInteger(bytes))
    ? Math.round(bytes)
    : undefined;
}

/** All clients if there are no names. */
function clientsOf({ rules, clients }: Configuration, names: readonly string[]): Checked<readonly Member[]> {
  if (rules < 4) return { ok: false, reason: `quotas need rules 4. Next: ${commandLine("rules", "4")}` };
  return names.length === 0 ? { ok: true, value: clients } : membersNamed(clients, names);
}

async function showQuotas(context: Context, flags: RoleFlags): Promise<void> {
  const opened = await withOperator(context, flags, (cluster) => askQuotas(cluster, flags.timeout));
  const listed = opened.ok ? opened.value : opened;
  if (!listed.ok) return fail(context, exitCodes.failed, listed.reason);
  const { rows, defaultBytes } = listed.value;
  context.process.stdout.write(renderItems(flags.output, rows, table));
  if (flags.output === "table") context.process.stdout.write(`A new client may add ${showBytes(defaultBytes)}.\n`);
}

async function askQuotas(opened: Opened, seconds: number): Promise<Checked<{ rows: Row[]; defaultBytes: number }>> {
  if (opened.folders.genesis.application !== undefined)
    return { ok: false, reason: `no quota applies: ${contractsOffText}` };
  const clients = clientsOf(opened.survey.inForce.configuration, []);
  if (!clients.ok) return clients;
  const names = new Map(clients.value.map(({ id, name }) => [id, name]));
  await using reader = await opened.connectReader();
  const options = seconds > 0 ? { signal: AbortSignal.timeout(Math.ceil(seconds * 1000)) } : {};
  const value = { rows: [] as Row[], defaultBytes: 0 };
  for (let from = 0; from === 0 || from < names.size; from += clientsAtOnce) {
    const ids = clients.value.slice(from, from + clientsAtOnce).map(({ id }) => id);
    const { ok, text } = showOutcome((await reader.query(["juno/quotas", ...ids].join(" "), options)).outcome);
    if (!ok) return { ok: false, reason: text };
    const page: QuotaListing = JSON.parse(text);
    value.rows.push(...page.clients.map((use) => ({ name: names.get(use.client) ?? "", ...use })));
    value.defaultBytes = page.defaultBytes;
  }
  return { ok: true, value };
}

function table(rows: readonly Row[]): string {
  const lines = rows.map((row) => [row.name, String(row.client), showBytes(row.usedBytes), showBytes(row.quotaBytes)]);
  return showTable([["CLIENT", "ID", "USED", "QUOTA"], ...lines], 3).trimEnd();
}
