/** Texts as code points and as UTF-8. */
import test from "ava";
import { checkModule } from "../../../hopper/check/module.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { decodeUtf8 } from "../../../hopper/run/codec/utf8.ts";
import { createMachine, execute, type Outcome } from "../../../hopper/run/machine.ts";
import { cutAfter, showUpTo } from "../../../hopper/run/print/show.ts";
import { install } from "../../../hopper/run/run-tests.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { anyCharacter } from "../../any-character.ts";
import fc from "../../properties.ts";
import { hold } from "../../state-machine/demo/hold.ts";

// `codePoints`: the letters of a text as numbers, by both evaluators, paid by size.

const source = `module g
fn double (k : Nat, t : Text) -> Text = for i in range(k), a = t { a ++ a }
command letters (t : Text) = codePoints(t)
command count (t : Text, k : Nat) = size(codePoints(double(k, t)))
command sizes (t : Text, k : Nat) = textSize(double(k, t))
`;
const checked = checkModule(source, "g", () => undefined);
if (!checked.ok) throw new Error(checked.diagnostics[0]?.message);
const ir = lowerModule(checked.module);
const machines = (["compiled", "reference"] as const).map((evaluator) => {
  const machine = createMachine({ sha256, evaluator });
  install(machine, ir, []);
  return machine;
});

function called(command: string, ...args: readonly (string | number)[]): Outcome[] {
  const given = { signers: new Set<string>(), now: 0, gasLimit: 10_000_000 };
  return machines.map((machine) => execute(machine, "g", command, args, given));
}

test("codePoints returns the code points in order, for the same gas in both evaluators", async (t) => {
  await fc.assert(
    fc.property(fc.string({ unit: anyCharacter, maxLength: 80 }), (text) => {
      const [one, other] = called("letters", text);
      t.deepEqual(one?.value, { items: Array.from(text, (letter) => letter.codePointAt(0) ?? 0) });
      t.deepEqual(other?.value, one?.value);
      t.is(other?.gasUsed, one?.gasUsed);
    }),
  );
});

test("codePoints accepts as many letters as a list may have items, and not twice as many", (t) => {
  // 4 * 2^16 are the most that `range` gives.
  t.deepEqual(
    called("count", "aé😀b", 16).map(({ value }) => value),
    [262_144, 262_144],
  );
  t.deepEqual(
    called("count", "abcd", 17).map(({ failure }) => failure?.name),
    ["TooLarge", "TooLarge"],
  );
});

test("codePoints charges for each item, in addition to the bytes", (t) => {
  for (const text of ["abcd", "é€😀b"]) {
    const [counted] = called("count", text, 10);
    const [sized] = called("sizes", text, 10);
    const more = (counted?.gasUsed ?? 0) - (sized?.gasUsed ?? 0);
    t.true(more >= 4096 && more < 4110, `${text}: ${more}`);
  }
});

const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

function platform(bytes: Uint8Array): string | null {
  try {
    return strict.decode(bytes);
  } catch {
    return null;
  }
}

function ours(bytes: Uint8Array): string | null {
  const decoded = decodeUtf8(bytes);
  return decoded.ok ? decoded.text : null;
}

test("decodes what the platform's strict decoder decodes, and refuses what it refuses", async (t) => {
  const encoder = new TextEncoder();
  const mostlyGood = fc
    .tuple(fc.string({ unit: anyCharacter }), fc.nat(), fc.nat({ max: 255 }), fc.boolean())
    .map(([text, at, byte, isBroken]) => {
      const bytes = encoder.encode(text);
      if (isBroken && bytes.length > 0) bytes[at % bytes.length] = byte;
      return bytes;
    });
  await hold(
    t,
    fc.property(fc.oneof(mostlyGood, fc.uint8Array({ max: 255, maxLength: 8 })), (bytes) => {
      t.is(ours(bytes), platform(bytes));
    }),
    5000,
  );
});

test("every lead byte with every kind of continuation agrees with the platform", (t) => {
  const edges = [0x00, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc0, 0xff];
  let disagreements = 0;
  for (let lead = 0x80; lead < 0x100; lead++) {
    for (const second of edges) {
      for (const third of edges) {
        const bytes = Uint8Array.of(lead, second, third, 0x80);
        for (let length = 1; length <= 4; length++) {
          const cut = bytes.slice(0, length);
          if (ours(cut) !== platform(cut)) disagreements++;
        }
      }
    }
  }
  t.is(disagreements, 0);
});

test("reports the first byte of an invalid sequence", (t) => {
  t.deepEqual(decodeUtf8(Uint8Array.of(0x61, 0xc3, 0xa9, 0xed, 0xa0, 0x80)), { ok: false, position: 3 });
  t.deepEqual(decodeUtf8(Uint8Array.of(0x61, 0xc3)), { ok: false, position: 1 });
});

test("decodes texts longer than one slice", (t) => {
  for (const length of [4095, 4096, 4097, 12_289]) {
    const ascii = "a".repeat(length);
    t.is(ours(new TextEncoder().encode(ascii)), ascii);
    const wide = "😀".repeat(length);
    t.is(ours(new TextEncoder().encode(wide)), wide);
  }
});

test("a long number is shown like its whole text cut short", (t) => {
  for (const digits of [17, 600, 620, 1200, 19_000]) {
    const power = 10n ** BigInt(digits);
    for (const n of [power - 1n, power, -power, 1n - power, power / 7n, 1n << BigInt(64 * Math.ceil(digits / 19))]) {
      for (const most of [24, 80, digits - 512, digits, digits + 1].filter((one) => one > 0)) {
        const cut = (text: string) => ({ text: cutAfter(most, text), whole: text.length <= most });
        t.deepEqual(showUpTo(most, n, { of: "Int" }, []), cut(`${n}`));
        t.deepEqual(showUpTo(most, { n: 1, d: n }, { of: "Rat" }, []), cut(`1%${n}`));
      }
    }
  }
});
