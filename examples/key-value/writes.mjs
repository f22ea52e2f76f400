// A workload for the store: juno bench flood --application store.mjs --workload writes.mjs

let count = 0;

/** Writes 100,000 keys in turn. `--payload` sets the bytes of a value. */
export function next({ payload = 64 }) {
  return `set ${String(count++ % 100_000).padStart(8, "0")} ${"v".repeat(payload)}`;
}
