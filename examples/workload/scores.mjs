// A workload for your own contract: juno bench flood --workload scores.mjs

/** Runs once on each new cluster, before anything is measured. */
export async function setup({ publish }) {
  await publish("scores.hop");
}

/** Returns the next command of the client with the number `key`. */
export function next({ key, principals, random }) {
  const args = { player: principals[key], game: random(100), points: random(1000) };
  return { module: "scores", command: "report", args };
}
