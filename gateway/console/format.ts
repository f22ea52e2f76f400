/** Numbers, amounts and times as people read them. */

const wholes = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });

export function count(value: number): string {
  return wholes.format(value);
}

/** "1 node", "3 nodes". */
export function plural(value: number, one: string, many: string = `${one}s`): string {
  return `${count(value)} ${value === 1 ? one : many}`;
}

/** An exact amount such as `3%2` as `1.5`; one that has no short decimal form as `1/3`. */
export function amount(text: string): string {
  const parts = /^(-?)(\d+)%(\d+)$/.exec(text);
  if (parts === null) return text;
  const [, sign = ""] = parts;
  const [above, below] = [BigInt(parts[2] ?? 0), BigInt(parts[3] ?? 1)];
  const [whole, rest] = [above / below, above % below];
  if (rest === 0n) return sign + wholes.format(whole);
  const decimals = (rest * decimalsScale) / below;
  if (decimals * below !== rest * decimalsScale) return `${sign}${above}/${below}`;
  return `${sign}${wholes.format(whole)}.${decimals.toString().padStart(6, "0").replace(/0+$/, "")}`;
}

/** For six digits after the point. */
const decimalsScale = 1_000_000n;

/** `-1234.50` as `-1,234.50`. */
export function grouped(decimal: string): string {
  return decimal.replace(/(?<=^-?)[1-9]\d*/, (whole) => wholes.format(BigInt(whole)));
}

/** A time in UTC, without a loss: "2016-03-01" for a midnight, otherwise "2016-03-01 12:00:00 UTC". */
export function moment(ms: number): string {
  const time = new Date(ms);
  if (Number.isNaN(time.getTime())) return `${ms} ms after 1970`;
  return time
    .toISOString()
    .replace("T00:00:00.000Z", "")
    .replace("T", " ")
    .replace(/(\.000)?Z$/, " UTC");
}

/** A time in RFC 3339, cut to the second. */
export function second(time: string): string {
  return `${time.slice(0, 19).replace("T", " ")} UTC`;
}

const units = [
  ["d", 86_400_000n],
  ["h", 3_600_000n],
  ["min", 60_000n],
  ["s", 1_000n],
] as const;

/** In the largest unit that needs no rounding. */
export function exactDuration(ms: bigint): string {
  const [name, size] = units.find(([, one]) => ms !== 0n && ms % one === 0n) ?? ["ms", 1n];
  return `${ms / size} ${name}`;
}

/** "45 s", "12 min", "3 h", "2 days". */
export function duration(ms: number): string {
  const seconds = Math.round(ms / 1000);
  if (seconds < 90) return `${seconds} s`;
  if (seconds < 90 * 60) return `${Math.round(seconds / 60)} min`;
  if (seconds < 36 * 3600) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}

/** "4.3 ms", "120 ms", "1.2 s". */
export function latency(ms: number): string {
  if (ms >= 1000) return `${(ms / 1000).toFixed(1)} s`;
  return `${ms < 10 ? ms.toFixed(1) : ms.toFixed(0)} ms`;
}

/**
 * Why the ledger refused a command: results keep the form of the original Juno, with the reason inside. A refused
 * transfer names both accounts, so `existing` tells which one is missing.
 */
export function refusalOf(text: string, existing: readonly string[] = []): string {
  const [first = ""] = text.split("\n");
  const reason = /^Execution issue [^"]*"(.+)"\)+$/.exec(first)?.[1]?.replaceAll(/\\(["\\])/g, "$1");
  const accounts = /^invalid account\(s\)\("((?:\\.|[^"\\])*)","(.*)"\)$/.exec(reason ?? "")?.slice(1);
  if (accounts === undefined) return readable(reason ?? first);
  const names = [...new Set(accounts.map(readable))];
  const missing = names.filter((name) => !existing.includes(name));
  return `the account ${(missing.length === 0 ? names : missing).join(" or ")} does not exist`;
}

/** The demo's results write `é` as Haskell does, `\233`. Letters that cannot be seen stay escaped. */
export function readable(text: string): string {
  return text.replaceAll(/\\\\|\\(\d{3,6})(?:\\&)?/g, (written, code: string | undefined) => {
    const letter = code === undefined ? "" : String.fromCodePoint(Number(code));
    return /[\p{L}\p{M}\p{N}\p{P}\p{S}]/u.test(letter) ? letter : written;
  });
}

/** For people: a `GatewayError` has the gateway's own words. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
