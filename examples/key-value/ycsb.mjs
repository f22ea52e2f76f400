// YCSB's core workloads A, B and C for the store (Cooper et al., "Benchmarking Cloud Serving Systems with YCSB", 2010):
//
//   YCSB_MIX=A juno bench flood --application store.mjs --workload ycsb.mjs
//
// A read is a query, and an update is a command that replaces the whole record. `--payload` sets a record's bytes.

const readPercentOf = { A: 50, B: 95, C: 100 };
const records = 1000;

// Zipf's distribution, as running totals: the record of rank n has the weight 1 / n^0.99.
let total = 0;
const totals = Array.from({ length: records }, (_, record) => (total += 1 / (record + 1) ** 0.99));

const update = (record, payload = 1000) => `set user${record} ${"v".repeat(payload)}`;

export async function setup({ ledger, payload }) {
  const readPercent = readPercentOf[process.env.YCSB_MIX ?? "B"];
  if (readPercent === undefined) throw new Error("YCSB_MIX must be A, B or C");
  await ledger.sendAll(Array.from({ length: records }, (_, record) => update(record, payload)));
  return { readPercent };
}

export function next({ random, payload, data }) {
  const drawn = (random(1_000_000) / 1_000_000) * total;
  const record = totals.findIndex((sum) => sum > drawn);
  if (random(100) >= data.readPercent) return update(record, payload);
  return { module: "application", query: `get user${record}` };
}
