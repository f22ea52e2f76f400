/** The limits of `std/books`, so that mistakes are found before anything is sent. A test compares them with the module. */
export const limits = {
  nameBytes: 200,
  memoBytes: 2_000,
  legs: 250,
  namesBytes: 20_000,
  digits: 30,
  decimals: 18,
} as const;

/** For the name of a book or an account, or a reference. The text continues a sentence about the name. */
export function flawOfName(name: string): string | undefined {
  if (name === "") return "is empty";
  if (/\p{Cc}/u.test(name)) return "has a line break or another control character; remove it";
  return Buffer.byteLength(name) > limits.nameBytes
    ? `is longer than ${limits.nameBytes} bytes; shorten it`
    : undefined;
}
