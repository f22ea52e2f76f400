/** Waits until the promise settles, the time is over, or the signal aborts. */
export async function waitFor(promise: Promise<unknown>, ms: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted) return;
  const over = Promise.withResolvers<void>();
  const end = (): void => over.resolve();
  const timer = setTimeout(end, ms);
  signal?.addEventListener("abort", end);
  promise.then(end, end);
  await over.promise;
  clearTimeout(timer);
  signal?.removeEventListener("abort", end);
}
