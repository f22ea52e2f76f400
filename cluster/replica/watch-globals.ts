/**
 * Notices calls that make an application differ between nodes. Two runs may read the same millisecond, or take the same side of a coin,
 * so the calls themselves count. No other code may run until the watch is disposed.
 */

type OnCall = (name: string) => void;

const temporalClocks = ["instant", "plainDateISO", "plainDateTimeISO", "plainTimeISO", "zonedDateTimeISO"];

/** Whether a reported call draws random numbers. Such a call may only name a scratch file, and comparing two runs shows if it does more. */
export function isRandom(name: string): boolean {
  return name === "Math.random()" || name.startsWith("crypto.");
}

/** Later numbers are not skewed, since a loop may draw until it gets the other side, as a skip list does. */
const skewedDraws = 100;

/** Confines the first results of `Math.random()` to its lowest or highest hundredth, so that two runs take different sides of a coin. */
export function withSkewedRandom<T>(side: "low" | "high", run: () => T): T {
  const { random } = Math;
  const least = side === "low" ? 0 : 0.99;
  let draws = 0;
  Math.random = () => (++draws > skewedDraws ? random() : least + random() / 100);
  try {
    return run();
  } finally {
    Math.random = random;
  }
}

export function watchClockAndRandomness(onCall: OnCall): Disposable {
  const restoring = new DisposableStack();
  const watch = (owner: object, key: string, name: string): void =>
    void restoring.use(spy(owner, key, () => onCall(name)));
  watch(Math, "random", "Math.random()");
  watch(crypto, "randomUUID", "crypto.randomUUID()");
  watch(crypto, "getRandomValues", "crypto.getRandomValues()");
  watch(performance, "now", "performance.now()");
  watch(Date, "now", "Date.now()");
  restoring.use(spy(globalThis, "Date", (args) => args.length === 0 && onCall("new Date()")));
  // Some builds of Node.js 26 lack it, such as conda-forge's.
  if ("Temporal" in globalThis) for (const key of temporalClocks) watch(Temporal.Now, key, `Temporal.Now.${key}()`);
  return restoring;
}

/** Comparing runs would miss this, since most texts have the same order in all locales. */
export function watchLocale(onCall: OnCall): Disposable {
  return spy(String.prototype, "localeCompare", (args) => args[1] === undefined && onCall("localeCompare()"));
}

function spy(owner: object, key: string, onCall: (args: readonly unknown[]) => unknown): Disposable {
  const original: unknown = Reflect.get(owner, key);
  if (typeof original !== "function") throw new Error(`assert: ${key} is a function`);
  const record = (args: readonly unknown[]): readonly unknown[] => {
    onCall(args);
    return args;
  };
  const proxy = new Proxy(original, {
    apply: (target, self, args) => Reflect.apply(target, self, record(args)),
    construct: (target, args, made) => Reflect.construct(target, record(args), made),
  });
  Object.assign(owner, { [key]: proxy });
  return { [Symbol.dispose]: () => void Object.assign(owner, { [key]: original }) };
}
