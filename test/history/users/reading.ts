/** The ways to read the state: queries, receipts and proofs, tables, exports, and the mirror's file. */
import { DatabaseSync } from "node:sqlite";
import { checkProof, checkReceipt, openLedger, type Receipt } from "../../../sdk/index.ts";
import { busyAccounts } from "../bank.ts";
import type { Of, TableRow } from "../observations.ts";
import type { Activity, User } from "./user.ts";

type Answer = { readonly index: number; readonly value?: unknown; readonly receipt?: Receipt | null };

const patienceMs = 10_000;

export function readingActivities(user: User): Record<string, Activity> {
  const { random, record } = user;
  const balanced = openLedger(user.balancer);
  const balance = (via: string, ledger: User["library"] | typeof balanced, receipt: boolean): Activity => ({
    restMs: receipt ? 500 : 100,
    round: async () => {
      const options = { atLeast: user.known, receipt, signal: AbortSignal.timeout(patienceMs) };
      const hasReceipt = await readBalance(user, via, user.known, (text) => ledger.query("bank", text, options));
      return hasReceipt === receipt;
    },
  });
  const recent = (): number => Math.max(1, user.known - random.between(0, 100));
  let mirrored = 0;
  return {
    "library balance": balance("library", user.library, false),
    "library receipt": balance("library", user.library, true),
    "gateway balance": balance("balancer", balanced, false),
    "gateway receipt": balance("balancer", balanced, true),
    proof: {
      restMs: 500,
      round: async () => {
        const index = recent();
        const checked = checkProof(user.genesis, await balanced.proof(index), user.bank);
        if (checked.ok) record({ kind: "proof", via: "balancer", index, outcome: checked.value });
        else record({ kind: "defect", via: "balancer", text: `the proof of ${index} is refused: ${checked.reason}` });
        return true;
      },
    },
    "past receipt": {
      restMs: 500,
      round: async () => {
        const index = Math.max(1, user.known - random.pick([0, 10, 300, 2_000]));
        const receipt = await balanced.receipt(index);
        const checked =
          "proof" in receipt
            ? checkProof(user.genesis, receipt, user.bank)
            : checkReceipt(user.genesis, receipt, user.bank);
        if (!checked.ok)
          record({ kind: "defect", via: "balancer", text: `the receipt of ${index} is refused: ${checked.reason}` });
        else
          record({
            kind: "proof" in receipt ? "proof" : "pastReceipt",
            via: "balancer",
            index,
            outcome: checked.value,
          });
        return true;
      },
    },
    rows: {
      restMs: 1_000,
      round: async () => {
        const index = recent();
        const rows: TableRow[] = [];
        for await (const row of balanced.rows("bank.account", { at: index, limit: 300 })) rows.push(row);
        record({ kind: "rows", via: "balancer", index, rows });
        return true;
      },
    },
    export: { restMs: 1_000, round: () => exportCsv(user, random.chance(0.3) ? recent() : undefined) },
    mirror: {
      restMs: 500,
      round: async () => {
        const seen = readMirror(user.mirror, mirrored);
        if (seen.position !== mirrored) record(seen);
        mirrored = seen.position;
        return true;
      },
    },
  };
}

/** The answer has to include the entry `atLeast`. Returns whether it has a receipt. */
export async function readBalance(
  user: User,
  via: string,
  atLeast: number,
  ask: (expression: string) => Promise<Answer>,
): Promise<boolean> {
  const account = user.random.pick(busyAccounts);
  const expression = `get account[${account}].balance or 0`;
  const { index, value, receipt } = await ask(expression);
  user.known = Math.max(user.known, index);
  user.record({ kind: "balance", via, account, atLeast, index, value });
  if (!receipt) return false;
  const checked = checkReceipt(user.genesis, receipt);
  if (checked.ok && checked.value.query?.expression === expression) {
    const { index, value } = checked.value;
    user.record({ kind: "balance", via: `receipt of ${via}`, account, atLeast, index, value });
  } else user.record({ kind: "defect", via, text: `the receipt of ${expression} is ${JSON.stringify(checked)}` });
  return true;
}

async function exportCsv({ balancer, record }: User, at: number | undefined): Promise<boolean> {
  // Loaded here, so that payers start without the verbs.
  const { runJunoHere } = await import("../../cli/juno-here.ts");
  const flags = ["-o", "csv", "--gateway", balancer, ...(at === undefined ? [] : ["--at", `${at}`])];
  const { code, stdout } = await runJunoHere(["contract", "rows", "bank.account", ...flags]);
  record({ kind: "export", via: "balancer", code, csv: stdout, ...(at !== undefined && { at }) });
  return code === 0;
}

/** Reads the file in one transaction, while the mirror writes it. Throws if it has no tables yet. */
export function readMirror(file: string, after: number): Of<"mirror"> {
  using db = new DatabaseSync(file, { readOnly: true, timeout: patienceMs });
  db.exec("BEGIN");
  const position = Number(db.prepare("SELECT position FROM juno_mirror").get()?.position);
  const accounts = db.prepare('SELECT * FROM "bank.account"').all();
  const paid = db.prepare('SELECT * FROM "bank.Paid" WHERE _index > ?').all(after);
  return { kind: "mirror", via: "SQL", position, after, accounts, paid };
}
