/** `juno contract call` and `policy`. */

import { readSource, sourceFinder } from "../../client/find-source.ts";
import { readCall } from "../../client/read-call.ts";
import { readExpectation } from "../../client/read-expectation.ts";
import type { Data } from "../../hopper/run/value.ts";
import type { Source } from "../../hopper/tools/load-modules.ts";
import { runLine } from "../../hopper/tools/run-line.ts";
import { emptySource, startSession } from "../../hopper/tools/session.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { ContractExpectation } from "../../state-machine/contract-command.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { principalOf } from "../hopper/signers.ts";
import { type ForSigning, sendOrPropose } from "./contract-sign.ts";
import type { SendFlags } from "./send.ts";

export type CallFlags = SendFlags & {
  /** Files of modules that the called module uses. */
  readonly with?: readonly string[];
  readonly gas: number;
  /** As in `std/coin.purse[usd, alice] >= -30`. */
  readonly expect?: readonly string[];
} & ForSigning;

export async function contractCall(this: Context, flags: CallFlags, file: string, call: string): Promise<void> {
  const sources: Source[] = [];
  for (const one of [file, ...(flags.with ?? [])]) {
    const source = readSource(one);
    if (!source.ok) {
      fail(this, exitCodes.usage, source.reason);
      return;
    }
    sources.push(source.value);
  }
  const [module, ...others] = sources;
  if (module === undefined) throw new Error("assert: the first of them was read");
  const read = readCall(module, others, call, flags.gas);
  if (!read.ok) {
    fail(this, exitCodes.usage, read.reason);
    return;
  }
  const expect: ContractExpectation[] = [];
  for (const written of flags.expect ?? []) {
    const expected = readExpectation(written, module, sourceFinder([module, ...others]));
    if (!expected.ok) {
      fail(this, exitCodes.usage, expected.reason);
      return;
    }
    expect.push(expected.value);
  }
  await sendOrPropose(this, flags, { ...read.value, expect });
}

/** Changes the policy of a key or role: who signs for it. */
export async function contractPolicy(
  this: Context,
  flags: SendFlags & ForSigning,
  who: string,
  policy: string,
): Promise<void> {
  const session = startSession({ sha256, find: () => undefined }, emptySource);
  if ("refused" in session) throw new Error("assert: an empty module checks");
  const ran = runLine(session, `(${principalOf(who)}, ${principalOf(policy)})`);
  const value = "called" in ran ? ran.called.outcome.value : undefined;
  if (value === undefined || !("type" in ran) || ran.type !== "(Principal, Principal)") {
    const why = "refused" in ran ? ran.refused : "two principals are needed";
    fail(this, exitCodes.usage, `${why}\na principal is key("..."), atLeast(2, [...]) or role(key("..."), "name")`);
    return;
  }
  const [, of, by] = value as Data;
  await sendOrPropose(this, flags, { kind: "policy", who: of as Data, policy: by as Data });
}
