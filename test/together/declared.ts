/** Stands in for ava while the files of a group load: ava refuses tests that are declared after an `await`. */

/** `chain` has the names after `test.`, such as "serial" and "skip". */
export type Declared = { readonly chain: readonly string[]; readonly args: readonly unknown[] };

export const declared: Declared[] = [];

function recorder(chain: readonly string[]): unknown {
  return new Proxy((...args: unknown[]) => void declared.push({ chain, args }), {
    get: (_, name) => recorder([...chain, String(name)]),
  });
}

const test: unknown = recorder([]);
export default test;
