/** Writes the file of `--receipt`. */
import { writeFileSync } from "node:fs";
import type { WithReceipt } from "../../client/receipts/with-receipt.ts";
import { because } from "../../config/files/because.ts";
import { commandLine } from "../../config/juno-command.ts";
import type { Context } from "../context.ts";

/** Leaves the exit code to the result: a script must not take a missing receipt for a failed payment. */
export function saveReceipt({ process: { stderr } }: Context, file: string, { receipt, noReceipt }: WithReceipt): void {
  if (!receipt) {
    stderr.write(`warning: the result is valid, but there is no receipt: ${noReceipt}\n`);
    return;
  }
  const text = `${JSON.stringify(receipt)}\n`;
  try {
    writeFileSync(file, text);
    stderr.write(`Anyone can check the receipt: ${commandLine("verify", file, "--genesis", "genesis.json")}\n`);
  } catch (error) {
    stderr.write(`warning: ${because(error, file)}; the result is valid, and this is its receipt:\n${text}`);
  }
}
