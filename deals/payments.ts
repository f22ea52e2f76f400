/** Turns the `Pay` events of a private call into public payments, and compares these with the caller's limits. */
import type { IrEvent, NamedShape, Shape } from "../hopper/ir/ir.ts";
import { encode } from "../hopper/run/codec/canonical.ts";
import type { Emitted } from "../hopper/run/execution.ts";
import type { Data, Int } from "../hopper/run/value.ts";
import type { ContractExpectation } from "../state-machine/contract-command.ts";
import type { Checked } from "../wire/types.ts";
import { paymentsBytesMax, paymentsMax } from "./limits.ts";
import {
  accountShape,
  dealShapes,
  decodePayments,
  encodePayments,
  principalText,
  principalValue,
  unitShape,
} from "./public-step.ts";

const payEvent = "Pay";

/** A text that is equal for equal records. It looks only as deep as the fields of `Pay` go. */
function outline(shape: Shape, shapes: readonly NamedShape[], isField = false): string {
  if (shape.of !== "named" || isField) return shape.of;
  const constructors = shapes[shape.index]?.constructors ?? [];
  return JSON.stringify(
    constructors.map(({ labels, fields }) => [labels, fields.map((field) => outline(field, shapes, true))]),
  );
}

/** An event of this name in another form would silently pay nothing. */
export function flawOfPayEvent(events: readonly IrEvent[], shapes: readonly NamedShape[]): string | undefined {
  const fields = events.find(({ name }) => name === payEvent)?.fields;
  const found = fields?.map(({ name, shape }) => `${name} ${outline(shape, shapes)}`);
  const [unit, account] = [unitShape, accountShape].map((shape) => outline(shape, dealShapes));
  return found === undefined || found.join() === `u ${unit},from ${account},to ${account},n Nat`
    ? undefined
    : "the event Pay has to be { u : Unit, from, to : Account, n : Nat }, with the types of std/money";
}

/** The events of every module pay, but only from accounts of the party `by`. */
export function paymentsOf(events: readonly Emitted[], by: string): Checked<string> {
  const payments: Data[] = [];
  for (const { module, event, fields } of events) {
    if (module.ir.events[event]?.name !== payEvent) continue;
    const flaw = flawOfPayEvent(module.ir.events, module.ir.shapes);
    if (flaw !== undefined) return { ok: false, reason: `${module.ir.path}: ${flaw}` };
    const [unit, [, owner, name], to, amount] = fields as [Data, [number, Data, string], Data, Int];
    if (principalText(owner) !== by)
      return { ok: false, reason: "a call can pay only from accounts of its caller, such as main(@NAME-gateway)" };
    payments.push([0, unit, name, to, amount]);
  }
  const hex = payments.length > paymentsMax ? undefined : encodePayments(payments);
  return hex === undefined || hex.length > 2 * paymentsBytesMax
    ? { ok: false, reason: `a step has at most ${paymentsMax} payments, of ${paymentsBytesMax} bytes together` }
    : { ok: true, value: hex };
}

/** Each account that pays needs a limit for that unit: a limit on dollars alone would let a contract take euros. */
export function flawOfLimits(hex: string, by: string, limits: readonly ContractExpectation[]): string | undefined {
  const moves = decodePayments(hex).map((payment) => {
    const [, unit, from, to, amount] = payment as [number, Data, string, Data, Int];
    return {
      unit: encode(unit, unitShape, dealShapes),
      from: encode([0, principalValue(by), from], accountShape, dealShapes),
      to: encode(to, accountShape, dealShapes),
      amount: BigInt(amount),
      shown: `${amount} ${JSON.stringify(unit[2])} from the account ${JSON.stringify(from)}`,
    };
  });
  const open = moves.find(({ unit, from }) => !limits.some((one) => one.unit === unit && one.account === from));
  if (open !== undefined) return `the call pays ${open.shown}, so it needs an expect for that row of std/money.purse`;
  for (const { unit, account, least } of limits) {
    const gain = moves
      .filter((move) => move.unit === unit)
      .reduce(
        (sum, { from, to, amount }) => sum + (to === account ? amount : 0n) - (from === account ? amount : 0n),
        0n,
      );
    if (gain < least) return `Fault ExpectViolated: an account would change by ${gain}, and expect allows ${least}`;
  }
  return undefined;
}
