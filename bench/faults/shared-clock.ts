/** Milliseconds on a monotonic clock that all threads of this process share. */
export function sharedNow(): number {
  return performance.timeOrigin + performance.now();
}
