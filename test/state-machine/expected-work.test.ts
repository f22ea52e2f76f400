/** Estimates of a command's work from its bytes: close to the gas that it offers, and a number for any bytes. */
import test from "ava";
import { encodeContractCommand, type PlainCommand } from "../../state-machine/contract-command.ts";
import { expectedWork } from "../../state-machine/expected-work.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";

const workOf = (payload: Uint8Array): number => {
  // As in a batch: among other bytes.
  const data = new Uint8Array(payload.length + 100).fill(0x86);
  data.set(payload, 50);
  return expectedWork(data, 50, 50 + payload.length);
};
const workOfText = (text: string): number => workOf(new TextEncoder().encode(text));

const call = (gasLimit: number, args: readonly string[] = []): PlainCommand => {
  return { kind: "call", module: "std/coin", command: "transfer", args, gasLimit, expect: [] };
};

test("a call counts as the gas that it offers, up to the limit of a command", (t) => {
  const args = ["", "a", "b".repeat(23), "c".repeat(24), "d".repeat(300), "e".repeat(20_000)];
  for (const gas of [0, 23, 24, 255, 256, 65_535, 65_536, 100_000, 10_000_000]) {
    for (const count of [0, 1, args.length]) {
      const payload = encodeContractCommand(call(gas, args.slice(0, count)));
      const work = workOf(payload) - 0.1 * payload.length;
      t.true(Math.abs(work - 10 - gas * 0.005) < 1e-6, `${gas} gas, ${count} arguments: ${work}`);
    }
  }
  t.true(workOf(encodeContractCommand(call(2 ** 50))) < workOf(encodeContractCommand(call(10_000_000))) + 1);
});

test("a signed command counts as the command inside it and its signatures", (t) => {
  const keys = ["k".repeat(32), "l".repeat(32)];
  const signatures = ["s".repeat(64), "t".repeat(64)];
  const signed = (inner: PlainCommand): number =>
    workOf(encodeContractCommand({ kind: "signed", inner, until: 100, keys, signatures }));
  const few = signed(call(0));
  t.true(few >= 200 && few < 1000, `${few}`);
  t.true(signed(call(1_000_000)) - few >= 5000);
});

test("printing the whole ledger and publishing a module count as many transfers", (t) => {
  const transfer = workOfText("transfer(Acct1->Acct2, 1%1)");
  t.true(transfer < 20);
  t.true(workOfText("ObserveAccount Acct1") < 20);
  for (const text of ["ObserveAccounts", " \n\tObserveAccounts "]) t.true(workOfText(text) > 50 * transfer);
  const publish = (source: string) => workOf(encodeContractCommand({ kind: "publish", path: "a", source }));
  t.true(publish("module a") > 10_000 * transfer);
  t.true(publish("x".repeat(60_000)) > 2 * publish(""));
});

test("any bytes give a number within the bounds of a command", async (t) => {
  const leads = fc.constantFrom(0x82, 0x83, 0x84, 0x85, 0x86, 0x4f, 0x00);
  const bytes = fc.tuple(leads, fc.uint8Array({ maxLength: 200 })).map(([lead, rest]) => Uint8Array.of(lead, ...rest));
  await fc.assert(
    fc.property(bytes, (payload) => {
      const work = workOf(payload);
      return work >= 0 && work <= 160_000;
    }),
    seededRuns(100),
  );
  t.true(workOf(new Uint8Array()) >= 0);
});
