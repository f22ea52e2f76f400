/** Euclid's algorithm takes the most steps for consecutive Fibonacci numbers. */

type Fraction = { readonly n: bigint; readonly d: bigint };

function fibonacciFraction(denominatorMin: bigint): Fraction {
  let [n, d] = [1n, 1n];
  while (d < denominatorMin) [n, d] = [d, n + d];
  return { n, d };
}

/** Its parts are almost as long as a number may be. */
export const longestFraction: Fraction = fibonacciFraction(1n << 65_500n);

const { n, d } = fibonacciFraction(10n ** 4_911n);

/** A command that is true if its literal was reduced. Each part of it has some 4,900 digits. */
export const reducingCommand: string = `command go () = numerator(${3n * n}%${3n * d}) == ${n}`;

export const tooLongCommand: string = `command go () = ${d}${d}%${n}`;
