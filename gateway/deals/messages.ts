/**
 * The messages between partners. Each is the body of an HTTPS request or answer:
 *
 *     length of the JSON, in 4 bytes ‖ JSON ‖ byte strings
 *
 * In the JSON, `{"$bytes":N}` stands for the next N of those bytes.
 */
import { z } from "zod";
import { hashForm, type Opened, saltBytes } from "../../deals/items.ts";
import { paymentsBytesMax } from "../../deals/limits.ts";
import { type Decided, type FetchedStep, type Proposal, refusalCodes } from "../../deals/protocol.ts";
import { principalForm } from "../../deals/public-step.ts";
import { headerBytesMax } from "./limits.ts";

/** By the last part of its path: what a partner asks, and the value of the answer. */
export type Exchanges = {
  /** The answer is a signature. */
  readonly propose: { readonly question: Proposal; readonly answer: Uint8Array };
  /** A step has taken effect at this index. The answer follows when the partner has seen that too. */
  readonly settled: { readonly question: { readonly deal: string; readonly index: number }; readonly answer: null };
  /** Some steps from this head backwards, without their documents. */
  readonly steps: {
    readonly question: { readonly deal: string; readonly head: string };
    readonly answer: readonly FetchedStep[];
  };
  readonly document: { readonly question: { readonly deal: string; readonly seal: string }; readonly answer: Opened };
};

export type Topic = keyof Exchanges;

const hash = z.string().regex(hashForm);
const party = z.string().regex(principalForm);
const count = z
  .int()
  .min(0)
  .max(2 ** 50);
const bytesOf = (length?: number) =>
  z.custom<Uint8Array>((value) => value instanceof Uint8Array && value.length === (length ?? value.length));
const opened = z.object({ salt: bytesOf(saltBytes), content: bytesOf() });

const fetchedStep = z
  .object({
    before: hash.optional(),
    by: party,
    time: count,
    root: hash,
    payments: z
      .string()
      .max(2 * paymentsBytesMax)
      .regex(/^([\da-f]{2})+$/),
    items: z.array(z.object({ seal: hash, opened: opened.optional() })),
  })
  .transform((step) => ({ ...step, before: step.before }));

/** A partner's reason is shown to this gateway's caller. */
const reasonCharactersMax = 500;

function decided<T>(value: z.ZodType<T>): z.ZodType<Decided<T>> {
  const reason = z.string().transform((text) => text.slice(0, reasonCharactersMax));
  return z.union([
    z.object({ ok: z.literal(true), value }),
    z.object({ ok: z.literal(false), code: z.enum(refusalCodes), reason }),
  ]);
}

export const questionSchemas: { readonly [T in Topic]: z.ZodType<Exchanges[T]["question"]> } = {
  propose: z.object({
    target: z.union([z.strictObject({ parties: z.array(party) }), z.strictObject({ deal: hash, before: hash })]),
    time: count,
    index: count,
    keys: z.array(bytesOf(32)),
    items: z.array(opened),
  }),
  settled: z.object({ deal: hash, index: count }),
  steps: z.object({ deal: hash, head: hash }),
  document: z.object({ deal: hash, seal: hash }),
};

export const answerSchemas: { readonly [T in Topic]: z.ZodType<Decided<Exchanges[T]["answer"]>> } = {
  propose: decided(bytesOf(64)),
  settled: decided(z.null()),
  steps: decided(z.array(fetchedStep)),
  document: decided(opened),
};

export function encodeMessage(message: unknown): Buffer {
  const strings: Uint8Array[] = [];
  const json = JSON.stringify(message, function (this: Record<string, unknown>, name, value) {
    // `value` is the result of a Buffer's `toJSON` already.
    const given = this[name];
    if (!(given instanceof Uint8Array)) return value;
    strings.push(given);
    return { $bytes: given.length };
  });
  const header = Buffer.from(`\0\0\0\0${json}`);
  header.writeUInt32BE(header.length - 4);
  return Buffer.concat([header, ...strings]);
}

/** Undefined for any bytes that do not fit the schema. Byte strings are plain arrays on the memory of `bytes`. */
export function decodeMessage<T>(bytes: Buffer, schema: z.ZodType<T>): T | undefined {
  try {
    let at = 4 + bytes.readUInt32BE();
    if (at > headerBytesMax) return undefined;
    const message = JSON.parse(bytes.toString("utf8", 4, at), (_, value) => {
      const length = value?.$bytes;
      if (length === undefined) return value;
      if (!Number.isInteger(length) || length < 0 || at + length > bytes.length) throw new RangeError("cut short");
      at += length;
      return new Uint8Array(bytes.buffer, bytes.byteOffset + at - length, length);
    });
    return at === bytes.length ? schema.safeParse(message).data : undefined;
  } catch {
    return undefined;
  }
}
