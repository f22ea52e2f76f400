/**
 * Runs usual transfers from the bytes of the command to the bytes of the outcome, without texts in between. The outcome is the same as that
 * of front.ts, which runs all other commands.
 *
 * Gain: without it, the demo's transfer takes 2.15 times as long. Test:
 * test/state-machine/demo/direct-transfer.test.ts
 */
import { bytesOfText } from "../../hopper/run/codec/canonical.ts";
import type { Circumstances } from "../../hopper/run/execution.ts";
import { execute, type Machine } from "../../hopper/run/machine.ts";
import { rat } from "../../hopper/run/primitives/rational.ts";
import type { Data, Rat } from "../../hopper/run/value.ts";
import { createLedgerBytes, heading, ledgerBytesMax, putAccounts } from "./ledger-bytes.ts";
import { balanceBitsMax, nameCodePointsMax } from "./limits.ts";
import { accountAt, createNamedAccounts, type NamedAccount } from "./named-accounts.ts";
import type { DemoTables } from "./printed-ledger.ts";
import { type Padded, paddedOf, putBalance, putBytes, putDouble } from "./put-amount.ts";
import { createTransferParts, readTransfer } from "./read-transfer.ts";
import { transferred } from "./texts.ts";

/** Runs the command and returns the outcome's bytes, valid until the next call; undefined, without a change, if front.ts has to run it. */
export type DirectTransfer = (payload: Uint8Array) => Uint8Array | undefined;

/** The longest route with the longest amounts uses a tenth of this gas. */
export const circumstances: Circumstances = { signers: new Set(), now: 0, gasLimit: 1_000_000 };

/** The constant parts of the text: in front of the amount, of both names, and of the accounts before and after. */
const [beforeAmount, beforeFrom, beforeTo, beforeOld, beforeNew] = transferred(
  ["|", "|"],
  { n: 1, d: 1 },
  `${heading}|`,
  `${heading}|`,
)
  .split(/1\.0|\|/)
  .map((text) => paddedOf(bytesOfText(text))) as [Padded, Padded, Padded, Padded, Padded];

/** The flag for success and the text's length, of up to three bytes for a text below 2 MiB, are written last. */
const headBytes = 4;
const changeBytesMax = nameCodePointsMax + 2 * (balanceBitsMax + 8);
const outcomeBytesMax = 1024 + 2 * ledgerBytesMax + 2 * changeBytesMax;

export function createDirectTransfer(machine: Machine, hash: string, tables: DemoTables): DirectTransfer {
  const accounts = createNamedAccounts(tables.balances);
  const ledger = createLedgerBytes(tables);
  const parts = createTransferParts();
  const sink = paddedOf(new Uint8Array(), outcomeBytesMax);

  return (payload) => {
    if (!readTransfer(payload, parts)) return undefined;
    const from = accountAt(accounts, payload, parts.fromStart, parts.fromEnd);
    const to = accountAt(accounts, payload, parts.toStart, parts.toEnd);
    if (from === undefined || to === undefined) return undefined;
    const amount = rat(parts.n, parts.d);
    const fromBefore = from.row.value as Rat;
    const toBefore = to.row.value as Rat;
    sink.length = headBytes;
    putTransfer(sink, from, to, amount);
    putAccounts(ledger, sink, from, to);
    const { value, changes } = execute(
      machine,
      hash,
      "transfer",
      [{ items: [from.name, to.name] }, amount],
      circumstances,
    );
    // A refused transfer has changed nothing: front.ts runs it again, and says why.
    if ((value as Data | undefined)?.[0] !== 0) return undefined;
    putBytes(sink, beforeNew);
    putAccounts(ledger, sink, from, to);
    const start = putHead(sink);
    // A transfer changes both balances, or none.
    sink.bytes[sink.length++] = changes.length;
    if (changes.length > 0) {
      const isInOrder = from.name < to.name;
      if (isInOrder) putChange(sink, from, fromBefore);
      putChange(sink, to, toBefore);
      if (!isInOrder) putChange(sink, from, fromBefore);
    }
    return sink.bytes.subarray(start, sink.length);
  };
}

function putTransfer(sink: Padded, from: NamedAccount, to: NamedAccount, amount: Rat): void {
  putBytes(sink, beforeAmount);
  putDouble(sink, amount);
  putBytes(sink, beforeFrom);
  putBytes(sink, from.ascii);
  putBytes(sink, beforeTo);
  putBytes(sink, to.ascii);
  putBytes(sink, beforeOld);
}

/** Writes the flag for success and the text's length in front of the text, and returns where they start. */
function putHead({ bytes, length }: Padded): number {
  const size = length - headBytes;
  // The text has more than 127 bytes, so its length takes two bytes or three.
  const start = size < 0x4000 ? 1 : 0;
  bytes[start] = 1;
  bytes[start + 1] = (size & 0x7f) | 0x80;
  bytes[start + 2] = size < 0x4000 ? size >>> 7 : ((size >>> 7) & 0x7f) | 0x80;
  if (size >= 0x4000) bytes[start + 3] = size >>> 14;
  return start;
}

function putChange(sink: Padded, { ascii, row }: NamedAccount, before: Rat): void {
  sink.bytes[sink.length++] = ascii.length;
  putBytes(sink, ascii);
  sink.bytes[sink.length++] = 1;
  putBalance(sink, before);
  sink.bytes[sink.length++] = 1;
  putBalance(sink, row.value as Rat);
}
