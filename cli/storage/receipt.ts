/** `juno receipt`: prints the receipt of a past entry, which a gateway builds from its copy of the log. */
import { commandLine } from "../../config/juno-command.ts";
import type { EntryReceipt } from "../../sdk/check-receipt.ts";
import type { Gateway } from "../../sdk/http.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { type GatewayFlags, gatewayOf, isGone, stopOf } from "../with-gateway.ts";

export async function receipt(this: Context, flags: GatewayFlags, index: number): Promise<void> {
  const gateway = gatewayOf(flags, this.process.stderr);
  if (!gateway.ok) return fail(this, exitCodes.usage, gateway.reason);
  await printReceipt(this, gateway.value, index);
}

/** Writes the receipt to stdout, or fails with the reason why there is none. `gateway` comes from `gatewayOf`. */
export async function printReceipt(context: Context, gateway: Gateway, index: number): Promise<void> {
  const { stdout, stderr } = context.process;
  try {
    const found = await gateway.json<EntryReceipt>(`/v1/entries/${index}/receipt`);
    if ("proof" in found) {
      const why = "validators report no result before rules 4, nor of their own latest reports";
      const instead = `${commandLine("audit")} of a node's ledger checks only that it is in the log`;
      return fail(context, exitCodes.failed, `no receipt for entry ${index}: ${why}; ${instead}`);
    }
    stdout.write(`${JSON.stringify(found)}\n`);
    stderr.write(`Anyone can check the receipt: ${commandLine("verify", "FILE", "--genesis", "genesis.json")}\n`);
  } catch (error) {
    const advice = isGone(error) ? "; ask a gateway that has kept the earlier entries, with --gateway" : "";
    fail(context, exitCodes.failed, `no receipt for entry ${index}: ${stopOf(error).message}${advice}`);
  }
}
