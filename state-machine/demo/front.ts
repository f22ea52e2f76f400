/**
 * Runs the demo's text commands on the module demo/juno, and writes the results in the words of Juno's REPL.
 *
 * In    a command's payload
 * Out   an outcome: its text, and the change of each account
 * Rule  total, and the same on every node. Nothing else calls the module, since only this parser checks names.
 */

import { decodeUtf8 } from "../../hopper/run/codec/utf8.ts";
import { execute, type Machine, type Published } from "../../hopper/run/machine.ts";
import type { Table } from "../../hopper/run/tables/table.ts";
import type { Data, List, Rat, Value } from "../../hopper/run/value.ts";
import { failed, type Outcome } from "../outcome.ts";
import { encodeOutcomeInPlace } from "../outcome-bytes.ts";
import { hasFiller } from "./account-name.ts";
import { circumstances, createDirectTransfer } from "./direct-transfer.ts";
import { commandBytesMax } from "./limits.ts";
import { type Command, parse } from "./parse.ts";
import { lineWith, PrintedLedger } from "./printed-ledger.ts";
import * as texts from "./texts.ts";

export const demoPath = "demo/juno";

/** Runs one command and returns the outcome's bytes, valid until the next call; does not keep `payload`. */
export type Front = (payload: Uint8Array) => Uint8Array;

/** `linked` is the machine's module demo/juno. */
export function createFront(machine: Machine, { linked }: Published): Front {
  const { hash } = linked.ir;
  const tableNamed = (name: string): Table => {
    const found = linked.tables.find(({ table }) => table.shape.name === name);
    if (found === undefined) throw new Error(`assert: demo/juno has a table ${name}`);
    return found.table;
  };
  const tables = {
    balances: tableNamed("balances"),
    count: tableNamed("count"),
    firstNames: tableNamed("firstNames"),
  };
  const ledger = new PrintedLedger(tables);
  const transferDirectly = createDirectTransfer(machine, hash, tables);

  function run(command: Command): Outcome {
    if (command.kind === "createAccount" && machine.rules.number >= 4 && hasFiller(command.account))
      return failed("Error: the name of an account cannot have invisible characters");
    const before = command.kind === "transfer" ? ledger.around(command.route) : "";
    const { value, failure, changes } = execute(machine, hash, command.kind, argumentsOf(command), circumstances);
    // The only fault of a command that the parser accepts is that of a quota.
    if (failure !== undefined || value === undefined) return failed(`Fault ${failure?.name}`);
    const [tag, first] = value as Data;
    const diff = ledger.changesOf(changes);
    if (command.kind === "observeAccount") {
      return { ok: true, text: texts.observed(tag === 0 ? null : (first as Rat)), diff };
    }
    if (command.kind === "observeAccounts") return { ok: true, text: bookText(value as Data), diff };
    if (tag === 1) return failed(refusalText(command, first as Data));
    if (command.kind === "createAccount") return { ok: true, text: texts.created(command.account), diff };
    if (command.kind === "adjustAccount") {
      return { ok: true, text: texts.adjusted(command.account, command.amount), diff };
    }
    const after = ledger.around(command.route);
    return { ok: true, text: texts.transferred(command.route, command.amount, before, after), diff };
  }

  function runText(payload: Uint8Array): Outcome {
    if (payload.length > commandBytesMax) return failed(texts.tooLong(payload.length, commandBytesMax));
    const decoded = decodeUtf8(payload);
    if (!decoded.ok) return failed(texts.notUtf8(decoded.position));
    const parsed = parse(decoded.text);
    return parsed.ok ? run(parsed.command) : failed(parsed.text);
  }

  return (payload) => transferDirectly(payload) ?? encodeOutcomeInPlace(runText(payload));
}

function argumentsOf(command: Command): readonly Value[] {
  switch (command.kind) {
    case "observeAccounts":
      return [];
    case "adjustAccount":
      return [command.account, command.amount];
    case "transfer":
      return [{ items: command.route }, command.amount];
    default:
      return [command.account];
  }
}

function bookText([, lines, leftOut]: Data): string {
  const shown = (lines as List).items.map((one) => {
    const [, name, balance] = one as Data;
    return lineWith(name as string, balance as Rat);
  });
  return texts.ledgerText(shown, leftOut as number);
}

/** The tags are those of demo/juno's type Refusal. */
function refusalText(command: Command, [tag, first, second]: Data): string {
  const name = first as string;
  switch (tag) {
    case 0:
      return texts.accountExists;
    case 1:
      return texts.ledgerFull;
    case 2:
      return texts.noSuchAccount(name);
    case 3: {
      if (command.kind !== "adjustAccount") throw new Error("assert: only an adjustment is refused so");
      return texts.adjustOverdraws(name, second as Rat, command.amount);
    }
    case 4:
      return texts.balanceTooPrecise(name);
    case 5:
      return texts.invalidAccounts(name, second as string);
    default:
      return texts.sourceTooSmall;
  }
}
