/** `juno readonly`: stops all commands but changes, and allows them again. */

import type { Context } from "../context.ts";
import { type ChangeFlags, runChange } from "./change/run-change.ts";

export async function readonlyOn(this: Context, flags: ChangeFlags, why: string): Promise<void> {
  // In an emergency nothing may hold the command up: fewer nodes do not make this change riskier.
  await runChange(this, { ...flags, force: true }, () => ({ ok: true, value: [{ $case: "readOnly", value: why }] }));
}

export async function readonlyOff(this: Context, flags: ChangeFlags): Promise<void> {
  await runChange(this, flags, () => ({ ok: true, value: [{ $case: "readOnly", value: "" }] }));
}
