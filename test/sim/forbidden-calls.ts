/** One call of each source of chance that a simulated run must not use. */
export const forbiddenCalls: readonly (() => unknown)[] = [
  () => Date.now(),
  () => new Date(),
  () => Math.random(),
  () => performance.now(),
  () => setTimeout(() => undefined, 1),
  () => process.hrtime.bigint(),
  () => crypto.getRandomValues(new Uint8Array(1)),
];
